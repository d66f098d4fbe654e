using Google.Protobuf;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Nodes;
using Predastore.Actors.Tracing;
using Predastore.Host.Plans;
using Predastore.Host.Status;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Census;
using Predastore.Http.Admin.Traces;
using Predastore.Http.Admin.Traffic;
using Predastore.Http.Console;

namespace Predastore.Host.Features.Monitoring;

/// <summary>Asks all nodes what they hold and what they serve.</summary>
internal sealed class ReportAdmin(CurrentCluster current, ClusterNode node, LiveTraffic traffic)
{
    public IEnumerable<AdminAction> Actions() =>
    [
        CensusActions.Count.By(CountAsync),
        TraceActions.Watch.By(WatchAsync),
        TrafficActions.Show.By(TrafficAsync),
    ];

    private Task<CensusResult> CountAsync(CensusStep step, CancellationToken cancel)
        => step.From is null or < KeySchema.Partitions
        ? node.Maintenance.CensusAsync(step.From, cancel)
        : throw new AdminException(AdminFault.Invalid, $"There is no partition {step.From}: they are numbered from 0 to 63.");

    private async Task WatchAsync(TraceFilter filter, Stream output, CancellationToken cancel)
    {
        var question = new WatchQuestion
        {
            Id = filter.Id.ToString(),
            SlowerMs = filter.SlowerMs,
            Errors = filter.Errors,
            Ends = filter.Ends,
        };
        if (filter.Match is { } match)
        {
            if (node.Store.FeatureLevel < Feature.TracedCallers)
                throw new AdminException(AdminFault.Refused, "These filters need 's3d admin upgrade finish'. Use --errors.");
            if (match.Operation is { } operation)
                RequireOperation(operation);
            question.Filter = new RequestFilter
            {
                Denied = match.Denied,
                Bucket = match.Bucket ?? "",
                Prefix = match.Prefix ?? "",
                User = match.User ?? "",
                AccessKey = match.AccessKey ?? "",
                Operation = match.Operation ?? "",
            };
        }

        WatchAnswer answer = await node.Traces.WatchAsync(question, cancel);
        var names = ClusterNames.Of(current, node);
        answer.NodeNames.Add(names.Nodes.ToDictionary(one => one.Number, one => one.Name));
        answer.DiskNames.Add(answer.Requests.SelectMany(request => request.Spans).Select(span => span.Storage)
            .Where(disk => disk != 0).Distinct().ToDictionary(disk => disk, disk => names.OfDisk(disk)));
        await output.WriteAsync(answer.ToByteArray(), cancel);
    }

    private static void RequireOperation(string name)
    {
        IReadOnlyList<string> known = TraceActions.Operations;
        if (known.Contains(name, StringComparer.OrdinalIgnoreCase))
            return;
        throw new AdminException(
            AdminFault.Invalid,
            $"There is no such operation. Specify one such as {Spelling.Closest(name, known) ?? "PutObject"}.");
    }

    private Task<NodeTraffic[]> TrafficAsync(CancellationToken cancel)
    {
        var names = ClusterNames.Of(current, node);
        return Task.WhenAll(current.Now.Nodes.Select(async number => new NodeTraffic(
            number, number == node.Node ? traffic.Report() : await node.Reports.TrafficOfAsync(number, cancel),
            names.OfNode(number))));
    }
}
