using System.Globalization;
using System.Text;
using Predastore.Actors.Nodes;

namespace Predastore.Host.Config;

/// <summary>The cluster file in the forms that nodes compare: key by key where everybody may see it, and the accounts as one text.</summary>
internal static class ClusterFileKeys
{
    /// <summary>Begins the key that every entry has: where it is missing, so is the entry.</summary>
    public const string AddressOf = "address of ";

    /// <summary>What <see cref="ClusterFileDigest"/> covers, so that a difference can be named.</summary>
    public static IReadOnlyDictionary<string, string> Of(ClusterMap file)
    {
        var keys = new Dictionary<string, string>
        {
            [FileKeys.Region] = file.Region,
            [FileKeys.Data] = Text(file.Rs.Data),
            [FileKeys.Parity] = Text(file.Rs.Parity),
            ["[cluster] name"] = file.Name,
        };
        if (file.ControlPort is int port)
            keys["[cluster] port"] = Text(port);
        foreach (DbEntry db in file.Dbs)
        {
            keys[$"{AddressOf}[[db]] id {db.Node}"] = db.Address.ToString();
            if (db.DataPort is int data)
                keys[$"data_port of [[db]] id {db.Node}"] = Text(data);
        }

        foreach (StorageEntry storage in file.Storages)
        {
            keys[FileKeys.OfStorage(storage.Id, "node")] = Text(storage.Node);
            keys[FileKeys.OfStorage(storage.Id, "address")] = storage.Address.ToString();
            keys[FileKeys.OfStorage(storage.Id, "host")] = file.HostOf(storage.Node);
            keys[FileKeys.OfStorage(storage.Id, "zone")] = storage.Zone;
            keys[FileKeys.OfStorage(storage.Id, "weight")] = Text(storage.Weight);
            if (storage.ControlPort is int control)
                keys[FileKeys.OfStorage(storage.Id, "control_port")] = Text(control);
        }

        return keys;
    }

    /// <summary>Where a file puts a node's control plane; null if it does not have the node. A node that moved knows that best itself.</summary>
    public static string? ControlOf(IReadOnlyDictionary<string, string> keys, uint node)
    {
        if (keys.TryGetValue($"{AddressOf}[[db]] id {node}", out string? address))
            return address;
        string? storage = keys.FirstOrDefault(key => key.Key.StartsWith("node of ", StringComparison.Ordinal) && key.Value == Text(node)).Key;
        return storage is not null && (keys.TryGetValue("control_port" + storage["node".Length..], out string? port)
            || keys.TryGetValue("[cluster] port", out port))
            ? new HostPort(keys["host" + storage["node".Length..]], int.Parse(port, CultureInfo.InvariantCulture)).ToString()
            : null;
    }

    /// <summary>All that decides who may do what. It holds secrets: see <see cref="ClusterNodeSettings.Accounts"/>.</summary>
    public static byte[] Accounts(IEnumerable<AuthEntry> auths)
    {
        var text = new StringBuilder();
        foreach (AuthEntry auth in auths.OrderBy(auth => auth.AccessKeyId, StringComparer.Ordinal))
            text.AppendJoin('\t', auth.AccessKeyId, auth.SecretAccessKey, auth.AccountId, auth.CanonicalId, auth.DisplayName, auth.Email, auth.IsAdmin).Append('\n');
        return Encoding.UTF8.GetBytes(text.ToString());
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
