using System.Net;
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
        TomlSection? s3 = root.OptionalTable("s3");
        TomlSection? cluster = root.OptionalTable("cluster");
        TomlSection? tls = root.OptionalTable("tls");
        TomlSection? transport = root.OptionalTable("transport");
        TomlSection? metrics = root.OptionalTable("metrics");
        TomlSection? vault = root.OptionalTable("vault");
        TomlSection? nats = root.OptionalTable("nats");
        TomlSection? backup = root.OptionalTable("backup");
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
            Text = text,
            Region = region,
            Rs = ReadRs(rs),
            Dbs = [.. dbs.Select(ReadDb).OrderBy(db => db.Node)],
            Storages = [.. storages.Select(ReadStorage).OrderBy(storage => storage.Id)],
            Auths = parsedAuths,
            Buckets = [.. buckets.Select(bucket => ReadBucket(bucket, region, parsedAuths[0].AccountId))],
            S3 = ReadS3(s3, root.Line),
            Cluster = ReadCluster(cluster, root.Line),
            Tls = ReadTls(tls),
            PlainReadsPort = transport?.OptionalInt("plain_reads_port", 1, PortMax),
            Transport = ReadTransport(transport),
            Metrics = ReadMetrics(metrics),
            Vault = ReadVault(vault),
            Nats = NatsTable.Read(nats),
            Backup = BackupTable.Read(backup, source),
        };
    }

    /// <summary>Lays the settings file of <c>s3d server</c> over a store. It has the tables that name no node, disk or key.</summary>
    public static ClusterFile AddSettings(ClusterFile store, string text, string source)
    {
        var root = new TomlSection(TomlTree.Parse(text, source), "", source);
        if (root.Has("rs") || root.Has("db") || root.Has("storage"))
            throw root.Error("rs", "this file configures a cluster; run it with 's3d --config', without the word server");
        TomlSection? s3 = root.OptionalTable("s3"), metrics = root.OptionalTable("metrics");
        TomlSection? vault = root.OptionalTable("vault"), nats = root.OptionalTable("nats"), backup = root.OptionalTable("backup");
        root.Done();
        if (Array.Find(SettingTables.AddressKeys, key => s3?.Has(key) == true) is { } address)
            throw s3!.Error(address, $"'s3d server' does not read {address} from the file; use --address and --console-address");
        return store with
        {
            Source = source, S3 = ReadS3(s3, root.Line), Metrics = ReadMetrics(metrics), Vault = ReadVault(vault), Nats = NatsTable.Read(nats),
            Backup = BackupTable.Read(backup, source), Text = text,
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

    private static S3Table ReadS3(TomlSection? s3, int rootLine)
    {
        if (s3 is null)
            return new S3Table(null, DefaultS3Port, null, [], rootLine);
        string? bind = ReadBind(s3);
        int port = s3.OptionalInt("port", 1, PortMax) ?? DefaultS3Port;
        int? plain = s3.OptionalInt("plain_port", 1, PortMax);
        if (plain == port)
            throw s3.Error("plain_port", $"plain_port and port are both {port}; plain HTTP needs a port of its own");
        int? console = s3.OptionalInt("console_port", 1, PortMax);
        if (console is not null && (console == port || console == plain))
            throw s3.Error("console_port", $"console_port is {console}, and S3 uses that port; the console needs a port of its own");
        IReadOnlyList<string> domains = ReadDomains(s3, "domains", "s3.example.com"), websites = ReadDomains(s3, "website_domains", "web.example.com");
        if (domains.Intersect(websites).FirstOrDefault() is { } both)
            throw s3.Error("website_domains",
                $"\"{both}\" is also in domains; website hosting needs its own domain, like \"web.example.com\"");
        int? grace = s3.OptionalInt("stop_grace_seconds", 0, NodeOptions.StopGraceSecondsMax);
        bool strictRegion = s3.OptionalBool("strict_region", false);
        bool keysOverHttp = s3.OptionalBool("customer_keys_over_http", false);
        IReadOnlyList<IPNetwork> proxies = ProxyRanges.Read(s3);
        int? copies = s3.OptionalInt("copies_up_to_kib", 0, S3Table.CopiesUpToKibMax);
        string? reserve = s3.OptionalString("disk_reserve");
        int day = s3.OptionalInt("lifecycle_day_seconds", 1, S3Table.LifecycleDaySecondsMax) ?? S3Table.LifecycleDaySecondsMax;
        string? accessLog = s3.OptionalString("access_log");
        string? auditLog = s3.OptionalString("audit_log");
        int? slowMs = s3.OptionalInt("slow_request_ms", 0, (int)TimeSpan.MillisecondsPerDay);
        string? cert = s3.OptionalString("cert"), key = s3.OptionalString("key");
        if (cert is null != key is null)
            throw s3.Error(cert is null ? "key" : "cert", "the S3 certificate needs both cert and key; add the other one");
        Uri? url = s3.OptionalString("public_url") is { } text ? WebAddresses.Endpoint(text, why => s3.Error("public_url", why)) : null;
        IReadOnlyList<string> origins = WebAddresses.Origins(s3.OptionalStrings("cors_origins"), why => s3.Error("cors_origins", why));
        bool anyRegion = s3.OptionalBool("any_bucket_region", false);
        if (anyRegion && strictRegion)
            throw s3.Error("any_bucket_region",
                "strict_region would reject requests to buckets in other regions; remove one of the two settings");
        IReadOnlyList<string> revoked = s3.OptionalStrings("revoked_root_keys");
        s3.Done();
        return new S3Table(bind, port, plain, domains, s3.Line)
        {
            Certificate = cert is null ? null : new CertificateFiles(cert, key!),
            PublicUrl = url,
            CorsOrigins = origins,
            HasCorsOrigins = s3.Has("cors_origins"),
            AnyBucketRegion = anyRegion,
            StopGraceSeconds = grace,
            StrictRegion = strictRegion,
            LifecycleDaySeconds = day,
            CopiesUpToKib = copies,
            DiskReserve = reserve is null ? null : DiskReserveText.Parse(reserve, why => s3.Error("disk_reserve", why)),
            CustomerKeysOverHttp = keysOverHttp,
            RevokedRootKeys = revoked,
            TrustedProxies = proxies,
            WebsiteDomains = websites,
            ConsolePort = console,
            AccessLog = accessLog,
            AuditLog = auditLog,
            SlowRequest = slowMs * TimeSpan.FromMilliseconds(1),
        };
    }

    private static IReadOnlyList<string> ReadDomains(TomlSection s3, string key, string example)
    {
        IReadOnlyList<string> domains = s3.OptionalStrings(key);
        foreach (string domain in domains)
            if (!HostAddress.IsDomain(domain))
                throw s3.Error(key, $"\"{domain}\" is not a valid domain name; write it like \"{example}\"");
        return [.. domains.Select(domain => domain.ToLowerInvariant())];
    }

    private static ClusterTable ReadCluster(TomlSection? cluster, int rootLine)
    {
        if (cluster is null)
            return new ClusterTable("predastore", null, null, rootLine);
        string name = cluster.OptionalName("name") ?? "predastore";
        string? bind = ReadBind(cluster);
        int? port = cluster.OptionalInt("port", 1, PortMax);
        cluster.Done();
        return new ClusterTable(name, bind, port, cluster.Line);
    }

    private static TlsTable ReadTls(TomlSection? tls)
    {
        if (tls is null)
            return new TlsTable(null, null, null);
        var table = new TlsTable(tls.OptionalString("ca"), tls.OptionalString("cert"), tls.OptionalString("key"));
        tls.Done();
        return table;
    }

    private static TransportChoice ReadTransport(TomlSection? transport)
    {
        if (transport is null)
            return TransportChoice.Auto;
        string kind = transport.OptionalString("kind") ?? "auto";
        transport.Done();
        return kind switch
        {
            "auto" => TransportChoice.Auto,
            "quic" => TransportChoice.Quic,
            "tls" => TransportChoice.Tls,
            _ => throw transport.Error("kind", $"transport kind \"{kind}\" is not known; use \"auto\", \"quic\" or \"tls\""),
        };
    }

    private static MetricsTable? ReadMetrics(TomlSection? metrics)
    {
        if (metrics is null)
            return null;
        string? bind = ReadBind(metrics);
        int port = metrics.OptionalInt("port", 1, PortMax) ?? MetricsAddress.DefaultPort;
        string? token = metrics.OptionalString("token");
        if (token is not null && !token.All(c => c is > ' ' and <= '~'))
            throw metrics.Error("token", "token must be printable ASCII without spaces, because it is sent in a header");
        int buckets = metrics.OptionalInt("buckets", 0, 1000) ?? 0;
        metrics.Done();
        return new MetricsTable(bind, port, token, metrics.Line) { Buckets = buckets };
    }

    private static VaultTable? ReadVault(TomlSection? vault)
    {
        if (vault is null)
            return null;
        string text = vault.RequiredString("address", "add address = \"https://vault.example.com:8200\"");
        if (!Urls.TryParse(text.TrimEnd('/') + "/", out Uri? address) || address.Scheme is not ("https" or "http") || address.Query.Length + address.UserInfo.Length > 0)
            throw vault.Error("address", $"address \"{text}\" is not a URL; write it like \"https://vault.example.com:8200\"");
        if (address.Scheme == "http" && !HostAddress.IsLoopback(address.Host))
            throw vault.Error("address", "address must begin with https, because keys are sent over the connection; http is possible only on loopback");
        string mount = (vault.OptionalString("mount") ?? "transit").Trim('/');
        if (mount.Length == 0 || !mount.Split('/').All(part => part.Any(char.IsAsciiLetterOrDigit) && part.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.')))
            throw vault.Error("mount", $"mount \"{mount}\" is not the path of a secrets engine; write it like \"transit\"");
        string token = vault.RequiredString("token_file", "add the file with the token, relative to the cluster file");
        string? ca = vault.OptionalString("ca"), space = vault.OptionalString("namespace");
        if (space is not null && !space.All(c => c is > ' ' and <= '~'))
            throw vault.Error("namespace", "namespace must be printable ASCII without spaces, because it is sent in a header");
        vault.Done();
        return new VaultTable(address, mount, token, ca, space);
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

    private static string? ReadBind(TomlSection section)
    {
        string? bind = section.OptionalString("bind");
        if (bind is not null && !HostAddress.IsWildcard(bind) && !HostAddress.IsValid(bind))
            throw section.Error("bind", $"bind \"{bind}\" is not an address; write an IP address, or \"0.0.0.0\" for all");
        return bind;
    }

    private const int DefaultS3Port = 8443;
}
