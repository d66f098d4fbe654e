using Predastore.Actors.Raft.Core;
using Predastore.Http.Auth;
using Predastore.Http.Protocol;

namespace Predastore.Host.Config;

/// <summary>TOML text -> <see cref="ClusterFile"/>: names, types, ranges and shapes of single values. What concerns several entries is in <see cref="ClusterFileRules"/>.</summary>
internal static class ClusterFileParser
{
    private const int PortMax = 65535;
    private const int DbsMax = RaftNode.MembersMax;
    private const int StoragesMax = 1024;

    public static ClusterFile Parse(string text, string source)
    {
        if (string.IsNullOrWhiteSpace(text))
            throw new ClusterFileException(source, 1,
                "the file is empty; copy the cluster file again, or start from an example in config/");
        var root = new TomlSection(TomlTree.Parse(text, source), "", source);
        CheckVersion(root);
        string region = root.RequiredString("region", "add region = \"ap-southeast-2\" or the region your clients sign for");
        if (!ResourceName.IsValidRegion(region))
            throw root.Error("region", $"region \"{region}\" is not a valid region name; use letters, digits, - and _");

        TomlSection rs = root.OptionalTable("rs") ?? throw root.Missing("[rs]", "add [rs] with data = 2 and parity = 1");
        IReadOnlyList<TomlSection> dbs = root.Tables("db");
        IReadOnlyList<TomlSection> storages = root.Tables("storage");
        IReadOnlyList<TomlSection> auths = root.Tables("auth");
        IReadOnlyList<TomlSection> buckets = root.Tables("bucket");
        var settings = SettingValues.InFile(root, [.. NodeSetting.Tables, FileSetting.Cluster, FileSetting.Tls]);
        // Report unknown keys first: "unknown key storge" helps more than "[[storage]] is missing".
        root.Done();
        RequireSome(root, dbs, "db", "one for each metadata replica (1, 3 or 5)", DbsMax);
        RequireSome(root, storages, "storage", "one for each disk", StoragesMax);
        RequireSome(root, auths, "auth", "access_key_id, secret_access_key and account_id", 10_000);

        // All are administrators until the file names some.
        bool allAreAdmins = !auths.Any(auth => auth.Has("admin"));
        List<AuthEntry> parsedAuths = [.. auths.Select(auth => ReadAuth(auth, allAreAdmins))];
        return new ClusterFile
        {
            Source = source,
            Region = region,
            Rs = ReadRs(rs),
            Dbs = [.. dbs.Select(ReadDb).OrderBy(db => db.Node)],
            Storages = [.. storages.Select(ReadStorage).OrderBy(storage => storage.Id)],
            Auths = parsedAuths,
            Buckets = [.. buckets.Select(bucket => ReadBucket(bucket, region, parsedAuths[0].AccountId))],
            Settings = settings.Checked(),
            Name = settings.Of(FileSetting.ClusterName),
            ControlPort = settings.Of(FileSetting.ControlPort),
        };
    }

    private static void CheckVersion(TomlSection root)
    {
        if (!root.Has("version"))
            throw root.Missing("version", "add version = 1 as the first line");
        if (root.RequiredInt("version", 0, int.MaxValue, "") is var version and not 1)
            throw root.Error("version", $"this version of s3d reads only version = 1, and the file has version {version}");
    }

    private static void RequireSome(TomlSection root, IReadOnlyList<TomlSection> entries, string name, string what, int max)
    {
        if (entries.Count == 0)
            throw root.Missing($"[[{name}]]", $"add {what}");
        if (entries.Count > max)
            throw root.Error(name, $"there are {entries.Count} [[{name}]] entries; the limit is {max}");
    }

    private static RsTable ReadRs(TomlSection rs)
    {
        int data = rs.RequiredInt("data", 1, RsTable.ShardsMax, "it is the number of data shards, K");
        int parity = rs.RequiredInt("parity", 0, RsTable.ShardsMax, "it is the number of parity shards, M");
        rs.Done();
        return new RsTable(data, parity, rs.LineOf("data"));
    }

    private static DbEntry ReadDb(TomlSection db)
    {
        uint node = ReadId(db, "id", "it is the node number");
        HostPort address = ReadAddress(db);
        string path = ReadPath(db);
        int? dataPort = db.OptionalInt("data_port", 1, PortMax);
        bool copies = db.OptionalBool("copies_on_disks", true);
        db.Done();
        return new DbEntry(node, address, path, dataPort, db.Line) { CopiesOnDisks = copies };
    }

