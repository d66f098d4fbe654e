using System.Globalization;
using Predastore.Actors.Objects;
using Predastore.Actors.Sites;
using Predastore.Http.Replication;
using Predastore.Http.Requests;

namespace Predastore.Http.Sites;

/// <summary>The site-related configuration of a node, from the cluster file.</summary>
/// <param name="Store">The store of this cluster.</param>
/// <param name="Facts">The settings that must be equal on both sites, by name.</param>
/// <param name="Administrator">The account that owns lost-and-found buckets.</param>
public sealed record SiteOptions(IReplicationStore Store, Func<IReadOnlyDictionary<string, string>> Facts, string Administrator)
{
    /// <summary>The default address at which the other site reaches this one.</summary>
    public Func<Uri?> Address { get; init; } = static () => null;

    /// <summary>The CA of the certificate at that address, in PEM format; null for the system's trusted CAs.</summary>
    public Func<string?> Authority { get; init; } = static () => null;

    /// <summary>The ID of this node.</summary>
    public uint Node { get; init; } = 1;

    internal SiteContext PartsOf(Gate gate)
        => new(
            Store, gate.Masters, new ReplicationKeyring(gate.Keyring, gate.Masters),
            new ReplicationPeers(gate.Masters, gate.Time).Of, gate.Time)
        {
            Facts = Facts,
            Node = Node.ToString(CultureInfo.InvariantCulture),
            Administrator = Administrator,
            Restrict = new RejoinedSettings(gate).RestrictAsync,
        };
}
