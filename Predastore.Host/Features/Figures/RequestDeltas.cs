using Predastore.Actors.Nodes;

namespace Predastore.Host.Features.Figures;

/// <summary>
/// Turns the totals of the nodes into the requests between two samples. A request is never counted twice, or in a later interval
/// than the next. What cannot be placed is left out, and the sample says so. Pure, and not thread-safe.
/// </summary>
/// <param name="self">The node that samples. Its uptime measures the spans.</param>
internal sealed class RequestDeltas(uint self)
{
    private Dictionary<uint, RequestTotals> _before = [];

    /// <param name="totals">Of each node of the cluster; null for one that did not respond.</param>
    public FigureSample Next(IReadOnlyDictionary<uint, RequestTotals?> totals)
    {
        var sample = new FigureSample { SpanMs = totals[self]!.UptimeMs - (_before.GetValueOrDefault(self)?.UptimeMs ?? 0) };
        foreach ((uint node, RequestTotals? now) in totals)
        {
            RequestTotals? before = _before.GetValueOrDefault(node);
            bool continues = now is not null && now.Run == before?.Run, isNew = !continues && now?.UptimeMs <= sample.SpanMs;
            if (continues)
                sample.Requests = FigureSums.Add(sample.Requests, FigureSums.Subtract(now!.Figures, before!.Figures));
            else if (isNew)
                sample.Requests = FigureSums.Add(sample.Requests, now!.Figures);

            // A node that has restarted has forgotten its last requests.
            if (!continues && (!isNew || before is not null))
                sample.NodesUncounted++;
        }

        _before = totals.Where(one => one.Value is not null).ToDictionary(one => one.Key, one => one.Value!);
        return sample;
    }
}
