using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Joining;
using Predastore.Http.Minio.Volume;
using Predastore.Http.Protocol;
using static Predastore.Host.Config.SettingTypes;

namespace Predastore.Host.Deployment.Server;

/// <summary>The flags and variables that describe a host to <c>s3d server</c>, besides <see cref="NodeSetting"/>.</summary>
internal static class ServerSetting
{
    public static readonly SettingGroup Group = new();

    public static readonly SettingRow<string[]> Volumes = new(Group, List)
    { Variables = ["MINIO_VOLUMES"], Default = [], Help = "The directories or the host list, if the command line has none." };

    public static readonly SettingRow<HostPort> Address = new(Group, new("address", ServerWords.Address))
    {
        Flag = "--address [HOST]:PORT",
        Variables = ["S3D_ADDRESS", "MINIO_ADDRESS"],
        Default = new(ServerWords.Everywhere, 9000),
        DefaultText = ":9000 (all addresses)",
        Help = "Where S3 listens.",
    };

    public static readonly SettingRow<HostPort?> PlainAddress = new(Group, new("address", ServerWords.Address))
    { Flag = "--plain-address [HOST]:PORT", Help = "Where S3 also serves plain HTTP, beside HTTPS." };

    public static readonly SettingRow<string?> ConsoleAddress = new(Group, Optional(Text) with { Name = "address or off" })
    {
        Flag = "--console-address [HOST]:PORT",
        Variables = ["S3D_CONSOLE_ADDRESS", "MINIO_CONSOLE_ADDRESS"],
        DefaultText = ":9001, or a free port",
        Help = "Where the console listens, or off.",
    };

    public static readonly SettingRow<bool> Browser = new(Group, Switch with { Name = "on or off" })
    { Variables = ["MINIO_BROWSER"], Default = true, DefaultText = "on", Help = "With off, there is no console." };

    public static readonly SettingRow<string?>
        TlsCert = new(Group, SettingTypes.File)
        { Flag = "--tls-cert FILE", Help = "A certificate (PEM). With it, S3 and the console use HTTPS." },
        TlsKey = new(Group, SettingTypes.File) { Flag = "--tls-key FILE", Help = "The private key of that certificate (PEM)." },
        CertsDirectory = new(Group, Optional(Text) with { Name = "directory" })
        {
            Flag = "--certs-dir -S DIR",
            Variables = ["S3D_CERTS_DIR"],
            Help = "A directory with public.crt and private.key, or with tls.crt and tls.key.",
        },
        MinioConfig = new(Group, Optional(Text) with { Name = "directory" })
        { Flag = "--config-dir -C DIR", Help = "MinIO's configuration directory. Only the certificate in DIR/certs is read." },
        Config = new(Group, SettingTypes.File)
        {
            Flag = "--config FILE",
            Help = "A TOML file with the settings. A cluster reads it only when it forms; later, use 's3d admin settings set'.",
        },
        LocalConfig = new(Group, SettingTypes.File)
        {
            Flag = "--local-config FILE",
            Help = "Like --config, but the file overrides the shared settings on this host at every start. A cluster that this "
                + "host founds shares none of its settings.",
        };

    public static readonly SettingRow<string?> Region = new(Group, Optional(Text.Where(
        text => ResourceName.IsValidRegion(text),
        text => $"\"{text}\" is not a region; use letters, digits, hyphens and underscores")))
    {
        Variables = ["S3D_REGION", "MINIO_SITE_REGION", "MINIO_REGION_NAME", "MINIO_REGION"],
        DefaultText = StoreNote.DefaultRegion,
        Help = "The region of a new store.",
    };

    public static readonly SettingRow<int?> Parity = new(
        Group, new("EC:N", given => MinioShape.ParseParity(given.Text) ?? throw given.Wrong("write it like EC:4")))
    {
        Variables = ["MINIO_STORAGE_CLASS_STANDARD"],
        Help = "The minimum number of parity shards. A new store gets at least that many, and one with fewer does not start.",
    };

