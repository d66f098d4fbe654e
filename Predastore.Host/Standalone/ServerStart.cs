using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Host.Setup;
using Predastore.Host.Terminal;
using Predastore.Shards;

namespace Predastore.Host.Standalone;

/// <summary>The nodes that <c>s3d server</c> runs. Whatever can refuse the start is checked before anything is written.</summary>
/// <param name="Nodes">One, unless the folder is that of the built-in cluster.</param>
/// <param name="Root">The key that manages the store.</param>
/// <param name="IsRootGiven">True if variables gave that key.</param>
/// <param name="Folders">As the user named them.</param>
internal sealed record ServerStart(
    IReadOnlyList<NodeOptions> Nodes, RootKey Root, bool IsRootGiven, IReadOnlyList<string> Folders)
{
    /// <summary>Makes what the folders lack.</summary>
    /// <exception cref="StartupException">The store cannot start; one line.</exception>
    public static async Task<ServerStart> PrepareAsync(ServerSettings settings, CommandContext context, CancellationToken cancel)
    {
        settings = await ConsolePort.ChooseAsync(settings, cancel);
        List<string> warnings = [.. settings.Warnings];
        ServerStart start = settings.Folders is [var only] && LocalCluster.IsIn(only)
            ? await OfBuiltInAsync(settings, only, context, cancel)
            : await OfStoreAsync(settings, warnings, context, cancel);
        // The settings file may name the certificate.
        if (start.Nodes[0].Certificate is not null && settings.CertificateSearch.Warning is { } plain)
            warnings.Remove(plain);
        foreach (string warning in warnings)
            context.Error.WriteLine($"s3d: warning: {warning}");
        return start;
    }

    private static async Task<ServerStart> OfStoreAsync(
        ServerSettings settings, List<string> warnings, CommandContext context, CancellationToken cancel)
    {
        StoreFolders found = StoreFolders.Look(settings.Folders, settings.MinioDirectory, settings.Flags.AllowsOtherFiles);
        if (found.LacksMetadata)
        {
            IEnumerable<string> keyFlags = settings.MasterKeyFiles.SelectMany(key => new[] { "--encryption-key-file", key });
            string target = string.Join(' ', settings.Folders.Concat(keyFlags).Select(ShellText.Word));
            throw new StartupException("these directories contain objects, but none has the metadata; "
                + $"mount and specify the other directories, or run 's3d restore --from-disks --server {target}'. "
                + "To use a backup instead, run 's3d restore --from BACKUP --server' with these directories");
        }

        StoreNote note = found.Note ?? StoreNote.For(found.Disks.Count, settings.Region);
        if (settings.Region is { } region && region != note.Region)
            warnings.Add($"the store keeps its region {note.Region}, and serves clients that sign for {region} as well");
        var keys = new StoreKeys(found.Home);
        ClusterFile file = note.ToCluster(found.NoteFile, found.Disks);
        var tables = new SettingTables();
        if (settings.Flags.SettingsFile is { } path)
        {
            string text = ClusterFile.ReadText(path);
            file = ClusterFileParser.AddSettings(file, text, path);
            tables = SettingTables.Parse(text, path);
        }

        file = With(file, settings, StoreNote.Account);
        NodeFlags flags = settings.Flags.Node with { BasePath = found.Home, EncryptionKeyFiles = [keys.MasterFile] };
        NodeOptions node = WithDoors(NodeOptionsResolver.Resolve(file, flags, context.Environment)[0], settings);
        foreach (string folder in found.Disks.Prepend(node.Db!.Folder))
            FolderLocks.RequireFree(folder);
        var lastStart = new LastStart(found.Home);
        var variables = EnvironmentFile.Load(context.Environment);
        RequireFilesOf(lastStart, node, settings, variables);
        await CheckAsync(node, cancel);
        if (settings.MasterKeyFiles.Where(named => named != keys.MasterFile && Path.Exists(named)).ToArray() is [_, ..] there)
            NodeFiles.CheckMasterKeys(there);
        node = node with { MinioImport = MinioImportStart.Prepare(settings, found.Note is null, note, context.Out, cancel) };

        try
        {
            var copies = new RedundantKeys(found.All, settings.MasterKeyFiles, note);
            PreparedKeys prepared = copies.Prepare(isNew: found.Note is null, settings.Root);
            warnings.AddRange(prepared.Warnings);
            RootKey root = prepared.Root!;
            lastStart.Write(tables, node, flags, variables);
            node = node with
            {
                MasterKeyFiles = prepared.MasterFiles,
                StoreJob = copies.JobOf,
                Cluster = file with { Auths = [StoreNote.AuthOf(root)] },
                FindBuckets = () => settings.Folders.SelectMany(StoreFolders.BucketsIn)
                    .Select(name => new BucketEntry(name, note.Region, StoreNote.Account, Public: false, 1)),
            };
            return new ServerStart([node], root, settings.Root is not null, settings.Folders);
        }
        catch (UnauthorizedAccessException)
        {
            throw StoreFolders.NoRights(Path.GetDirectoryName(found.Home)!);
        }
    }

    // A missing mount must not turn HTTPS on one address into plain HTTP on all of them.
    private static void RequireFilesOf(LastStart lastStart, NodeOptions node, ServerSettings settings, EnvironmentFile variables)
    {
        if (node.Certificate is null && settings.CertificateSearch.EmptyFolder is { } empty && lastStart.UsedHttps())
            throw new StartupException($"{empty} has neither public.crt nor tls.crt, but this server last used HTTPS; "
                + "put the certificate back, or omit the option to serve plain HTTP", ExitCode.Usage);
        if (variables.IsMissing && lastStart.UsedEnvironmentFile())
            throw new StartupException($"the file of {EnvironmentFile.Variable} is missing, and the last start took settings "
                + "from it; put the file back, or unset the variable", ExitCode.Usage);
    }

    // Its three nodes run as they always did, and the first one opens the ports of the server as well.
    private static async Task<ServerStart> OfBuiltInAsync(
        ServerSettings settings, string folder, CommandContext context, CancellationToken cancel)
    {
        if (settings is not { Flags.SettingsFile: null, MasterKeyFiles.Count: 0 })
            throw new StartupException(
                $"{folder} has its own cluster.toml and master.key; edit those files, and do not specify others", ExitCode.Usage);
        if (settings.MinioDirectory is not null)
            throw new StartupException($"{folder} has the built-in cluster; import into a new directory", ExitCode.Usage);
        var local = LocalCluster.Prepare(folder, context.Time);
        ClusterFile file = ClusterFile.Load(local.ConfigFile);
        AuthEntry kept = file.Auths.First(auth => auth.IsAdmin);
        RootKey root = settings.Root ?? new RootKey(kept.AccessKeyId, kept.SecretAccessKey, local.ConfigFile);
        IReadOnlyList<NodeOptions> nodes = NodeOptionsResolver.Resolve(
            file, local.With(settings.Flags.Node), context.Environment);
        file = With(file, settings, kept.AccountId) with
        {
            Auths = [.. file.Auths.Where(auth => auth.AccessKeyId != root.Id),
                kept with { AccessKeyId = root.Id, SecretAccessKey = root.Secret }],
        };
        nodes = [.. nodes.Select(node => node with { Cluster = file })];
        NodeOptions first = WithDoors(nodes[0], settings);
        await CheckAsync(first, cancel);
        return new ServerStart(
            [first with { S3 = first.S3 ?? nodes[0].S3 }, .. nodes.Skip(1)], root, settings.Root is not null, [folder]);
    }

    public static ClusterFile With(ClusterFile file, ServerSettings settings, string account) => file with
    {
        S3 = file.S3 with
        {
            Domains = [.. file.S3.Domains.Union(settings.Domains)],
            // Pages that were written for MinIO upload from any origin. A signature is needed all the same.
            CorsOrigins = settings.CorsOrigins ?? (file.S3.HasCorsOrigins ? file.S3.CorsOrigins : ["*"]),
            PublicUrl = settings.PublicUrl ?? file.S3.PublicUrl,
            DiskReserve = settings.DiskReserve ?? file.S3.DiskReserve,
            AnyBucketRegion = file.S3.AnyBucketRegion || (settings.Region is null && !file.S3.StrictRegion),
        },
        Buckets =
        [
            .. file.Buckets,
            .. settings.Buckets.DistinctBy(bucket => bucket.Name)
                .Select(bucket =>
                    new BucketEntry(bucket.Name, file.Region, account, Public: false, 1) { Policy = bucket.Policy }),
        ],
    };

    public static NodeOptions WithDoors(NodeOptions node, ServerSettings settings)
    {
        CertificateFiles? certificate = settings.Certificate ?? node.Certificate;
        return node with
        {
            S3 = certificate is null ? null : settings.Address,
            S3Plain = certificate is null ? settings.Address : null,
            Console = settings.Console,
            IgnoresPublicAcls = settings.IgnoresPublicAcls,
            IsConsolePlain = certificate is null,
            Certificate = certificate,
            // A load balancer has no other node to go to.
            StopGrace = (settings.Flags.Node.StopGraceSeconds ?? node.Cluster.S3.StopGraceSeconds) is null
                ? TimeSpan.Zero
                : node.StopGrace,
        };
    }

    public static async Task CheckAsync(NodeOptions node, CancellationToken cancel)
    {
        if (node.Metrics.Listen is { Port: var port } && (port == node.Door.Address.Port || port == node.Console?.Port))
            throw new StartupException($"--metrics: port {port} is already in use; "
                + "choose another port for metrics", ExitCode.Usage);
        await Preflight.CheckDoorsAsync(node, ofServer: true, cancel);

        // A log with a relative path lies in the node's folder, which a new store does not have yet.
        foreach (string? folder in new[] { node.AccessLog, node.AuditLog }.Select(Path.GetDirectoryName))
        {
            if (folder is { Length: > 0 } && !Directory.Exists(folder)
                && !LocalPaths.IsWithin(node.Db!.Folder, folder))
                throw new StartupException($"the log directory {folder} does not exist; create it, or specify another file");
        }
    }
}
