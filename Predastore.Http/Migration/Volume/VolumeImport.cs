using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Actors.Objects;
using Predastore.Actors.Remotes;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Migration;
using Predastore.Http.Admin.Users;
using Predastore.Http.Identity;
using Predastore.Http.Minio;
using Predastore.Http.Minio.Volume;
using Predastore.Http.Protocol;
using Predastore.Http.Remotes;
using Predastore.Http.Requests;
using Predastore.Shards;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Migration.Volume;

/// <summary>What an import needs to know of its node.</summary>
/// <param name="Number">The node.</param>
/// <param name="Account">Gets the buckets and users.</param>
/// <param name="RootUser">Its service accounts in MinIO become access keys of the account.</param>
/// <param name="IsReady">True while the metadata can be used.</param>
/// <param name="Nodes">All nodes of the cluster. The lowest creates the users and buckets.</param>
public sealed record ImportingNode(uint Number, string Account, string RootUser, Func<bool> IsReady, IReadOnlyList<uint> Nodes);

/// <summary>
/// <para>The import of MinIO's drives by <c>s3d server</c>. One migration for each bucket copies the data.</para>
/// <para>
/// The flag usually stays in a unit or a compose file for good, so every start must be safe. Invariants: a server is not ready
/// before all users and buckets exist; after that none is created again, so nothing deleted comes back; and a start reads no
/// metadata of objects, so it takes seconds however many there are.
/// </para>
/// </summary>
/// <param name="options">Null for a node without drives of MinIO.</param>
/// <param name="access">Reaches the drives of all hosts.</param>
/// <param name="log">Gets the progress as warnings, because <c>s3d server</c> shows nothing less severe by default.</param>
public sealed partial class VolumeImport(VolumeImportOptions? options, MinioAccess access, ILogger log)
{
    /// <summary>The name of the remote that stands for MinIO's drives.</summary>
    public const string Remote = VolumeRemote.Name;

    private const string Report = "'s3d admin migrate report'";

    private static readonly TimeSpan ReadyPoll = TimeSpan.FromMilliseconds(50), Pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan HostsWaitMax = TimeSpan.FromMinutes(2);

    private readonly TaskCompletionSource _refusal = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly HashSet<string> _tidied = [];
    private volatile bool _isPrepared = options is null or { Mode: VolumeImportMode.Idle };
    private volatile string[] _warnings = [];
    private volatile MinioDriveStatus? _drives;
    private string[]? _forgotten;
    private long? _readyAt;

    /// <summary>True once clients may use the store.</summary>
    public bool IsPrepared => _isPrepared;

    /// <summary>Fails if the server must not start, and never completes otherwise.</summary>
    public Task Refusal => _refusal.Task;

    /// <summary>For <c>s3d status</c>.</summary>
    public IReadOnlyList<string> Warnings => _warnings;

    /// <summary>The state of MinIO's drives, on the one node that reports it; else null.</summary>
    public MinioDriveStatus? Drives => _drives;

    private string Name => options!.Name;

    private string Guide => options!.Mode == VolumeImportMode.Volume ? "docs/guides/minio-volume.md" : "docs/guides/takeover.md";

    private string Flag => options!.Directories is [var only] && options.Mode != VolumeImportMode.Takeover
        ? $"--import-minio {only}"
        : "--import-minio";

    /// <summary>True while the store depends on drives that hosts which join could not read.</summary>
    public static async Task<bool> BlocksJoinsAsync(IObjectStore store, CancellationToken cancel)
    {
        VolumeImportState? state = await VolumeImportState.ReadAsync(store, cancel);
        if (state is not { Phase: VolumeImportPhase.Copying } || store.FeatureLevel >= Feature.MinioDrives)
            return state is { Phase: VolumeImportPhase.Preparing };

        // If the migrations of a lost volume were cancelled, no job has recorded the end.
        return await new Query { ListMoves = new ListMoves() }.PagesAsync(next => store.QueryAsync(next, cancel))
            .SelectMany(page => page.Moves.Moves)
            .AnyAsync(one => one.Move.Remote == VolumeRemote.Name && RemoteMetadataRows.IsRunning(one), cancel);
    }

