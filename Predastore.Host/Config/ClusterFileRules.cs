using Predastore.Http.Protocol;
using Predastore.Shards.Placement;

namespace Predastore.Host.Config;

/// <summary>What must hold between the entries of a cluster file.</summary>
internal static class ClusterFileRules
{
    /// <summary>
    /// The credentials that AWS prints in its documentation and that the development files carry. Everybody knows them,
    /// so a cluster that others can reach must not accept them.
    /// </summary>
    public const string KnownAccessKeyId = "AKIAIOSFODNN7EXAMPLE";

    /// <summary>The secret that belongs to <see cref="KnownAccessKeyId"/>.</summary>
    public const string KnownSecret = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";

    public static void Check(ClusterFile file)
    {
        CheckIds(file);
        CheckGeometry(file);
        CheckAddresses(file);
        CheckPaths(file);
        CheckAuths(file);
        CheckBuckets(file);
        CheckKnownCredentials(file);
    }

    /// <summary>The first entry whose credentials are well known, or null.</summary>
    public static AuthEntry? KnownCredentials(IEnumerable<AuthEntry> auths) =>
        auths.FirstOrDefault(auth => auth.AccessKeyId == KnownAccessKeyId || auth.SecretAccessKey == KnownSecret);

    private static void CheckIds(ClusterFile file)
    {
        RefuseTwice(file, file.Dbs, db => db.Node, db => db.Line, node => $"[[db]] id {node}");
        RefuseTwice(file, file.Storages, storage => storage.Id, storage => storage.Line, id => $"[[storage]] id {id}");
        RefuseTwice(file, file.Auths, auth => auth.AccessKeyId, auth => auth.Line, key => $"access_key_id \"{key}\"");
        RefuseTwice(file, file.Buckets, bucket => bucket.Name, bucket => bucket.Line, name => $"bucket \"{name}\"");
    }

    private static void RefuseTwice<TEntry, TKey>(
        ClusterFile file, IEnumerable<TEntry> entries, Func<TEntry, TKey> key, Func<TEntry, int> line, Func<TKey, string> what)
        where TKey : notnull
    {
        var seen = new Dictionary<TKey, int>();
        foreach (TEntry entry in entries.OrderBy(line))
            if (!seen.TryAdd(key(entry), line(entry)))
                throw new ClusterFileException(
                    file.Source, line(entry), $"{what(key(entry))} is already on line {seen[key(entry)]}; each must be unique");
    }

    private static void CheckGeometry(ClusterFile file)
    {
        RsTable rs = file.Rs;
        if (rs.Shards > RsTable.ShardsMax)
            throw new ClusterFileException(
                file.Source, rs.Line, $"data + parity is {rs.Shards}, and the limit is {RsTable.ShardsMax}; make one of them smaller");
        if (rs.Shards > file.Storages.Count)
            throw new ClusterFileException(
                file.Source, rs.Line,
                $"data + parity is {rs.Shards}, but there are {file.Storages.Count} [[storage]] entries; add disks or make data or parity smaller");
        if (file.Storages.Sum(storage => (long)storage.Weight) is var weights && weights > Ring.WeightSumMax)
            throw new ClusterFileException(
                file.Source, file.Storages.First(storage => storage.Weight > 1).Line,
                $"the weights of all [[storage]] entries add up to {weights}, and the limit is {Ring.WeightSumMax}; divide them all by the same number, because only their ratio counts");
    }

