using System.Globalization;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Host.Operate;
using Predastore.Host.Plans;
using Predastore.Host.Status;
using Predastore.Http.Admin;
using Predastore.Http.Admin.MasterKeys;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Features.Keys;

/// <summary>Master keys for the operator, who says when a new one is used.</summary>
internal sealed class MasterKeyAdmin(ClusterNode node, IMembership membership)
{
    public IEnumerable<AdminAction> Actions() =>
    [
        MasterKeyActions.List.By(ListAsync),
        MasterKeyActions.Use.By((asked, cancel) => UseAsync(asked.Key ?? "", cancel)),
    ];

    private async Task<MasterKeyList> ListAsync(CancellationToken cancel)
    {
        (MasterKeyList keys, _) = await ReadAsync(cancel);
        keys = keys with { HasPassphrase = membership.RecoveryKey is not null };
        return keys with { Message = keys.Message.Length > 0 ? keys.Message : "The cluster has one master key, "
            + "and all reachable nodes have it: there is nothing to do." };
    }

    private async Task<MasterKeyList> UseAsync(string key, CancellationToken cancel)
    {
        if (!ulong.TryParse(key, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id) || key.Length != 16)
            throw new AdminException(AdminFault.Invalid,
                $"'{key}' is not a master key ID: an ID has 16 hex digits. 's3d admin master-key list' shows the IDs.");
        UpgradeCheck cluster = await node.Levels.CheckUpgradeAsync(cancel);
        if (cluster.Level < Feature.MasterKeys)
            throw new AdminException(AdminFault.Refused,
                $"Older nodes support only one master key. {UpgradeAdmin.Show(cluster).Message}");
        (MasterKeyList keys, HashSet<uint> answering) = await ReadAsync(cancel);
        MasterKeyStatus next = keys.Keys.FirstOrDefault(known => known.Id == MasterKey.NameOf(id))
            ?? throw new AdminException(AdminFault.NotFound, $"No node has master key {key}: "
                + "add it to the key file of every node. Running nodes reload the file within 20 seconds.");
        if (next.State == MasterKeyStates.Current)
            return keys;
        string[] hindrances =
        [
            .. next.MissingOn.Select(number => $"node {number} does not have it: copy the key file of the other nodes to it; "
                + "it reloads the file within 20 seconds"),
            .. cluster.Nodes.Where(other => !answering.Contains(other.Node)).Select(other =>
                $"node {other.Node} does not respond: "
                + $"start it, or, if it is permanently lost, run 's3d admin node remove --node {other.Node}'"),
        ];
        if (hindrances.Length > 0)
            throw new AdminException(AdminFault.Refused, $"Master key {key} cannot be used yet: {string.Join("; ", hindrances)}.");
        await node.Masters.UseAsync(node.Masters.Keys.All.First(own => own.Id == id), cancel);
        (keys, _) = await ReadAsync(cancel);
        return keys with { Message = $"The cluster now uses master key {key} and is rewrapping its secrets. "
            + "'s3d status' shows how many are left, and when the old key can be removed." };
    }

    private async Task<(MasterKeyList Keys, HashSet<uint> Answering)> ReadAsync(CancellationToken cancel)
    {
        QueryResult rows = await node.Reports.ClusterRowsAsync(cancel);
        IReadOnlyDictionary<uint, NodeReport> reports = await node.Reports.AllAsync(cancel);
        return (MasterKeysOf.Make(rows, reports, node.Node), [.. reports.Keys]);
    }
}
