using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace Predastore.Actors.Topology;

/// <summary>
/// Which peers this node cannot use on their data port, although they respond on their peer port. A firewall or a path that drops
/// large packets causes that. A link is broken once its probes have failed for <see cref="BrokenAfter"/>, and stays so until
/// several in a row succeed promptly, so that no client has to find out again. One success proves little, because retransmissions
/// can carry a probe over a path that drops most packets. Thread-safe.
/// </summary>
public sealed class DataLinks(TimeProvider time)
{
    /// <summary>The size of a probe, in each direction. It fills a jumbo frame.</summary>
    public const int ProbeBytes = 10 << 10;

    /// <summary>Longer than a busy machine pauses a process, and short enough that writes resume within 10 seconds.</summary>
    public static readonly TimeSpan BrokenAfter = TimeSpan.FromSeconds(3);

    private const int ProbesToRepair = 4;

    private static readonly TimeSpan ReviewGapMax = TimeSpan.FromSeconds(2), PromptMax = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<uint, Link> _links = [];
    private readonly Lock _lock = new();
    private long? _reviewedAt;
    private volatile bool _isCutOff, _isOutdone;

    /// <summary>The peers with a broken link, including those that have stopped since.</summary>
    public ImmutableArray<uint> Broken { get; private set; } = [];

    /// <summary>True while broken links keep this node from uploading or downloading objects.</summary>
    public bool IsCutOff { get => _isCutOff; internal set => _isCutOff = value; }

    /// <summary>True while it <see cref="IsCutOff"/>, and another node is not. Clients should then go there.</summary>
    public bool IsOutdone { get => _isOutdone && _isCutOff; internal set => _isOutdone = value; }

    /// <summary>True if the data port of a peer has failed while its peer port worked.</summary>
    public bool IsBroken(uint node) => Broken.Contains(node);

    /// <summary>
    /// True if requests should avoid the data port of a peer: the link is broken, or it hung while the peer port was silent too,
    /// and no probe has succeeded since. A fault of the path can stop both ports, and let only the peer port return.
    /// </summary>
    public bool IsAvoided(uint node) => IsBroken(node) || (_links.TryGetValue(node, out Link? link) && link.IsUnproven);

    /// <summary>Asks for a probe, because a request to the peer has failed or is late.</summary>
    public void Doubt(uint node) => Of(node).IsDoubted = true;

    /// <summary>Notes a completed transfer. While large ones succeed, late probes only mean overload.</summary>
    public void NoteTransfer(uint node, long bytes)
    {
        if (bytes >= ProbeBytes)
            Volatile.Write(ref Of(node).ExcusedAt, time.GetTimestamp());
    }

    internal void BeginProbe(uint node)
    {
        lock (_lock)
        {
            Link link = Of(node);
            if (link.Probes++ == 0)
                link.ProbedAt = time.GetTimestamp();
            (link.IsDoubted, link.FailingSince) = (false, link.FailingSince ?? time.GetTimestamp());
        }
    }

    /// <param name="node">The peer.</param>
    /// <param name="works">Null if the probe says nothing about the link.</param>
    /// <param name="took">The duration of the probe.</param>
    internal void EndProbe(uint node, bool? works, TimeSpan took)
    {
        lock (_lock)
        {
            Link link = Of(node);
            link.Probes--;
            if (works != false)
                link.FailingSince = null;
            bool isPrompt = works != false && took < PromptMax;
            link.IsUnproven &= !isPrompt;
            if (works is not null)
                link.PromptProbes = isPrompt && IsBroken(node) ? link.PromptProbes + 1 : 0;
            if (link.PromptProbes == ProbesToRepair)
                (Broken, link.PromptProbes) = (Broken.Remove(node), 0);
        }
    }

    /// <summary>Marks the links that have failed for long enough. Call it at least once a second.</summary>
    /// <param name="responds">True for a peer that responds on its peer port.</param>
    /// <returns>The peers to probe now, and whether any link is still in question.</returns>
    internal (uint[] Due, bool IsWatching) Review(Func<uint, bool> responds)
    {
        lock (_lock)
        {
            // The probes of a process that was paused are late by its own fault.
            long now = time.GetTimestamp();
            bool wasPaused = _reviewedAt is { } last && time.GetElapsedTime(last, now) > ReviewGapMax;
            _reviewedAt = now;
            (List<uint> due, bool isWatching) = ([], false);
            foreach ((uint node, Link link) in _links)
            {
                bool isSilent = !responds(node);
                if (wasPaused || isSilent)
                    Volatile.Write(ref link.ExcusedAt, now);
                if (isSilent)
                {
                    // A peer that has merely stopped refuses the probe at once, and is used as soon as it is back.
                    link.IsUnproven |= !wasPaused && link.Probes > 0 && time.GetElapsedTime(link.ProbedAt, now) >= PromptMax;
                    if (link is { IsDoubted: true, Probes: 0 })
                        due.Add(node);
                    continue;
                }

                if (link.FailingSince is { } since && !IsBroken(node)
                    && time.GetElapsedTime(Math.Max(since, Volatile.Read(ref link.ExcusedAt)), now) >= BrokenAfter)
                    Broken = Broken.Add(node).Sort();
                bool isInQuestion = link.IsDoubted || link.FailingSince is not null || IsAvoided(node);
                isWatching |= isInQuestion;
                if (isInQuestion && link.Probes == 0)
                    due.Add(node);
            }

            return ([.. due.Order()], isWatching || due.Count > 0);
        }
    }

    private Link Of(uint node) => _links.GetOrAdd(node, static _ => new Link());

    private sealed class Link
    {
        public long ExcusedAt = long.MinValue;
        public volatile bool IsUnproven;

        public bool IsDoubted { get; set; }

        public int Probes { get; set; }

        /// <summary>Since when there have been <see cref="Probes"/>.</summary>
        public long ProbedAt { get; set; }

        /// <summary>The probes in a row that have succeeded promptly since the link broke.</summary>
        public int PromptProbes { get; set; }

        /// <summary>When the first probe began that has not succeeded.</summary>
        public long? FailingSince { get; set; }
    }
}
