using Predastore.Actors.Metadata;
using Predastore.Simulation.Tests.Store;

namespace Predastore.Simulation.Tests.Goals;

/// <summary>Begins a write through one process at short intervals, whether or not the earlier ones have ended.</summary>
internal sealed class SteadyWriter(SimWorld world, SimProcess gateway, bool hasShards)
{
    private const int IntervalMs = 400, StallMsMin = 2_000;

    private readonly byte[] _body = new byte[hasShards ? ClusterSettings.CopiesBytesMax + 1 : 100];
    private readonly SortedSet<long> _open = [];
    private long _stalledUntil, _longestGapMs, _acknowledgedAt = world.Clock.Now;

    public SimProcess Gateway => gateway;

    public bool HasShards => hasShards;

    /// <summary>The start of the last write that was acknowledged.</summary>
    public long ServedFrom { get; private set; }

    /// <summary>The end of the last write that failed or took 2 seconds, or now if such a write is still open.</summary>
    public long StalledUntil => _open.Count > 0 && Now - _open.Min >= StallMsMin ? Now : _stalledUntil;

    /// <summary>The longest time without an acknowledgement.</summary>
    public long LongestGapMs => Math.Max(_longestGapMs, Now - _acknowledgedAt);

    private long Now => world.Clock.Now;

    public void Start() => Repeat(world.ClockRandom.Next(IntervalMs));

    private void Repeat(int afterMs) => gateway.After(afterMs, () =>
    {
        _ = world.GuardAsync(WriteAsync(Now));
        Repeat(IntervalMs);
    });

    private async Task WriteAsync(long begunAt)
    {
        _open.Add(begunAt);
        try
        {
            await CalmStore.PutAsync(gateway, $"{gateway.Node}/{_body.Length}/{begunAt}", _body);
            (_stalledUntil, _longestGapMs, _acknowledgedAt, ServedFrom) = (StalledUntil, LongestGapMs, Now, begunAt);
        }
        catch (StoreException)
        {
            _stalledUntil = Now;
        }

        _open.Remove(begunAt);
    }
}
