namespace Predastore.Http.Admin;

/// <summary>A running node that another one cannot reach.</summary>
/// <param name="From">The node that has noticed it.</param>
/// <param name="To">The node that it cannot reach.</param>
/// <param name="Port"><c>data</c> or <c>peer</c>.</param>
/// <param name="Address">The host and the port.</param>
public sealed record BrokenLinkStatus(uint From, uint To, string Port, string Address)
{
    /// <summary>The port for shards.</summary>
    public const string Data = "data";

    /// <summary>The port for Raft and membership.</summary>
    public const string Peer = "peer";
}
