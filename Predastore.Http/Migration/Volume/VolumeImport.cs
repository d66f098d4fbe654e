using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Actors.Objects;
using Predastore.Actors.Remotes;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Users;
using Predastore.Http.Identity;
using Predastore.Http.Minio;
using Predastore.Http.Minio.Volume;
using Predastore.Http.Protocol;
using Predastore.Http.Remotes;
using Predastore.Http.Requests;
using Predastore.Shards;

namespace Predastore.Http.Migration.Volume;

/// <summary>
/// <para>The import of a MinIO volume by <c>s3d server</c>. One migration for each bucket copies the data.</para>
/// <para>
/// The flag usually stays in a compose file for good, so every start must be safe. Invariants: the server is not ready before all
/// users and buckets exist; after that none is created again, so nothing deleted comes back; and no migration reads a directory
/// before it is known to be the volume that the import began with.
/// </para>
/// </summary>
/// <param name="options">Null for a node without a volume.</param>
/// <param name="log">Gets the progress as warnings, because <c>s3d server</c> shows nothing less severe by default.</param>
public sealed partial class VolumeImport(VolumeImportOptions? options, ILogger log)
{
    private const string Report = "'s3d admin migrate report'", Guide = "docs/guides/minio-volume.md";

    private static readonly TimeSpan ReadyPoll = TimeSpan.FromMilliseconds(50), Pause = TimeSpan.FromSeconds(1);

    private readonly TaskCompletionSource _refusal = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isPrepared = options?.Check is null, _isIdentified;
    private volatile string[] _warnings = [];

    /// <summary>True once clients may use the store.</summary>
    public bool IsPrepared => _isPrepared;

    /// <summary>Fails if the server must not start, and never completes otherwise.</summary>
    public Task Refusal => _refusal.Task;

    /// <summary>For <c>s3d status</c>.</summary>
    public IReadOnlyList<string> Warnings => _warnings;

    private MinioVolume Volume => options!.Volume;

    /// <summary>True while the store still depends on a volume that only one host can read.</summary>
    public static async Task<bool> IsUnfinishedAsync(IObjectStore store, CancellationToken cancel)
    {
        VolumeImportState? state = await VolumeImportState.ReadAsync(store, cancel);
        if (state is not { Phase: VolumeImportPhase.Copying })
            return state is { Phase: VolumeImportPhase.Preparing };

        // If the migrations of a lost volume were cancelled, no job has recorded the end.
        return await new Query { ListMoves = new ListMoves() }.PagesAsync(next => store.QueryAsync(next, cancel))
            .SelectMany(page => page.Moves.Moves)
            .AnyAsync(one => one.Move.Remote == VolumeRemote.Name && RemoteMetadataRows.IsRunning(one), cancel);
    }

    /// <summary>The source for the remote of a volume; null for any other remote.</summary>
    public IMigrationSource? SourceOf(RemoteRow remote, TimeProvider time) => !VolumeRemote.Is(remote) ? null : new VolumeSource(
        () => _isIdentified ? Volume : throw new RemoteStoreException(RemoteStoreFault.Unusable, VolumeRemote.OnlyAtStart), time);

    /// <summary>The background job, if the node has a volume.</summary>
    /// <param name="gate">The node's services.</param>
    /// <param name="account">Gets the buckets and users.</param>
    /// <param name="rootUser">Its service accounts in MinIO become access keys of the account.</param>
    /// <param name="isNodeReady">True while the metadata can be used.</param>
    public IEnumerable<Job> Jobs(Gate gate, string account, string rootUser, Func<bool> isNodeReady)
    {
        if (options is null)
            yield break;
        var migrations = new VolumeMigrations(gate, account);
        yield return new Job("import of a MinIO volume", JobEffects.ContactsOthers | JobEffects.PausesItself, Pause, RunAsync)
        {
            FirstPause = TimeSpan.Zero,
            Tolerates = error => error is StoreException,
        };

        async Task RunAsync(JobRound round)
        {
            if (!isNodeReady())
            {
                round.Pause = ReadyPoll;
                return;
            }

            try
            {
                VolumeImportState? state = await VolumeImportState.ReadAsync(gate.Store, round.Cancel);
                if (options.Check is null)
                    RemindOfFlag(state, round);
                else if (state is { Phase: VolumeImportPhase.Ended })
                    await RequireUnchangedAsync(gate.Store, state, round);
                else if (state is { Phase: VolumeImportPhase.Copying })
                    await FollowAsync(gate.Store, migrations, state, round);
                else
                    await PrepareAsync(gate, migrations, state, rootUser, round);
            }
            catch (Exception error)
                when (!_isPrepared && error is MinioVolumeException or IamError or AdminException { Fault: AdminFault.Refused })
            {
                _refusal.TrySetException(new MinioVolumeException($"--import-minio: {error.Message}"));
                round.IsLast = true;
            }
        }
    }

    private void RemindOfFlag(VolumeImportState? state, JobRound round)
    {
        round.IsLast = true;
        if (state is not { Phase: VolumeImportPhase.Ended })
            Warn([$"The MinIO data in {Volume.Root} is not fully imported: restart with --import-minio {Volume.Root}."]);
        else if (state.LastUsed != Volume.LastUsed)
            Warn([$"MinIO has run on {Volume.Root} since the import, and this store lacks any changes made there: see {Guide}."]);
    }