    /// <summary>The source for the remote of MinIO's drives; null for any other remote.</summary>
    /// <exception cref="RemoteStoreException">This node cannot read MinIO's KMS key.</exception>
    public IMigrationSource? SourceOf(RemoteRow remote, MasterKeys masters, TimeProvider time)
    {
        try
        {
            return VolumeRemote.Is(remote) ? new VolumeSource(access, VolumeRemote.KmsOf(remote, masters), time) : null;
        }
        catch (KeyUnwrapException error)
        {
            throw new RemoteStoreException(
                RemoteStoreFault.Unusable, $"This node cannot read MinIO's KMS key: {error.Message}", error);
        }
    }

    /// <summary>The background job, if the node has drives of MinIO.</summary>
    public IEnumerable<Job> Jobs(Gate gate, ImportingNode node)
    {
        if (options is null)
            yield break;
        var migrations = new VolumeMigrations(gate, node.Account);
        yield return new Job("import of a MinIO volume", JobEffects.ContactsOthers | JobEffects.PausesItself, Pause, RunAsync)
        {
            FirstPause = TimeSpan.Zero,
            Tolerates = error => error is StoreException,
        };

        async Task RunAsync(JobRound round)
        {
            if (!_isPrepared)
                round.Pause = ReadyPoll;
            if (!node.IsReady())
                return;
            _readyAt ??= gate.Time.GetTimestamp();
            try
            {
                VolumeImportState? state = await access.StateAsync(round.Cancel);
                if (options.Mode == VolumeImportMode.Idle)
                    await RemindOfFlagAsync(state, round);
                else if (state is { Phase: VolumeImportPhase.Ended })
                    await RequireUnchangedAsync(gate.Store, migrations, state, node, round);
                else if (state is { Phase: VolumeImportPhase.Copying })
                    await FollowAsync(gate.Store, migrations, state, node, round);
                else if (options.Mode == VolumeImportMode.Volume && node.Nodes.Count > 1)
                    (_isPrepared, round.IsLast) = (true, true);
                else if (node.Number == node.Nodes.Min())
                    await PrepareAsync(gate, migrations, state, node.RootUser, round);
            }
            catch (MinioVolumeException error) when (_isPrepared
                || (error.IsOutage && node.Nodes.Count > 1 && gate.Time.GetElapsedTime(_readyAt.Value) < HostsWaitMax))
            {
                round.Fault = error.Message;
                round.Pause = Pause;
            }
            catch (Exception error)
                when (!_isPrepared && error is MinioVolumeException or IamError or AdminException { Fault: AdminFault.Refused })
            {
                _refusal.TrySetException(new MinioVolumeException($"--import-minio: {error.Message}"));
                round.IsLast = true;
            }
        }
    }

    private Task<DriveMap> OwnDrivesAsync(CancellationToken cancel)
        => new DriveCalls(() => [new LocalDrives(options!.Directories)], null, TimeProvider.System).FreshMapAsync(cancel);

    private async Task RemindOfFlagAsync(VolumeImportState? state, JobRound round)
    {
        round.IsLast = true;
        if (state is not { Phase: VolumeImportPhase.Ended })
            Warn([$"The MinIO data in {Name} is not fully imported: restart with {Flag}."]);
        else if ((await OwnDrivesAsync(round.Cancel)).HasRunSince(state.LastUsed))
            Warn([$"MinIO has run on {Name} since the import, and this store lacks any changes made there: see {Guide}."]);
    }

