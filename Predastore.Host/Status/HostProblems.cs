using Predastore.Actors.Client;
using Predastore.Actors.Problems;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Problems;
using static Predastore.Actors.Problems.ProblemKinds;

namespace Predastore.Host.Status;

/// <summary>The problems that the nodes report about themselves, and those that the others see. Pure.</summary>
internal static class HostProblems
{
    /// <summary>Clocks that differ by more than this are wrong; from 15 minutes on a gateway refuses its clients.</summary>
    private static readonly TimeSpan ClockDifferenceMax = TimeSpan.FromSeconds(10);

    public static IEnumerable<Problem> Of(ClusterStatus status, ClusterMap map, StatusInputs inputs) =>
    [
        .. map.Nodes.Except(inputs.Reports.Keys).Except(inputs.Responding)
            .Select(silent => AvailabilityProblems.NoResponse(status, silent)),
        .. inputs.Reports.Values.OrderBy(report => report.Node)
            .SelectMany(report => Reported(status, report).Concat(Certificate(status, report, inputs.Now))),
        .. Clocks(status, inputs), .. Slow(status, inputs.Reports),
    ];

    // The warnings repeat the messages for older nodes, which send nothing else.
    private static IEnumerable<Problem> Reported(ClusterStatus status, NodeReport report)
    {
        string host = status.NameOfNode(report.Node);
        IEnumerable<ProblemReport> older = report.Warnings.Except(report.Problems.Select(one => one.Message))
            .Select(text => new ProblemReport { Code = Other.Code, Severity = Other.Severity, Message = text, IsOfNode = true });
        return from one in report.Problems.Concat(older)
               let kind = ProblemKinds.Of(one.Code)
               let subject = !one.IsOfNode ? one.Subject : one.Subject.Length == 0 ? host : $"{host}:{one.Subject}"
               let command = one.Command.Length > 0 ? one.Command : kind.Command
               select new Problem(one.Code, one.Severity, subject, $"Node {report.Node}: {one.Message.TrimEnd('.')}.", command)
               {
                   Advice = kind.Advice,
                   Node = one.IsOfNode ? report.Node : null,
               };
    }

    private static IEnumerable<Problem> Certificate(ClusterStatus status, NodeReport report, DateTimeOffset now)
    {
        var ends = DateTimeOffset.FromUnixTimeMilliseconds(report.CertificateEndsMs);
        if (report.CertificateEndsMs <= 0 || ends - now >= NodeCertificate.EndsSoon)
            yield break;
        string day = NodeCertificate.Day(ends.UtcDateTime);
        yield return CertificateExpiring.OfHost(status, report.Node, $"The certificate of node {report.Node} " + (ends < now
            ? $"expired on {day}, so other nodes and clients reject it: renew the certificate."
            : $"expires on {day}: renew it before then."));
    }

    private static IEnumerable<Problem> Clocks(ClusterStatus status, StatusInputs inputs)
    {
        // Against the median of all, because the clock of this node may be the wrong one. Of two, nobody knows which it is.
        Dictionary<uint, long> clocks = new(inputs.ClocksAheadMs) { [inputs.Node] = 0 };
        long right = clocks.Count < 3 ? 0 : clocks.Values.Order().ElementAt(clocks.Count / 2);
        foreach ((uint node, long ahead) in clocks.OrderBy(clock => clock.Key))
        {
            var difference = TimeSpan.FromMilliseconds(ahead - right);
            if (difference.Duration() > ClockDifferenceMax)
            {
                yield return ClockDiffers.OfHost(
                    status, node,
                    $"The clock of node {node} is {Length(difference.Duration())} "
                    + $"{(difference > TimeSpan.Zero ? "ahead of" : "behind")} the other nodes: synchronize it with NTP.");
            }
        }
    }

    private static IEnumerable<Problem> Slow(ClusterStatus status, IReadOnlyDictionary<uint, NodeReport> reports)
        => from slow in reports.Values.SelectMany(report => report.SlowNodes).Distinct().Order()
           let reporters = string.Join(", ", reports.Keys.Where(node => reports[node].SlowNodes.Contains(slow)).Order())
           select HostSlow.OfHost(
               status, slow,
               $"Node {slow} is slow (measured by node {reporters}), so requests avoid it where redundancy allows: "
               + "check its CPU, memory and network.");

    private static string Length(TimeSpan time) => time switch
    {
        { TotalHours: >= 1 } => $"{time.TotalHours:0.#} hours",
        { TotalMinutes: >= 2 } => $"{time.TotalMinutes:0} minutes",
        _ => $"{time.TotalSeconds:0} seconds",
    };
}
