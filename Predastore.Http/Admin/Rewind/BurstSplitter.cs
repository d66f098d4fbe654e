namespace Predastore.Http.Admin.Rewind;

/// <summary>
/// Splits the changes of one kind by one principal into bursts, newest first, in constant memory. A pause ends a burst. So does
/// a tenfold change of the rate, but only if the slower side lasts long enough to be routine work: the slow start or end of a
/// bulk deletion belongs to it. Invariant: every change is in exactly one burst. The properties are stored in the cursor.
/// </summary>
internal sealed class BurstSplitter
{
    public static readonly TimeSpan Pause = TimeSpan.FromMinutes(10);

    private const int SliceSeconds = 10, RateFactor = 10, BulkRateMin = 50;

    private static readonly TimeSpan Routine = TimeSpan.FromMinutes(15), Margin = TimeSpan.FromSeconds(30);

    public required string Principal { get; init; }

    public required string Kind { get; init; }

    /// <summary>The slower changes after <see cref="Body"/>.</summary>
    public Burst? Newer { get; set; }

    /// <summary>The fastest changes so far.</summary>
    public Burst? Body { get; set; }

    /// <summary>The slower changes before <see cref="Body"/>.</summary>
    public Burst? Older { get; set; }

    /// <summary>A full slice. It gets the rate of its busiest neighbour, because a burst fills its edge slices partly.</summary>
    public Burst? Held { get; set; }

    /// <summary>The slice that is being filled.</summary>
    public Burst? Slice { get; set; }

    public bool HasPausedSince(DateTimeOffset time) => Slice?.Started - time > Pause;

    /// <summary>Takes the next older change, and adds the bursts that it completes to a list.</summary>
    public void Add(Burst change, List<Burst> complete)
    {
        if (HasPausedSince(change.Ended))
            End(complete);
        else if (change.Ended.ToUnixTimeSeconds() / SliceSeconds < Slice?.Started.ToUnixTimeSeconds() / SliceSeconds)
            EndSlice(complete);
        Slice = Burst.Join(Slice, change);
    }

    /// <summary>Completes all bursts.</summary>
    public void End(List<Burst> complete)
    {
        EndSlice(complete);
        EndSlice(complete);
        if (Burst.Join(Body, Older) is { } body)
            Emit(body, IsRoutine(Newer), complete);
        (Body, Older) = (null, null);
    }

    private static bool IsRoutine(Burst? burst) => burst?.Ended - burst?.Started >= Routine;

    private static double RateOf(Burst burst) => (double)burst.RateSum / burst.Slices;

    private static bool IsMuchFaster(Burst one, Burst other) => RateOf(one) >= Math.Max(BulkRateMin, RateFactor * RateOf(other));

    private void EndSlice(List<Burst> complete)
    {
        bool areNeighbours = Held?.Started - Slice?.Ended <= Margin;
        if (Held is not null)
            Place(areNeighbours ? Held with { RateSum = Math.Max(Held.RateSum, Slice!.Changes) } : Held, complete);
        Held = Slice is null ? null : Slice with
        {
            Slices = 1,
            RateSum = Math.Max(Slice.Changes, areNeighbours ? Held!.Changes : 0),
            Peak = Slice.Changes,
            PeakChange = Slice.FirstChange,
        };
        Slice = null;
    }

    private void Place(Burst slice, List<Burst> complete)
    {
        if (Body is null || IsMuchFaster(slice, Body))
            (Newer, Body, Older) = (Burst.Join(Burst.Join(Newer, Body), Older), slice, null);
        else if (IsMuchFaster(Body, slice))
            Older = Burst.Join(Older, slice);
        else
            (Body, Older) = (Burst.Join(Burst.Join(Body, Older), slice), null);
        if (!IsRoutine(Older))
            return;

        // Routine work that ran before the burst continues after it, even if only a minute has passed since.
        bool isNewerRoutine = IsRoutine(Newer) || (Newer is not null && RateOf(Newer) <= 2 * RateOf(Older!));
        Emit(Body! with { Adjoins = true }, isNewerRoutine, complete);
        (Body, Older) = (Older! with { Adjoins = true }, null);
    }

    private void Emit(Burst body, bool isNewerRoutine, List<Burst> complete)
    {
        if (isNewerRoutine)
            complete.AddRange(Newer! with { Adjoins = true }, body with { Adjoins = true });
        else
            complete.Add(Burst.Join(Newer, body)!);
        Newer = null;
    }
}
