using Predastore.Host.Config;
using Predastore.Host.Deployment.ClusterFiles;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Files;
using Predastore.Host.Terminal;
using Predastore.Http.Migration.Volume;

namespace Predastore.Host.Deployment.Server;

/// <summary>Derives the options of the node of <c>s3d server</c> from a definition, the flags and the variables.</summary>
internal sealed class ServerNode(ServerSettings settings, ClusterFlags flags, CommandContext context)
{
    private SharedSettings OwnFile => field ??= SharedSettings.OfFile(settings.Flags.SettingsFile);

    /// <summary>Checks this host's settings before anything is written, and returns them as a cluster would share them.</summary>
    /// <exception cref="StartupException">A node could not start with them.</exception>
    public async Task<(NodeOptions Node, SharedSettings Shared)> CheckAsync(SharedSettings below, CancellationToken cancel)
    {
        string home = StorePaths.OwnOf(settings.AllDirectories[0]);
        NodeOptions node = Preview(below, home);
        await ServerDoors.CheckAsync(node, cancel);
        flags.RequireScheme(node);
        if (settings.MasterKeyFiles.Where(one => one != new StoreKeys(home).MasterFile && Path.Exists(one)).ToArray()
            is [_, ..] named)
            NodeFiles.CheckMasterKeys(named);
        return (node, settings.Flags.AreSettingsLocal
            ? below
            : SharedSettings.Of(OwnFile with { Toml = TablesOver(below).ToToml() }, node, settings.Flags.Node));
    }

    /// <summary>The options that this host's settings would give a new store. It reads no data directory.</summary>
    public NodeOptions Preview(SharedSettings below, string home)
    {
        string region = settings.Region ?? StoreNote.DefaultRegion;
        NodeFlags own = settings.Flags.Node with { BasePath = home, EncryptionKeyFiles = [home], NewDisks = [] };
        ClusterFile file = ServerDoors.With(HostSettings.Over(below, OwnFile.Parse(region)), settings, StoreNote.Account);
        return ServerDoors.WithDoors(NodeOptionsResolver.Resolve(file, own, context.Environment)[0], settings);
    }

    /// <summary>Other hosts cannot read a MinIO volume, so none is admitted before its import has ended.</summary>
    public VolumeImportOptions? ImportOf(ClusterDefinition definition, bool isNew, CancellationToken cancel)
        => definition.Members is not [var only] ? null : MinioImportStart.Prepare(
            settings, isNew, new(only.Disks.Count, definition.Data, definition.Parity, definition.Region), context.Out, cancel);

    /// <exception cref="StartupException">The root credentials are missing, or the settings do not fit this host.</exception>
    public MemberRun Plan(
        LocalMember member, HostStorage storage, MemberLocation location, RootKey? ownRoot, StartAttempt attempt)
    {
        ClusterDefinition definition = member.Definition;
        RootKey root = ownRoot ?? (member.Secrets.Root is { } common ? common with { Source = "the other hosts" } : null)
            ?? throw new StartupException($"the root credentials are missing; set {RootKey.User} and {RootKey.Password}");
        (SharedSettings shared, RejectedSettings? rejected) = attempt.SettingsOf(member);
        JoinTerms? terms = definition.Import?.Joins;
        if (terms is not null && settings.Flags.AreSettingsLocal)
            throw new StartupException("this host gets its settings from cluster files; remove --local-config", ExitCode.Usage);
        IReadOnlyList<AuthEntry> auths = FileAccounts.InForce(member.Secrets.Accounts, definition, root);
        ClusterFile file = FileOf(member, storage, auths[0].AccountId, UsesOwnFile(definition)
            ? HostSettings.Over(shared, OwnFile.Parse(definition.Region))
            : terms?.Over(shared, definition.Region) ?? shared.Parse(definition.Region));
        if (terms is not null)
            CheckAccounts(file with { Auths = auths }, ownRoot, attempt);
        NodeFlags own = settings.Flags.Node with
        {
            Node = definition.IsAlone ? null : member.Node,
            BasePath = StorePaths.OwnOf(storage.Home),
            EncryptionKeyFiles = member.KeyFiles,
            NewReplica = settings.Flags.Node.NewReplica || storage.NeedsNewReplica(member.State),
            NewDisks = [.. settings.Flags.Node.NewDisks.Union(member.State.ReplacesDisks ? member.Self.Disks : [])],
        };
        NodeOptions resolved = NodeOptionsResolver.Resolve(file, own, context.Environment)[0];
        NodeOptions options = ServerDoors.WithDoors(resolved, settings) with
        {
            Cluster = file with { Auths = auths },
            FencedDisks = storage.Disks.Fenced,
            Storages = [.. resolved.Storages.Select(disk => storage.Disks.Fenced.ContainsKey(disk.Entry.Id)
                ? disk with { Folder = Path.Combine(resolved.NodeFolder, $"missing-disk-{disk.Entry.Id}") }
                : disk)],
        };
        BucketFolders[] folders = [.. storage.Disks.InUse.Select(folder => new BucketFolders(folder))];
        options = definition.IsAlone ? options with { FindBuckets = FindBuckets } : options with
        {
            Cluster = options.Cluster with { Source = StorePaths.ClusterFileOf(storage.Home) },
            StopGrace = resolved.StopGrace,
        };
        return new MemberRun(options, location, root, ownRoot is not null, shared, rejected, attempt.Restart)
        { Own = terms?.Settings() ?? OwnSettingsOf(definition), Terms = terms };

        IEnumerable<BucketEntry> FindBuckets() => folders.SelectMany(folder => folder.Find())
            .Select(name => new BucketEntry(name, definition.Region, StoreNote.Account, Public: false, 1));
    }

