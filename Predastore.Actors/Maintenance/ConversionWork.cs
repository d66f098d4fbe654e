using System.Collections.Concurrent;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Compresses or decompresses the rows of a partition while a conversion runs, and records the progress. A row that
/// fails is tried again, and keeps its partition from being complete.
/// </summary>
internal sealed class ConversionWork(MaintenanceParts parts, RewriteWork rewrite)
{
    // After all healing and rebalancing.
    private const int Priority = 2 * RowTask.Whole;

    private readonly ConcurrentDictionary<uint, PartitionWalk> _walks = [];

    /// <summary>One round over a partition. True if the time ran out.</summary>
    public async Task<bool> RunAsync(uint partition, CancellationToken cancel)
    {
        Counters store = parts.Cluster.Require().Counters;
        if (store.Conversion is not { IsRunning: true } conversion || conversion.Percents[(int)partition] == Conversion.Complete)
        {
            Forget(partition);
            return false;
        }

        if (!MayRun(conversion))
            return false;
        if (!store.HasAllKmsMarks)
            return partition == 0 && await MarkKmsDataAsync(cancel).ConfigureAwait(false);

        var scope = new ConversionScope(parts, conversion, store);
        PartitionWalk walk = _walks.GetOrAdd(partition, _ => new PartitionWalk(parts, "convert", partition));
        await walk.AimAsync($"{conversion.Id}/{conversion.StartedMs}", 1, cancel).ConfigureAwait(false);
        walk.RepeatIfLeft();
        await walk.RunAsync([], PlanAsync, cancel).ConfigureAwait(false);
        var now = new ConversionProgress { Id = conversion.Id, Partition = partition };
        (now.Percent, now.Failed) = (walk.Percent, walk.Failed);
        if ((now.Percent, now.Failed) != (conversion.Percents[(int)partition], conversion.Failed[(int)partition]))
            await parts.ProposeAsync(new Command { ChangeCompression = new() { Progress = now } }, cancel).ConfigureAwait(false);
        return !walk.HasEnded;

        async Task<IEnumerable<RowTask>> PlanAsync(IReadOnlyList<DataRow> rows)
        {
            List<RowTask> tasks = [];
            foreach (DataRow row in rows)
            {
                if (await scope.SelectAsync(row, cancel).ConfigureAwait(false) is not null)
                    tasks.Add(new(row.DataId, Priority, turn => ConvertAsync(conversion, turn.Row!, turn.Cancel)));
            }

            return tasks;
        }
    }

    /// <summary>Forgets the scan of a partition, because another node may continue it.</summary>
    public void Forget(uint partition) => _walks.TryRemove(partition, out _);

    private bool MayRun(Conversion conversion)
        => parts.Cluster.Require() is { Counters.Conversion: { IsRunning: true } current } cluster && current.Id == conversion.Id
            && ConversionPause.ReasonOf(cluster, conversion, parts.TakesWrites) is null;

    // A task may be hours old, and its bucket deleted or its master key retired since.
    private async Task<bool> ConvertAsync(Conversion conversion, DataRow row, CancellationToken cancel)
        => !conversion.Covers(row) || await parts.BucketAsync(row, cancel).ConfigureAwait(false) is not { } bucket
            || (MayRun(conversion) && await rewrite.ConvertAsync(row, bucket, conversion, cancel).ConfigureAwait(false));

    // True if another step is needed.
    private async Task<bool> MarkKmsDataAsync(CancellationToken cancel)
    {
        var step = new Command { ChangeCompression = new() { MarkKms = KmsDataMarks.StepRowsMax } };
        await parts.ProposeAsync(step, cancel).ConfigureAwait(false);
        return !(await parts.QueryAsync(new Query { GetCluster = new() }, cancel).ConfigureAwait(false)).Counters.HasAllKmsMarks;
    }
}
