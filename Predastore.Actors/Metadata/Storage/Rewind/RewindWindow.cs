using System.Globalization;

namespace Predastore.Actors.Metadata.Storage.Rewind;

/// <summary>
/// Turns a point in time into a log index, for queries and restores. A second means the state before the first time mark at or
/// after it. Marks are only appended, so a second that has a mark keeps its meaning. The texts are replicated state.
/// </summary>
/// <param name="rows">The rows.</param>
/// <param name="newestIndex">The log index that they stand at.</param>
internal sealed class RewindWindow(MetadataReader rows, ulong newestIndex)
{
    private readonly Counters _counters = rows.Counters();

    /// <summary>The bucket of a point. A deleted one has its former name, and <see cref="BucketRow.Dropped"/>.</summary>
    public BucketRow? FindBucket(RewindPoint point)
    {
        BucketRow? bucket = point.BucketId != 0 ? rows.Bucket(point.BucketId) : rows.Bucket(point.Bucket);
        if (bucket is not { Dropped: true })
            return bucket;
        return point.BucketId != 0 && rows.Rewind(bucket.Id) is { } state ? new BucketRow(bucket) { Name = state.Name } : null;
    }

    /// <summary>Null if the history does not have the point.</summary>
    public BucketSnapshot? Resolve(BucketRow bucket, RewindPoint point, out CommandResult refusal)
    {
        refusal = new CommandResult { Code = ResultCode.ResultOutsideWindow };
        if (rows.Rewind(bucket.Id) is not { IsOn: true } state)
        {
            refusal.Message = $"Rewind is off for the bucket {bucket.Name}, so it has no history. "
                + $"Turn it on with 's3d admin rewind set --bucket {bucket.Name} --keep 24h'.";
            return null;
        }

        if (point.WhenCase == RewindPoint.WhenOneofCase.None)
            return At(bucket, state.Horizon);
        if (ChangeAfter(point) is not { } next)
        {
            (refusal.Code, refusal.Message) = (ResultCode.ResultUnmarked, "That time has no mark in the history yet.");
            return null;
        }

        // The marks that seemed to lie in the future may have been right, and the clock has since skipped their seconds.
        long erasedSecond = _counters.Rewind.ErasedSecond;
        if (point.HasSecond && point.Second <= erasedSecond && next.Second > erasedSecond)
        {
            refusal.Message = "The clock was set back around that time, so the time is ambiguous. "
                + "Find the change in 's3d admin rewind log', and restore with --before-change.";
            return null;
        }

        if (WhyOutside(state, next.Index) is not { } why)
            return point.HasSecond ? new BucketSnapshot(bucket, next.Index - 1, next.Stamp) : At(bucket, next.Index - 1);
        refusal.Message = why;
        return null;
    }

    /// <summary>True if the point lies before the creation of a bucket whose history is complete.</summary>
    public bool IsBeforeCreation(BucketRow bucket, RewindPoint point)
        => rows.Rewind(bucket.Id) is { } state && state.EarliestIndex == state.CreatedIndex
            && ChangeAfter(point)?.Index <= state.CreatedIndex;

    /// <summary>The first second that shows the state after a log index, or a later state.</summary>
    public long FirstSecondAfter(ulong index)
    {
        (long low, long high) = (_counters.Rewind.ExpiredSecond + 1, _counters.Rewind.NewestSecond + 1);
        while (low < high)
        {
            long middle = low + ((high - low) / 2);
            if (rows.TimeMarkFrom(middle) is { } mark && mark.Index <= index)
                low = mark.Second + 1;
            else
                high = middle;
        }

        return low;
    }

    private static string Format(long second)
        => DateTimeOffset.FromUnixTimeSeconds(Math.Clamp(second, 0, DateTimeOffset.MaxValue.ToUnixTimeSeconds()))
            .ToString("s", CultureInfo.InvariantCulture) + "Z";

    // The first change that the point does not show. Its index is 0 if the mark has expired.
    private TimeMark? ChangeAfter(RewindPoint point) => point.HasSecond && point.Second > _counters.Rewind.ExpiredSecond
        ? rows.TimeMarkFrom(point.Second)
        : new TimeMark { Index = point.BeforeChange };

    private BucketSnapshot At(BucketRow bucket, ulong index)
        => new(bucket, index, rows.TimeMarkFrom(FirstSecondAfter(index))?.Stamp ?? _counters.Stamp);

    private string? WhyOutside(RewindRow state, ulong nextChange)
    {
        if (nextChange > newestIndex)
            return "There is no change with that number. 's3d admin rewind log' shows the numbers.";
        if (nextChange <= state.EarliestIndex)
        {
            return $"The history of the bucket {state.Name} does not go back that far. "
                + $"The earliest time is {Format(FirstSecondAfter(state.EarliestIndex))}.";
        }

        if (state.DeletedIndex != 0 && nextChange > state.DeletedIndex)
        {
            return $"The bucket {state.Name} was already deleted at that time. "
                + $"Choose a time before {Format(FirstSecondAfter(state.DeletedIndex))}.";
        }

        if (nextChange <= state.GapFrom || nextChange > state.GapUntil)
            return null;
        return $"The bucket {state.Name} has no history for the time of its migration. " + (state.IsMigrating
            ? "Its window opens when the migration ends."
            : $"The earliest time after it is {Format(FirstSecondAfter(state.GapUntil))}.");
    }
}