    private static StorageEntry ReadStorage(TomlSection storage)
    {
        uint id = ReadId(storage, "id", "it is the permanent ID of this disk");
        uint node = storage.Has("node") ? ReadId(storage, "node", "") : id;
        HostPort address = ReadAddress(storage);
        string path = ReadPath(storage);
        int weight = storage.OptionalInt("weight", 1, 1000) ?? 1;
        string zone = storage.OptionalName("zone") ?? "";
        string? index = storage.Has("index_path") ? ReadPath(storage, "index_path") : null;
        int? control = storage.OptionalInt("control_port", 1, PortMax);
        storage.Done();
        return new StorageEntry(id, node, address, path, weight, zone, storage.Line) { IndexPath = index, ControlPort = control };
    }

    private static AuthEntry ReadAuth(TomlSection auth, bool allAreAdmins)
    {
        string key = auth.RequiredString("access_key_id", "add access_key_id = \"...\"");
        if (!RootKey.IsId(key))
            throw auth.Error("access_key_id", $"access_key_id {RootKey.IdRule}");
        string secret = auth.RequiredString("secret_access_key", "add secret_access_key = \"...\"");
        if (secret.Length is < 8 or > 128)
            throw auth.Error("secret_access_key", "secret_access_key must be 8 to 128 characters; 40 random ones are usual");
        string account = auth.RequiredString("account_id", "add account_id = \"123456789012\", 12 digits");
        if (account.Length != 12 || !account.All(char.IsAsciiDigit))
            throw auth.Error("account_id", $"account_id \"{account}\" is not 12 digits");
        string? canonical = auth.OptionalString("canonical_id");
        if (canonical is not null && (canonical.Length != 64 || !canonical.All(char.IsAsciiHexDigitLower)))
            throw auth.Error("canonical_id", "canonical_id must be 64 lower-case hex digits; leave it out to have it derived from account_id");
        string display = auth.OptionalName("display_name") ?? account;
        string? email = auth.OptionalString("email");
        bool isAdmin = auth.OptionalBool("admin", allAreAdmins);
        auth.Done();
        return new AuthEntry(key, secret, account, display, email, canonical ?? CanonicalIds.Of(account), isAdmin, auth.Line);
    }

    private static BucketEntry ReadBucket(TomlSection bucket, string region, string firstAccount)
    {
        string name = bucket.RequiredString("name", "add name = \"my-bucket\"");
        string bucketRegion = bucket.OptionalString("region") ?? region;
        if (bucketRegion != region)
            throw bucket.Error("region", $"bucket \"{name}\" is in region \"{bucketRegion}\", the cluster is \"{region}\"; remove the line");
        string account = bucket.OptionalString("account_id") ?? firstAccount;
        bool isPublic = bucket.OptionalBool("public", false);
        bucket.Done();
        return new BucketEntry(name, bucketRegion, account, isPublic, bucket.Line);
    }

    private static uint ReadId(TomlSection section, string key, string hint) =>
        (uint)section.RequiredInt(key, 1, int.MaxValue, hint);

    private static HostPort ReadAddress(TomlSection section)
    {
        string host = HostAddress.Canonical(section.RequiredString("host", "add the address where other nodes reach it"));
        if (HostAddress.IsLinkLocal(host))
            throw section.Error("host", $"host \"{host}\" is a link-local address; use a global or unique local address");
        if (HostAddress.IsWildcard(host))
            throw section.Error("host", $"host \"{host}\" is a wildcard, and other nodes cannot connect to it; "
                + "set host to the node's own address, and put the wildcard in [cluster] bind");
        if (!HostAddress.IsValid(host))
            throw section.Error("host", $"host \"{host}\" is neither an IP address nor a DNS name; leave out scheme and port");
        return new HostPort(host, section.RequiredInt("port", 1, PortMax, "add port = ..."));
    }

    private static string ReadPath(TomlSection section, string key = "path")
    {
        string path = section.RequiredString(key, "add its data directory, absolute or relative to the node's directory");
        if (!Path.IsPathRooted(path) && LocalPaths.Segments(path).Contains(".."))
            throw section.Error(key,
                $"{key} \"{path}\" is outside the node's directory; write it without '..' or as an absolute path");
        return path;
    }
}
