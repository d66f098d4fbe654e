using System.Collections.Concurrent;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Shards;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Reads the lost data of a partition again, because a replaced disk may return, and a read error may pass. Healing leaves lost
/// rows alone, so this is all that they cost: one pass after a start, after each change of the disks, and once a day. A
/// pass that an offline disk has left without a verdict is repeated sooner.
/// </summary>
internal sealed class LossRecheck(MaintenanceParts parts, LossCheck check)
{
    public static readonly TimeSpan Interval = TimeSpan.FromDays(1);

    private static readonly TimeSpan RepeatMin = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<uint, Pass> _passes = [];

    /// <summary>True if the partition has a pass to begin or to finish.</summary>
    public bool IsDue(uint partition)
        => parts.Cluster.Require().Counters.Loss is { LostRows: > 0 } or { GivenUpRows: > 0 }
            && (PassOf(partition) is not { After: null } pass || parts.Time.GetElapsedTime(pass.Began) >= pass.Rest);

    /// <summary>One round, from where the one before stood. True if the time ran out.</summary>
    public async Task<bool> RunAsync(uint partition, CancellationToken cancel)
    {
        if (!IsDue(partition))
            return false;
        long started = parts.Time.GetTimestamp();
        Pass? last = PassOf(partition);
        Pass pass = last is { After: not null } ? last
            : new Pass(Disks(), started, ByteString.Empty, Repeats: last is { IsUndecided: true } ? last.Repeats + 1 : 0);
        do
        {
            var walk = new WalkHeals { Partition = partition, After = pass.After, Limit = parts.Settings.PageRows, Lost = true };
            QueryResult page = await parts.QueryAsync(new Query { WalkHeals = walk }, cancel).ConfigureAwait(false);
            IEnumerable<RowTask> tasks = page.Heals.Select(heal => new RowTask(heal.DataId, RowTask.Whole, CheckAsync));
            bool[] decided = await RowBatch.RunAsync(parts, tasks, started, cancel).ConfigureAwait(false);
            ByteString? after = page.Truncated ? page.NextCursor : null;
            if (decided.Length < page.Heals.Count)
                after = decided.Length == 0 ? pass.After : page.Heals[decided.Length - 1].DataId;
            _passes[partition] = pass = pass with { After = after, IsUndecided = pass.IsUndecided || decided.Contains(false) };
        }
        while (pass.After is not null && !parts.IsOver(started));
        return pass.After is not null;
    }

    private async Task<bool> CheckAsync(RowTurn turn)
        => await parts.BucketAsync(turn.Row!, turn.Cancel).ConfigureAwait(false) is not { } bucket
            || await check.RecordAsync(turn, bucket).ConfigureAwait(false);

    // Null if the disks have changed since the last pass began.
    private Pass? PassOf(uint partition) => _passes.TryGetValue(partition, out Pass? pass) && pass.Disks == Disks() ? pass : null;

    private string Disks() => string.Join(
        ',', parts.Cluster.Require().Storages.Values.OrderBy(disk => disk.Id)
            .Select(disk => (disk.Renewed, check.IsAbandoned(disk.Id))));

    // After is null once the pass has ended.
    private sealed record Pass(string Disks, long Began, ByteString? After, int Repeats, bool IsUndecided = false)
    {
        public TimeSpan Rest => IsUndecided ? ExponentialBackoff.Delay(Repeats, RepeatMin, Interval) : Interval;
    }
}
