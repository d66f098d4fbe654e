using Predastore.Actors.Nodes;

namespace Predastore.Host.Features.Figures;

/// <summary>Puts samples together. Pure.</summary>
internal static class FigureSums
{
    /// <summary>One sample for the time of two. It has the later sizes, and the worse backlogs and outages.</summary>
    public static FigureSample Join(FigureSample earlier, FigureSample later)
    {
        var both = new FigureSample
        {
            StartMs = earlier.StartMs,
            SpanMs = earlier.SpanMs + later.SpanMs,
            Requests = Add(earlier.Requests, later.Requests),
            NodesUncounted = Math.Max(earlier.NodesUncounted, later.NodesUncounted),
            Store = Join(earlier.Store, later.Store),
            LackedQuorum = earlier.LackedQuorum || later.LackedQuorum,
        };
        if (earlier.HasNodesOffline || later.HasNodesOffline)
        {
            both.NodesOffline = Math.Max(earlier.NodesOffline, later.NodesOffline);
            both.DisksOffline = Math.Max(earlier.DisksOffline, later.DisksOffline);
        }

        return both;
    }

    /// <summary>
    /// One history, sorted by time, from those of several nodes. Each node counts the requests of all, so an interval takes them
    /// from the node that missed the fewest, and never adds them up.
    /// </summary>
    public static List<FigureSample> Merge(IEnumerable<IEnumerable<FigureSample>> nodes)
    {
        // A node has an interval twice if its clock was set back.
        return [.. nodes.SelectMany(samples => samples.GroupBy(one => one.StartMs, (_, same) => same.Aggregate(Join)))
            .GroupBy(one => one.StartMs, (_, same) => Best(same)).OrderBy(one => one.StartMs)];

        static FigureSample Best(IEnumerable<FigureSample> same)
        {
            FigureSample[] ranked = [.. same.OrderBy(one => one.NodesUncounted).ThenByDescending(one => one.SpanMs)];
            if (ranked[0].Store is not null || Array.Find(ranked, one => one.Store is not null) is not { } informed)
                return ranked[0];
            FigureSample best = informed.Clone();
            (best.SpanMs, best.Requests, best.NodesUncounted) = (ranked[0].SpanMs, ranked[0].Requests, ranked[0].NodesUncounted);
            return best;
        }
    }

    public static RequestFigures Add(RequestFigures? first, RequestFigures? second) => Zip(first, second, (a, b) => a + b);

    public static RequestFigures Subtract(RequestFigures? now, RequestFigures? before)
        => Zip(now, before, (a, b) => a - Math.Min(a, b));

    private static RequestFigures Zip(RequestFigures? first, RequestFigures? second, Func<ulong, ulong, ulong> of)
    {
        (RequestFigures a, RequestFigures b) = (first ?? new(), second ?? new());
        return new()
        {
            Requests = of(a.Requests, b.Requests),
            Refused = of(a.Refused, b.Refused),
            Failed = of(a.Failed, b.Failed),
            ReceivedBytes = of(a.ReceivedBytes, b.ReceivedBytes),
            SentBytes = of(a.SentBytes, b.SentBytes),
            Latencies =
            {
                Enumerable.Range(0, Math.Max(a.Latencies.Count, b.Latencies.Count))
                    .Select(at => of(a.Latencies.ElementAtOrDefault(at), b.Latencies.ElementAtOrDefault(at))),
            },
        };
    }

    private static StoreFigures? Join(StoreFigures? earlier, StoreFigures? later)
    {
        if (earlier is null || later is null)
            return later ?? earlier;
        StoreFigures both = later.Clone();
        both.HealBacklog = Math.Max(earlier.HealBacklog, later.HealBacklog);
        if (earlier.HasReplicationLagSeconds)
        {
            both.ReplicationLagSeconds = Math.Max(earlier.ReplicationLagSeconds, later.ReplicationLagSeconds);
            both.ReplicationBacklog = Math.Max(earlier.ReplicationBacklog, later.ReplicationBacklog);
        }

        return both;
    }
}