    /// <summary>Checks the ports and files of a run. A single server then records its settings.</summary>
    /// <exception cref="StartupException">A port is in use, or a file is missing.</exception>
    public async Task ConfirmAsync(MemberRun run, LastStart before, CancellationToken cancel)
    {
        flags.RequireScheme(run.Options);
        await ServerDoors.CheckAsync(run.Options, cancel);
        if (!run.Options.Cluster.IsAlone)
            return;
        var variables = EnvironmentFile.Load(context.Environment);
        ServerDoors.RequireFilesOf(before, run.Options, settings, variables);

        // The shared schedule changes without a restart. In a cluster file, an old retention would override it and prune backups.
        string shared = new SettingTables().ReplaceIn(run.Settings.Toml, "backup");
        ClusterFile file = run.Options.Cluster with { Backup = OwnFile.Parse(run.Options.Cluster.Region).Backup };
        new LastStart(StorePaths.OwnOf(run.Location.Home)).Write(
            TablesOver(run.Settings with { Toml = shared }), run.Options with { Cluster = file }, settings.Flags.Node, variables);
    }

    public IEnumerable<string> WarningsOf(LocalMember member)
    {
        ClusterDefinition definition = member.Definition;
        if (settings.Region is { } region && region != definition.Region)
        {
            yield return definition.IsAlone
                ? $"the store keeps its region {definition.Region}, and serves clients that sign for {region} as well"
                : $"the cluster keeps its region {definition.Region}";
        }

        if (definition.IsAlone)
            yield break;
        if (settings.MinioDirectory is not null && definition.Members.Count > 1)
            yield return $"a cluster imports no MinIO volume; remove {MinioImportStart.Flag} or {MinioImportStart.Variable}";
        if (settings.Flags is { SettingsFile: not null, AreSettingsLocal: false })
            yield return "--config counts only when this host founds a cluster; use 's3d admin settings' from now on";
        if (definition is { SavedKeys: [], Import: null })
            yield return MemberUpkeep.SaveKeyAdvice(member.KeyFiles);
    }

    // The keys of a cluster file must not be more exposed on a joined host than on the nodes of that file.
    private void CheckAccounts(ClusterFile file, RootKey? ownRoot, StartAttempt attempt)
    {
        if (ClusterFileRules.KnownCredentials(file) is not null && !HostAddress.IsLoopback(settings.Address.Host))
            throw new StartupException($"the cluster files: {ClusterFileRules.KnownCredentialsProblem(settings.Address.Host)}");
        if ((settings.Certificate ?? file.S3.Certificate) is null)
            attempt.Warn(["this host serves plain HTTP, unlike the nodes with a cluster file; add --certs-dir DIR"]);
        if (ownRoot is not null
            && file.Auths.All(auth => (auth.AccessKeyId, auth.SecretAccessKey) != (ownRoot.Id, ownRoot.Secret)))
            attempt.Warn([$"this host accepts the access keys of the cluster files, and not that of {ownRoot.Source}; unset it"]);
    }

    private bool UsesOwnFile(ClusterDefinition definition) => definition.IsAlone || settings.Flags.AreSettingsLocal;

    private OwnSettings? OwnSettingsOf(ClusterDefinition definition)
    {
        try
        {
            return settings.Flags.SettingsFile is null
                ? null
                : OwnSettings.Of(OwnFile.Toml, OwnFile.Source) with { IsIgnored = !UsesOwnFile(definition) };
        }
        catch (Exception error) when (error is StartupException or ClusterFileException && !UsesOwnFile(definition))
        {
            // A member does not need the file with which it has founded its cluster.
            return null;
        }
    }

    private SettingTables TablesOver(SharedSettings shared)
        => HostSettings.Merge(shared, HostSettings.TablesOf(OwnFile.Toml, OwnFile.Source));

    private ClusterFile FileOf(LocalMember member, HostStorage storage, string account, ClusterFile used)
    {
        JoinTerms? terms = member.Definition.Import?.Joins;
        ClusterFile file = member.WithMembers(ServerDoors.With(used, settings, account));
        file = file with
        {
            S3 = terms is null ? file.S3 : file.S3 with { AnyBucketRegion = used.S3.AnyBucketRegion },
            Dbs = [.. file.Dbs.Select(db => db.Node == member.Node ? db with { CopiesOnDisks = !storage.HasMetadataDrive } : db)],
        };
        string host = member.Self.Location.Host, bind = new OwnAddress(flags, settings.Address.Host).BindFor(host);
        TransportChoice transport = terms?.Transport ?? TransportChoice.Auto;
        return file.IsAlone ? file : file with
        {
            // QUIC takes its port on all addresses, which the nodes of one machine cannot share.
            Transport = transport == TransportChoice.Auto && bind == host ? TransportChoice.Tls : transport,
            Cluster = file.Cluster with { Bind = bind },
        };
    }
}
