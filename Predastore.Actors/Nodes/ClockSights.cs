namespace Predastore.Actors.Nodes;

/// <summary>What is to be said of a clock.</summary>
/// <param name="Node">Whose clock it is; null for this node's own.</param>
/// <param name="Ahead">By how much it is ahead of the others (of this node's, where it is another's); negative if it is behind.</param>
/// <param name="Agrees">True if it was wrong before and no longer is.</param>
internal readonly record struct ClockNews(uint? Node, TimeSpan Ahead, bool Agrees);

/// <summary>
/// Compares the clocks of the other nodes with this node's, and says what is new: a difference is told once, and again when it has changed.
/// Where most others agree with each other and not with this node, it is this node's clock that is wrong. Pure and not thread-safe.
/// </summary>
internal sealed class ClockSights
{
    /// <summary>Smaller differences harm nothing: requests may be signed 15 minutes away, and clocks that are kept right differ by milliseconds.</summary>
    public static readonly TimeSpan Notable = TimeSpan.FromSeconds(10);

    /// <summary>A node refuses requests that are signed further away from its own time.</summary>
    public static readonly TimeSpan Refusing = TimeSpan.FromMinutes(15);

    // By node; 0 is this node.
    private readonly Dictionary<uint, TimeSpan> _told = [];

    /// <summary>Takes a look at all clocks that could be read.</summary>
    /// <param name="ahead">By how much the clock of each other node is ahead of this node's.</param>
    public IReadOnlyList<ClockNews> Look(IReadOnlyDictionary<uint, TimeSpan> ahead)
    {
        var news = new List<ClockNews>();
        TimeSpan own = OwnBehind(ahead);
        Tell(0, -own, news);
        foreach ((uint node, TimeSpan difference) in ahead.OrderBy(pair => pair.Key))
            Tell(node, difference - own, news);
        return news;
    }

    /// <summary>True if this node's clock is so far from that of the majority that it refuses all clients.</summary>
    /// <param name="ahead">By how much the clock of each other node is ahead of this node's.</param>
    /// <param name="refused">The last answer. While too few nodes answer, only one that agrees takes it back.</param>
    public static bool RefusesClients(IReadOnlyDictionary<uint, TimeSpan> ahead, bool refused = false) => ahead.Count < 2
        ? refused && ahead.Values.All(difference => difference.Duration() > Refusing)
        : OwnBehind(ahead).Duration() > Refusing;

    // Others that agree with each other, this node not counted, must be most of the cluster: of two clocks nobody knows which one is wrong.
    private static TimeSpan OwnBehind(IReadOnlyDictionary<uint, TimeSpan> ahead)
    {
        TimeSpan[] sorted = [.. ahead.Values.Order()];
        if (sorted.Length < 2)
            return TimeSpan.Zero;
        TimeSpan median = sorted[sorted.Length / 2];
        int agree = sorted.Count(difference => (difference - median).Duration() < Notable);
        return median.Duration() >= Notable && 2 * agree > sorted.Length + 1 ? median : TimeSpan.Zero;
    }

    private void Tell(uint node, TimeSpan ahead, List<ClockNews> news)
    {
        bool wrong = ahead.Duration() >= Notable, told = _told.TryGetValue(node, out TimeSpan before);
        if (wrong && (!told || (ahead - before).Duration() >= Notable))
        {
            _told[node] = ahead;
            news.Add(new ClockNews(node == 0 ? null : node, ahead, Agrees: false));
        }
        else if (!wrong && _told.Remove(node))
        {
            news.Add(new ClockNews(node == 0 ? null : node, ahead, Agrees: true));
        }
    }
}