    private async Task PrepareAsync(
        Gate gate, VolumeMigrations migrations, VolumeImportState? begun, string rootUser, JobRound round)
    {
        // This comes first, because the drives of other hosts would look missing below that level. And while a rollback is
        // possible, no import may begin: version 0.6.0 could neither check nor finish it.
        bool needsDrives = options!.Mode == VolumeImportMode.Takeover || options.Kms.Name.Length > 0 || begun is null;
        await migrations.RequireLevelAsync(needsDrives ? Feature.MinioDrives : Feature.VerifiedMoves, round.Cancel);
        await RequireSameDeploymentAsync(begun, round.Cancel);
        (MinioShape shape, DriveMap map) = await options.InspectAsync(access.NewCalls(), round.Cancel);
        var state = new VolumeImportState(VolumeImportPhase.Preparing, shape.Id, map.LastUsed, Diverged: false)
        {
            Digest = begun?.Digest ?? 0,
            Pools = shape.Pools,
            Parity = shape.Parity,
            Began = begun?.Began ?? Math.Max(gate.Time.GetUtcNow().UtcTicks, map.LastUsed),
            IsTakeover = options.Mode == VolumeImportMode.Takeover,
        };
        MinioImport import = await VolumeExport.ReadAsync(
            new MinioSystem(access.Open(state).Store, options.Kms), rootUser, gate.Time.GetUtcNow(), round.Cancel);
        await migrations.RequireUsableStoreAsync(import, isResumed: begun is not null, round.Cancel);

        // If MinIO has run since an interrupted start, the comparison follows.
        state = state with { LastUsed = begun?.LastUsed ?? state.LastUsed };
        await state.WriteAsync(gate.Store, round.Cancel);
        foreach (ImportResult result in await migrations.StartAsync(import, options, round.Cancel))
        {
            if (result.Outcome is ImportOutcome.Lost or ImportOutcome.Differs)
                Say(SafeText.Line($"Not imported from MinIO: {result.Kind} {result.Name}: {result.Reason}"));
            if (result.Note is not null)
                Say(SafeText.Line($"Imported from MinIO: {result.Kind} {result.Name}: {result.Note}"));
        }

        await (state with { Phase = VolumeImportPhase.Copying }).WriteAsync(gate.Store, round.Cancel);
    }

    private async Task FollowAsync(
        IObjectStore store, VolumeMigrations migrations, VolumeImportState state, ImportingNode node, JobRound round)
    {
        if (!_isPrepared)
        {
            await RequireSameDeploymentAsync(state, round.Cancel);
            if (!await migrations.TryUpdateKmsAsync(options!.Kms, round.Cancel))
                Say($"The import uses {MinioKms.Variable} only after 's3d admin upgrade finish' and a restart.");
            await migrations.AdvanceAsync(finishes: !state.IsTakeover, round.Cancel);
            Say(state.IsTakeover
                ? $"Serving the objects on {Name}; keep MinIO stopped. 's3d admin migrate status' shows the next step."
                : $"Importing {Name} in the background; keep MinIO stopped. 's3d admin migrate status' shows progress.");
            (_isPrepared, round.Pause) = (true, null);
        }

        // One of the hosts with drives does the rest. For a moment two may, which does no harm.
        MinioStore drives = access.Open(state).Store;
        DriveMap map = await drives.Calls.FreshMapAsync(round.Cancel);
        if (map.Drives.Any(drive => drive.Host?.Node < node.Number))
        {
            (_warnings, _drives) = ([], null);
            return;
        }

        MigrationRow[] all = await migrations.AdvanceAsync(finishes: !state.IsTakeover, round.Cancel);
        bool hasEnded = all.All(migration => migration.Move.Phase == MigrationPhase.Done);
        _drives = await access.StatusAsync(round.Cancel);
        await RemoveEmptyBucketsAsync(drives, map, all, round.Cancel);
        if (hasEnded || (map.Pools.Count > 0 && map.HasRunSince(state.LastUsed)))
            state = await CompareAsync(
                store, drives, map, hasEnded ? state with { Phase = VolumeImportPhase.Ended } : state, all, round);
        string[] stuck = all.Any(MigrationViews.IsStuck)
            ? [$"The import of {Name} cannot finish, because versions are unreadable or differ: run {Report}."]
            : [];
        Warn([.. DivergenceWarnings(state), .. stuck, .. await FindForgottenConversionsAsync(round.Cancel)]);
        round.IsLast = hasEnded;
        if (hasEnded)
            SayEnd(state, all);
    }

    // Only a restore makes metadata older, and it restarts the server.
    private async Task<string[]> FindForgottenConversionsAsync(CancellationToken cancel)
    {
        if (_forgotten is not [] && _drives is { Spare: >= 0 })
            _forgotten = await access.FindForgottenAsync(cancel);
        return _forgotten is null or [] ? [] : [DriveGuard.ForgottenText(_forgotten)];
    }

    private void SayEnd(VolumeImportState state, MigrationRow[] all)
    {
        string copied = Plural.Count(all.Sum(migration => migration.Versions), "version");
        Say(state.Diverged || all.Any(migration => migration.Cancelled || migration.Drop || migration.Accept)
            ? $"The import of {Name} has ended with {copied}, and may be incomplete. Keep MinIO's files, and run {Report}."
            : $"The import of {Name} is complete, with {copied}. Run {Report} and make a backup before you delete "
                + $"{(all.Any(one => one.Reclaim is not null) ? "the rest of " : "")}MinIO's files ({Guide}).");
    }