    private static void CheckAddresses(ClusterFile file)
    {
        var owners = new Dictionary<HostPort, (string Owner, int Line)>();
        foreach (DbEntry db in file.Dbs)
        {
            Claim(file, owners, db.Address, $"[[db]] id {db.Node}", db.Line);
            bool hasDisks = file.StoragesOf(db.Node).Count > 0;
            if (hasDisks && db.DataPort is not null)
                throw new ClusterFileException(
                    file.Source, db.Line, $"node {db.Node} has [[storage]] entries, which name its data port; remove data_port");
            if (hasDisks)
                continue;
            if (db.DataPort is not int data)
                throw new ClusterFileException(
                    file.Source, db.Line, $"node {db.Node} has no [[storage]] entry, so its [[db]] entry needs data_port; "
                        + "add data_port = 9991 to it");
            Claim(file, owners, new HostPort(db.Address.Host, data), $"data_port of [[db]] id {db.Node}", db.Line);
        }

        foreach (IGrouping<uint, StorageEntry> node in file.Storages.GroupBy(storage => storage.Node))
        {
            StorageEntry first = node.First();
            foreach (StorageEntry other in node.Skip(1))
                if (other.Address != first.Address)
                    throw new ClusterFileException(
                        file.Source, other.Line,
                        $"disks {first.Id} and {other.Id} of node {node.Key} have different addresses, "
                            + $"but one listener serves all disks of a node; give both {first.Address}");
            Claim(file, owners, first.Address, $"[[storage]] id {first.Id}", first.Line);
            if (node.Any(disk => disk.ControlPort != (file.DbOf(node.Key) is null ? first.ControlPort : null)))
                throw new ClusterFileException(
                    file.Source, first.Line,
                    $"give all disks of node {node.Key} the same control_port, or none if the node has a [[db]] entry");
            if (file.DbOf(node.Key) is not null)
                continue;
            if ((first.ControlPort ?? file.ControlPort) is not int port)
                throw new ClusterFileException(
                    file.Source, first.Line,
                    $"node {node.Key} has no [[db]] entry, so it needs [cluster] port; add port = 6660 to [cluster]");
            Claim(file, owners, new HostPort(first.Address.Host, port), $"node {node.Key} ([cluster] port)", first.Line);
        }
        if (file.Of(NodeSetting.PlainReadsPort) is int reads)
            foreach (HostPort data in file.Nodes.Select(file.DataOf))
                Claim(file, owners, data with { Port = reads }, $"[transport] plain_reads_port of {owners[data].Owner}", owners[data].Line);
        // If S3 listens on each node's own host, its port is in use there as well.
        if (file.Of(NodeSetting.Bind) is null)
            foreach (uint node in file.Nodes)
                foreach (int port in ((int?[])[file.Of(NodeSetting.HttpsPort), file.Of(NodeSetting.PlainPort), file.Of(NodeSetting.ConsolePort)]).OfType<int>())
                    if (owners.TryGetValue(new HostPort(file.HostOf(node), port), out (string Owner, int Line) owner))
                        throw new ClusterFileException(
                            file.Source, owner.Line, $"S3 and {owner.Owner} both use {file.HostOf(node)}:{port}; give each its own port");
    }

    private static void Claim(
        ClusterFile file, Dictionary<HostPort, (string Owner, int Line)> owners, HostPort address, string owner, int line)
    {
        if (!owners.TryAdd(address, (owner, line)))
            throw new ClusterFileException(
                file.Source, line, $"{owner} has the same address as {owners[address].Owner} on line {owners[address].Line}, "
                    + $"{address}; give each its own address");
    }

    private static void CheckPaths(ClusterFile file)
    {
        var places = new List<(string Folder, string Owner, int Line)>();
        foreach (DbEntry db in file.Dbs)
            places.Add((FolderOf(file, db.Node, db.Path), $"[[db]] id {db.Node}", db.Line));
        foreach (StorageEntry storage in file.Storages)
            places.Add((FolderOf(file, storage.Node, storage.Path), $"[[storage]] id {storage.Id}", storage.Line));
        places.Sort((a, b) => string.CompareOrdinal(a.Folder, b.Folder));
        // Sort the paths with a trailing slash, so that a folder comes directly before the paths inside it.
        for (int i = 1; i < places.Count; i++)
        {
            (string folder, string owner, int line) = places[i];
            (string before, string beforeOwner, int beforeLine) = places[i - 1];
            if (folder.StartsWith(before, StringComparison.Ordinal))
                throw new ClusterFileException(
                    file.Source, Math.Max(line, beforeLine),
                    $"the path of {owner} is {(folder == before ? "the same as" : "inside")} that of {beforeOwner}; "
                        + "give each its own directory");
        }
    }

