using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Remotes;
using Predastore.Shards;

namespace Predastore.Actors.Migration;

/// <summary>
/// The background job that copies data. The scan imports only metadata, and leaves a pending fetch for each version whose data or
/// headers are missing. A <see cref="FetchPass"/> over one bucket can take days, so no bucket waits for the pass of another.
/// Remotes share only the disks, and the buckets of a remote take turns in its <see cref="CopyLane"/>.
/// </summary>
internal sealed class FetchWorker(FetchParts parts)
{
    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(2);

    // They outlive a round, or each round would begin without the debt of the last.
    private readonly Dictionary<string, CopyThrottle> _throttles = [];

    /// <summary>
    /// Makes a pass for each migration. While a pass runs, the other migrations get further passes, also those that start later.
    /// </summary>
    public async Task RunAsync(JobRound round)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(round.Cancel);
        Dictionary<string, CopyLane> lanes = [];
        Dictionary<ulong, Task> passes = [];
        try
        {
            do
            {
                try
                {
                    await StartPassesAsync(round, lanes, passes, stop.Token).ConfigureAwait(false);
                }
                catch (StoreException error)
                {
                    // The passes that run may not need what has failed.
                    round.Fault = error.Message;
                }

                Task poll = Task.Delay(Poll, parts.Time, stop.Token);
                foreach (Task pass in passes.Values)
                    await Task.WhenAny(pass, poll).ConfigureAwait(false);
                round.Cancel.ThrowIfCancellationRequested();
                foreach ((ulong id, Task pass) in passes.Where(one => one.Value.IsCompleted).ToList())
                {
                    passes.Remove(id);
                    await pass.ConfigureAwait(false);
                }
            }
            while (passes.Count > 0);
        }
        finally
        {
            stop.Cancel();
            await Task.WhenAll(passes.Values).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            round.Progress = null;
        }
    }

    private async Task StartPassesAsync(
        JobRound round, Dictionary<string, CopyLane> lanes, Dictionary<ulong, Task> passes, CancellationToken stop)
    {
        List<MigrationRow> all = await parts.Metadata.RunningAsync(stop).ToListAsync(stop).ConfigureAwait(false);
        round.AwaitsChange = all.Count == 0;
        SpacePlan? plan = await parts.Room.MeasureAsync(all, stop).ConfigureAwait(false);

        // The first scan goes first, so that clients can switch to this cluster early.
        List<MigrationRow> listed =
            all.FindAll(one => one is { Scans: > 0, IsPaused: false, Move.Phase: <= MigrationPhase.CutOver });
        int copying = listed.Count(one => one.PendingVersions > 0);
        round.Progress = copying == 0 ? null : new JobProgress($"copying {Plural.Count(copying, "bucket")}");
        HashSet<string> ofUnknownSize = [.. all.Where(one => one is { Scans: 0, CutMs: > 0 }).Select(one => one.Move.Remote)];
        foreach (MigrationRow migration in listed.Where(one => !passes.ContainsKey(one.Move.Id)))
        {
            string remote = migration.Move.Remote;
            if (!lanes.TryGetValue(remote, out CopyLane? lane))
            {
                _throttles.TryAdd(remote, new CopyThrottle(parts.Metadata, parts.Time));
                lanes[remote] = lane = new CopyLane(_throttles[remote]);
            }

            bool fitsAll = plan is not { Fits: false } && !ofUnknownSize.Contains(remote);
            passes[migration.Move.Id] = RunPassAsync(round, lane, migration, fitsAll, stop);
        }
    }

    private async Task RunPassAsync(JobRound round, CopyLane lane, MigrationRow migration, bool fitsAll, CancellationToken stop)
    {
        string error;
        try
        {
            error = await FetchAsync(lane, migration, fitsAll, stop, round.Cancel).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is RemoteStoreException or StoreException)
        {
            error = $"{(failure is StoreException ? MigrationRow.StoringFailed : MigrationRow.CopyFailed)} {failure.Message}";
        }

        if (error.Length > 0)
            round.Fault = $"cannot copy the objects of {migration.Bucket}; 's3d admin migrate status' shows why";
        try
        {
            await parts.Metadata.RecordErrorAsync(migration, MigrationRow.CopyFailed, error, round.Cancel).ConfigureAwait(false);
        }
        catch (StoreException failure)
        {
            round.Fault = failure.Message;
        }
    }

    // Returns the error for a version that is left for lack of room.
    private async Task<string> FetchAsync(
        CopyLane lane, MigrationRow migration, bool fitsAll, CancellationToken stop, CancellationToken cancel)
    {
        if (migration.PendingVersions == 0)
            return "";

        // This takes a turn too, or thousands of buckets would send their requests at once.
        Func<string, bool>?[] selections = [];
        await lane.Turns.RunAsync(SelectAsync, stop).ConfigureAwait(false);
        string error = "";
        foreach (Func<string, bool> isWanted in selections.OfType<Func<string, bool>>())
            error = await new FetchPass(parts, lane, migration, isWanted).RunAsync(stop, cancel).ConfigureAwait(false);
        return error;

        async Task SelectAsync()
        {
            if (await parts.Metadata.FindAsync(migration.Bucket, stop).ConfigureAwait(false) is { Client: var client }
                && (!client.IsOnDrives || fitsAll || migration.Reclaim?.Consent is not null))
                selections = [await client.FindWeakestKeysAsync(stop).ConfigureAwait(false), static _ => true];
        }
    }
}