    private async Task RemoveEmptyBucketsAsync(MinioStore drives, DriveMap map, MigrationRow[] all, CancellationToken cancel)
    {
        foreach (MigrationRow done in all.Where(one => one is { Reclaim.HasKept: true, Move.Phase: MigrationPhase.Done }))
        {
            var removal = new DriveRequest { Bucket = done.Bucket, RemoveBucket = true };
            if (_tidied.Add(done.Bucket))
                await drives.Calls.CallAllAsync([.. map.Drives], removal, cancel);
        }
    }

    private async Task<VolumeImportState> CompareAsync(
        IObjectStore store, MinioStore drives, DriveMap map, VolumeImportState state, MigrationRow[] all, JobRound round)
    {
        try
        {
            if (map.Pools.Count == 0 || map.HasRunSince(state.LastUsed))
            {
                round.Progress = new JobProgress("looking for what MinIO has changed");
                bool diverged = state.Diverged || await VolumeChanges.FindAsync(drives, state, all, round.Cancel);
                state = state with { LastUsed = map.LastUsed, HasRun = true, Diverged = diverged };
            }
        }
        catch (MinioVolumeException error) when (state.Phase == VolumeImportPhase.Ended || !error.IsOutage)
        {
            Say($"MinIO's drives can no longer be read completely: {error.Message}.");
            state = state with { LastUsed = map.LastUsed, HasRun = true, Diverged = true };
        }
        catch (MinioVolumeException)
        {
            return state;
        }
        finally
        {
            round.Progress = null;
        }

        return await state.WriteAsync(store, round.Cancel);
    }

    // Somebody who went back to MinIO for a while must not be served the outdated copy without knowing it. But a store that has
    // converted MinIO's files has the only copy, and must start.
    private async Task RequireUnchangedAsync(
        IObjectStore store, VolumeMigrations migrations, VolumeImportState state, ImportingNode node, JobRound round)
    {
        DriveMap own = await OwnDrivesAsync(round.Cancel);
        if (!_isPrepared && own.Pools.Count > 0 && own.HasRunSince(state.LastUsed))
        {
            await RequireSameDeploymentAsync(state, round.Cancel);
            MigrationRow[] all = await migrations.AllAsync(round.Cancel);
            if (state.IsTakeover || node.Nodes.Count > 1 || all.Any(migration => migration.Reclaim is not null))
            {
                state = state with { Diverged = true };
            }
            else if (await VolumeChanges.FindAsync(access.Open(state).Store, state, all, round.Cancel))
            {
                throw new MinioVolumeException($"{Name} has changed since it was imported; to serve this store without "
                    + $"those changes, remove --import-minio or S3D_IMPORT_MINIO, or else import into a new store ({Guide})");
            }
            else
            {
                await (state with { LastUsed = own.LastUsed }).WriteAsync(store, round.Cancel);
            }
        }

        Say("The import from MinIO has ended, so you can remove --import-minio or S3D_IMPORT_MINIO.");
        Warn(DivergenceWarnings(state));
        (_isPrepared, round.IsLast) = (true, true);
    }

    private async Task RequireSameDeploymentAsync(VolumeImportState? state, CancellationToken cancel)
    {
        DriveMap own = await OwnDrivesAsync(cancel);
        if (state is not null && own.Pools.Count > 0 && own.Id != state.Volume)
        {
            throw new MinioVolumeException($"{options!.Directories[0]} is not the volume that this store began to import, which "
                + $"has the ID {state.Volume}; specify that volume, and use 's3d admin migrate' for a second MinIO");
        }
    }

    private string[] DivergenceWarnings(VolumeImportState state) => state.Diverged
        ? [$"The MinIO data in {Name} has changed during its import, and this store may lack those changes: see {Guide}."]
        : [];

    private void Warn(string[] warnings)
    {
        string[] added = [.. warnings.Except(_warnings)];
        _warnings = warnings;
        Array.ForEach(added, Say);
    }

    private void Say(string text) => LogNotice(log, text);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Text}")]
    private static partial void LogNotice(ILogger log, string text);
}
