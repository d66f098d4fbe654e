using System.Globalization;
using Predastore.Actors.Objects;
using Predastore.Actors.Sites;
using Predastore.Http.Replication;
using Predastore.Http.Requests;

namespace Predastore.Http.Sites;

/// <summary>What a node knows of its site from the cluster file.</summary>
/// <param name="Store">The cluster.</param>
/// <param name="Facts">What both sites must have alike, by name.</param>
/// <param name="Administrator">The account that owns lost-and-found buckets.</param>
public sealed record SiteOptions(IReplicationStore Store, Func<IReadOnlyDictionary<string, string>> Facts, string Administrator)
{
    /// <summary>Where the other site reaches this one, unless an administrator says otherwise.</summary>
    public Func<Uri?> Address { get; init; } = static () => null;

    /// <summary>The CA of the certificate at that address, in PEM; null for the authorities of the system.</summary>
    public Func<string?> Authority { get; init; } = static () => null;

    /// <summary>The number of this node.</summary>
    public uint Node { get; init; } = 1;

    internal SiteParts PartsOf(Gate gate)
        => new(Store, gate.Masters, new ReplicationKeyring(gate.Keyring, gate.Masters), new ReplicationPeers(gate.Masters, gate.Time).Of,
            gate.Time)
        {
            Facts = Facts,
            Node = Node.ToString(CultureInfo.InvariantCulture),
            Administrator = Administrator,
        };
}