    /// <summary>
    /// The machine, the node where the path is relative to its folder, and the path. All loopback addresses are one machine:
    /// two nodes on 127.0.0.1 and 127.0.0.2 with one absolute path would write into each other.
    /// </summary>
    private static string FolderOf(ClusterFile file, uint node, string path)
    {
        string host = file.HostOf(node);
        string machine = HostAddress.IsLoopback(host) ? "loopback" : host;
        string absolute = Path.IsPathRooted(path) ? Path.GetFullPath(path) : $"/(node-{node})" + Path.GetFullPath("/" + path);
        return $"{machine}:{absolute.Replace(Path.DirectorySeparatorChar, '/').TrimEnd('/')}/";
    }

    private static void CheckAuths(ClusterFile file)
    {
        if (!file.Auths.Any(auth => auth.IsAdmin))
            throw new ClusterFileException(
                file.Source, file.Auths[0].Line, "no [[auth]] entry has admin = true, so nobody could manage the cluster; add it to one, or remove admin everywhere");
        foreach (IGrouping<string, AuthEntry> account in file.Auths.GroupBy(auth => auth.AccountId))
            foreach (AuthEntry auth in account.Skip(1))
                if (auth.CanonicalId != account.First().CanonicalId || auth.DisplayName != account.First().DisplayName)
                    throw new ClusterFileException(
                        file.Source, auth.Line,
                        $"account {auth.AccountId} has a different display_name or canonical_id on line {account.First().Line}; "
                            + "an account has one of each");
        foreach (IGrouping<string, AuthEntry> canonical in file.Auths.GroupBy(auth => auth.CanonicalId))
            foreach (AuthEntry auth in canonical)
                if (auth.AccountId != canonical.First().AccountId)
                    throw new ClusterFileException(
                        file.Source, auth.Line,
                        $"canonical_id is already used by account {canonical.First().AccountId}; each account needs its own");
    }

    private static void CheckBuckets(ClusterFile file)
    {
        foreach (BucketEntry bucket in file.Buckets)
        {
            if (!ResourceName.IsValidBucket(bucket.Name))
                throw new ClusterFileException(
                    file.Source, bucket.Line, $"\"{bucket.Name}\" is not a valid bucket name; use 3 to 63 lower-case letters, digits, '-' and '.'");
            if (file.Auths.All(auth => auth.AccountId != bucket.AccountId))
                throw new ClusterFileException(
                    file.Source, bucket.Line, $"no [[auth]] entry has account_id {bucket.AccountId}, the owner of bucket \"{bucket.Name}\"; add one or correct the id");
        }
    }

    private static void CheckKnownCredentials(ClusterFile file)
    {
        if (KnownCredentials(file.Auths) is not { } auth)
            return;
        IEnumerable<string> hosts = file.Dbs.Select(db => db.Address.Host)
            .Concat(file.Storages.Select(storage => storage.Address.Host))
            .Append(file.Of(NodeSetting.Bind)).Append(file.Of(FileSetting.PeerBind)).OfType<string>();
        if (hosts.FirstOrDefault(host => !HostAddress.IsLoopback(host)) is { } reachable)
            throw new ClusterFileException(file.Source, auth.Line, KnownCredentialsProblem(reachable));
    }

    /// <summary>Also said where a flag, and not the file, makes the node reachable.</summary>
    public static string KnownCredentialsProblem(string host) =>
        $"these are the well-known example credentials, and {host} is not a loopback address; "
            + "replace them with your own access key and secret key";
}