    public static readonly SettingRow<string?> ImportMinio = new(
        Group, new("on, or a directory", MinioImportStart.ValueOf) { Flag = FlagKind.OnOrText })
    {
        Flag = $"{MinioImportStart.Flag} DIR",
        Variables = [MinioImportStart.Variable],
        Help = "Without a value: take over the drives of a stopped MinIO, which are the data directories. With a directory: "
            + "import that single drive, which may be the server's own.",
    };

    public static readonly SettingRow<long> ImportLimit = new(
        Group, new("size, or none", given => RateText.Parse(given.Text) ?? throw given.Wrong($"write {RateText.Expected}")))
    {
        Flag = "--import-bytes-per-second SIZE",
        Variables = ["S3D_IMPORT_BYTES_PER_SECOND"],
        DefaultText = "none",
        Help = "The bandwidth limit with which an import from MinIO begins. Later, change it with 's3d admin migrate limit'.",
    };

    public static readonly SettingRow<bool> AllowsOtherFiles = new(Group, Switch)
    {
        Flag = "--compat",
        Help = "Accept a directory that contains other files, as MinIO does. They are neither served nor changed.",
    };

    public static readonly SettingRow<string?>
        MetadataDirectory = new(Group, new("directory", DiskFlags.DirectoryOf))
        {
            Flag = "--metadata-dir DIR",
            Variables = ["S3D_METADATA_DIR"],
            DefaultText = "a data directory",
            Help = "Keep the metadata in this directory, such as an SSD. A restart moves it. Without data directories, the host "
                + "is a witness.",
        },
        IndexDirectory = new(Group, new("directory", DiskFlags.DirectoryOf))
        {
            Flag = "--index-dir DIR",
            Variables = ["S3D_INDEX_DIR"],
            DefaultText = "each on its disk",
            Help = "Keep the shard indexes of all disks in this directory.",
        },
        Zone = new(Group, new("text", DiskFlags.ZoneOf))
        {
            Flag = "--zone NAME",
            Variables = ["S3D_ZONE"],
            Help = "The failure domain of this host, such as a rack. Shards are spread over zones.",
        };

    public static readonly SettingRow<IReadOnlyDictionary<string, int>> Weights = new(
        Group, new("list", DiskFlags.WeightsOf) { Flag = FlagKind.Texts })
    {
        Flag = "--weight [DIR=]N",
        Variables = ["S3D_WEIGHT"],
        Default = DiskFlags.None.Weights,
        DefaultText = "1",
        Help = "The share of the data for one disk or for all, from 1 to 1000. Repeatable.",
    };

    public static readonly SettingRow<string?>
        Join = new(Group, Optional(Text) with { Name = "address" })
        {
            Flag = "--join HOST[:PORT]",
            Help = $"Join the cluster of this host, with --token or {PeerContacts.SecretVariable}. PORT is its --peer-port.",
        },
        Token = new(Group, Optional(Text))
        {
            Flag = "--token TOKEN",
            IsSecret = true,
            Help = $"A token of 's3d token'. Only the first start uses it. Default: ${ClusterFlags.TokenVariable}.",
        },
        Advertise = new(Group, new("host", given => HostsAndDisks.ReadHost(given.Text, given.Source)))
        {
            Flag = "--advertise HOST",
            Help = "The name or address at which other hosts reach this one. On a single server, it lets hosts join.",
        };

    public static readonly SettingRow<int?>
        PeerPort = new(Group, new("port", given => PortFlags.Parse(given, PortFlags.PeerPortMax)))
        {
            Flag = "--peer-port PORT",
            Variables = ["S3D_PEER_PORT"],
            DefaultText = $"the previous port, or {PeerPorts.DefaultControl}",
            Help = "Other hosts connect to this TCP port and the next one.",
        },
        DataPort = new(Group, new("port", given => PortFlags.Parse(given, ushort.MaxValue)))
        {
            Flag = "--data-port PORT",
            Variables = ["S3D_DATA_PORT"],
            DefaultText = $"the previous port, or {PeerPorts.DefaultData}",
            Help = "Other hosts transfer shards on this TCP and UDP port.",
        };

    /// <summary>All that <c>s3d server</c> reads. Its addresses take the place of those of a cluster file.</summary>
    public static IEnumerable<SettingRow> All => Group.Rows.Concat(NodeSetting.All.Where(row => !row.IsAddress));
}