    private async Task PrepareAsync(
        Gate gate, VolumeMigrations migrations, VolumeImportState? begun, string rootUser, JobRound round)
    {
        Identify(begun);
        VolumeSurvey survey = await Task.Run(() => options!.Check!(round.Cancel), round.Cancel);
        MinioImport import = survey.Translate(rootUser, gate.Time.GetUtcNow());
        await migrations.RequireUsableStoreAsync(import, isResumed: begun is not null, round.Cancel);
        VolumeImportState state = begun?.After(survey)
            ?? new VolumeImportState(VolumeImportPhase.Preparing, survey.Id, survey.LastUsed, survey.Digest, Diverged: false);
        await state.WriteAsync(gate.Store, round.Cancel);
        foreach (ImportResult result in await migrations.StartAsync(import, round.Cancel))
        {
            if (result.Outcome is ImportOutcome.Lost or ImportOutcome.Differs)
                Say(SafeText.Line($"Not imported from MinIO: {result.Kind} {result.Name}: {result.Reason}"));
            if (result.Note is not null)
                Say(SafeText.Line($"Imported from MinIO: {result.Kind} {result.Name}: {result.Note}"));
        }

        await (state with { Phase = VolumeImportPhase.Copying }).WriteAsync(gate.Store, round.Cancel);
        round.Pause = TimeSpan.Zero;
    }

    private async Task FollowAsync(IObjectStore store, VolumeMigrations migrations, VolumeImportState state, JobRound round)
    {
        bool isStarting = !_isPrepared;
        if (isStarting)
            Identify(state);
        MigrationRow[] all = await migrations.AdvanceAsync(round.Cancel);
        if (isStarting)
            Say($"Importing {Volume.Root} in the background; keep MinIO stopped. 's3d admin migrate status' shows progress.");
        _isPrepared = true;

        bool hasEnded = all.All(migration => migration.Move.Phase == MigrationPhase.Done);
        if (hasEnded || (isStarting && state.LastUsed != Volume.LastUsed))
            state = await CompareAsync(store, hasEnded ? state with { Phase = VolumeImportPhase.Ended } : state, round.Cancel);
        string[] stuck = all.Any(MigrationViews.IsStuck)
            ? [$"The import of {Volume.Root} cannot finish, because versions are unreadable or differ: run {Report}."]
            : [];
        Warn([.. DivergenceWarnings(state), .. stuck]);
        round.IsLast = hasEnded;
        if (!hasEnded)
            return;
        string copied = Plural.Count(all.Sum(migration => migration.Versions), "version");
        Say(state.Diverged || all.Any(migration => migration.Cancelled || migration.Drop || migration.Accept)
            ? $"The import of {Volume.Root} has ended with {copied}, and may be incomplete. Keep MinIO's files, and run {Report}."
            : $"The import of {Volume.Root} is complete, with {copied}. Run {Report} and make a backup before you delete "
                + $"MinIO's files ({Guide}).");
    }

    private async Task<VolumeImportState> CompareAsync(IObjectStore store, VolumeImportState state, CancellationToken cancel)
    {
        try
        {
            state = state.After(await SurveyAsync(cancel));
        }
        catch (MinioVolumeException error)
        {
            Say($"The MinIO volume can no longer be read completely: {error.Message}.");
            state = state with { Diverged = true };
        }

        return await state.WriteAsync(store, cancel);
    }

    // Somebody who went back to MinIO for a while must not be served the outdated copy without knowing it.
    private async Task RequireUnchangedAsync(IObjectStore store, VolumeImportState state, JobRound round)
    {
        if (!_isPrepared && MinioVolume.IsIn(Volume.Root) && state.LastUsed != Volume.LastUsed)
        {
            Identify(state);
            VolumeSurvey survey = await SurveyAsync(round.Cancel);
            if (survey.Digest != state.Digest)
            {
                throw new MinioVolumeException($"{Volume.Root} has changed since it was imported; to serve this store without "
                    + $"those changes, remove --import-minio or S3D_IMPORT_MINIO, or else import into a new store ({Guide})");
            }

            await state.After(survey).WriteAsync(store, round.Cancel);
        }

        Say("The import from MinIO has ended, so you can remove --import-minio or S3D_IMPORT_MINIO.");
        Warn(DivergenceWarnings(state));
        (_isPrepared, round.IsLast) = (true, true);
    }

    private void Identify(VolumeImportState? state)
    {
        if (state is not null && Volume.ReadId() != state.Volume)
        {
            throw new MinioVolumeException($"{Volume.Root} is not the volume that this store began to import, which has the ID "
                + $"{state.Volume}; specify that volume, and use 's3d admin migrate' for a second MinIO");
        }

        _isIdentified = true;
    }

    private Task<VolumeSurvey> SurveyAsync(CancellationToken cancel) => Task.Run(() => VolumeSurvey.Take(Volume, cancel), cancel);

    private string[] DivergenceWarnings(VolumeImportState state) => state.Diverged
        ? [$"The MinIO volume {Volume.Root} has changed during its import, and this store may lack those changes: see {Guide}."]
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
