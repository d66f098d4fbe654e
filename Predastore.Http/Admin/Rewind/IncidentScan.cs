using Predastore.Actors.Metadata;

namespace Predastore.Http.Admin.Rewind;

/// <summary>
/// Groups the log of a bucket into bursts, newest first. Each principal and kind of change is grouped by itself, so concurrent
/// clients neither split a burst nor become part of it.
/// </summary>
internal sealed class IncidentScan
{
    private readonly Dictionary<(string Principal, string Kind), BurstSplitter> _open = [];
    private readonly List<(BurstSplitter Of, Burst Burst)> _complete = [];
    private readonly List<Burst> _ended = [];

    public IncidentScan(IEnumerable<BurstSplitter> open)
    {
        foreach (BurstSplitter splitter in open)
            _open[(splitter.Principal, splitter.Kind)] = splitter;
    }

    /// <summary>A burst is reported, whole, if one of its changes matches.</summary>
    public Func<PastRow, bool> Wants { get; init; } = _ => true;

    /// <summary>If set, all other principals are ignored.</summary>
    public string? Principal { get; init; }

    /// <summary>The last changes of incidents that were undone. A repeat of the mistake is a new incident.</summary>
    public IReadOnlySet<ulong> Undone { get; init; } = new HashSet<ulong>();

    public IReadOnlyList<BurstSplitter> Open => [.. _open.Values];

    public IReadOnlyList<(BurstSplitter Of, Burst Burst)> Complete => _complete;

    public void Add(IReadOnlyList<PastRow> page)
    {
        foreach (PastRow row in page.Where(row => Principal is null || row.Principal == Principal))
        {
            (string Principal, string Kind) name = (row.Principal, IncidentViews.KindOf(row.Cause));
            if (!_open.TryGetValue(name, out BurstSplitter? splitter))
                _open[name] = splitter = new BurstSplitter { Principal = name.Principal, Kind = name.Kind };
            if (splitter.Slice?.FirstChange > row.Until && Undone.Contains(row.Until))
                splitter.End(_ended);
            splitter.Add(Burst.Of(row) with { IsWanted = Wants(row) }, _ended);
            Collect(splitter);
        }

        if (page.Count == 0)
            return;
        // The latest time, so that one node with a slow clock does not end the bursts of the others.
        var reached = DateTimeOffset.FromUnixTimeMilliseconds(page.Max(row => row.Time.WallMs));
        End(Open.Where(splitter => splitter.HasPausedSince(reached)));
    }

    public void End(IEnumerable<BurstSplitter> splitters)
    {
        foreach (BurstSplitter splitter in splitters)
        {
            _open.Remove((splitter.Principal, splitter.Kind));
            splitter.End(_ended);
            Collect(splitter);
        }
    }

    private void Collect(BurstSplitter splitter)
    {
        foreach (Burst burst in _ended)
        {
            if (burst.IsWanted)
                _complete.Add((splitter, burst));
        }

        _ended.Clear();
    }
}
