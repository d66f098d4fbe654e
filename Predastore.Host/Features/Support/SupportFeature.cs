using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Host.Features.Alerts;
using Predastore.Host.Features.Figures;
using Predastore.Host.Plans;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Figures;
using Predastore.Http.Admin.Problems;
using Predastore.Http.Admin.Support;
using Predastore.Http.Requests;

namespace Predastore.Host.Features.Support;

/// <summary>
/// Collects the files of <c>s3d support</c>. Each node redacts its own. A bug report is written when something is broken, so
/// every file has its own time limit, and one that fails is only named as missing.
/// </summary>
internal sealed class SupportFeature : NodeFeature
{
    private static readonly TimeSpan FileTimeout = TimeSpan.FromSeconds(10), NodeTimeout = TimeSpan.FromSeconds(25);

    private readonly NodeContext _context;
    private readonly HistoryFeature _history;
    private readonly ProblemAdmin _problems;

    public SupportFeature(NodeContext context, HistoryFeature history, ProblemAdmin problems)
    {
        (_context, _history, _problems) = (context, history, problems);
        context.Node.Diagnostics.Serve(Diagnostic.Support, async (_, cancel) => (await OwnAsync(cancel)).ToByteArray());
    }

    public override IEnumerable<AdminAction> Actions(Gate gate)
        => [SupportActions.Cluster.By(ClusterAsync), SupportActions.Node.By(NodeAsync)];

    private static async Task<SupportFiles> CollectAsync(Dictionary<string, Func<Task<string>>> sources, CancellationToken cancel)
    {
        var all = new SupportFiles();
        foreach ((string name, Task<string> text) in sources.ToDictionary(
            source => source.Key, source => Task.Run(source.Value, cancel).WaitAsync(FileTimeout, cancel)))
        {
            try
            {
                all.Files[name] = await text;
            }
            catch (Exception error) when (!cancel.IsCancellationRequested)
            {
                all.Missing.Add($"{name}: {error.GetType().Name} {Redaction.OfText(error.Message)}");
            }
        }

        return all;
    }

    // They are most of a status, and the status of the cluster has them.
    private static ClusterStatus WithoutJobs(ClusterStatus status)
        => status with { Nodes = [.. status.Nodes.Select(node => node with { Jobs = null })] };

    private async Task<SupportPart> ClusterAsync(CancellationToken cancel)
    {
        Task<ClusterStatus> status = _context.Status.GetAsync(cancel);
        Task<KnownNames> names = NamesAsync(status, cancel);
        DateTimeOffset now = TimeProvider.System.GetUtcNow();
        return PartOf(await CollectAsync(
            new()
            {
                ["status.json"] = async () => RedactedJson.Of(await status, ClusterStatusJson.Default.ClusterStatus, await names),
                ["problems.json"] = async () => RedactedJson.Of(
                    await _problems.HistoryAsync(new(All: true), cancel), ProblemJson.Default.ProblemHistory, await names),
                ["history-day.json"] = () => HistoryAsync(new(now.AddDays(-1))),
                ["history-month.json"] = () => HistoryAsync(new(now - Forecast.Basis, Points: Forecast.Basis.Days * 24)),
            },
            cancel));

        async Task<string> HistoryAsync(HistoryRange range)
            => RedactedJson.Of(await _history.ReportAsync(range, cancel), HistoryJson.Default.HistoryReport, await names);
    }

    private async Task<SupportPart> NodeAsync(SupportNode asked, CancellationToken cancel)
    {
        ClusterNode node = _context.Node;
        if (!_context.Cluster.Now.Nodes.Contains(asked.Node))
            throw new AdminException(AdminFault.NotFound, $"The cluster has no node {asked.Node}.");
        if (asked.Node == node.Node)
            return PartOf(await OwnAsync(cancel));

        // Bugs are reported in the middle of an upgrade too, so it is enough that this one node knows the question.
        uint? level = node.Store.FeatureLevel >= Feature.Diagnostics ? Feature.Diagnostics
            : (await node.Reports.OfAsync(asked.Node, cancel))?.LevelMax;
        if (level < Feature.Diagnostics)
            return PartOf(new() { Missing = { "all files: the node runs an older version" } });
        SupportFiles? files = level is null ? null : await node.Diagnostics.AskAsync(
            asked.Node, Diagnostic.Support, [], SupportFiles.Parser.ParseFrom, NodeTimeout, cancel);
        return PartOf(files ?? throw new AdminException(AdminFault.Unavailable, $"Node {asked.Node} does not respond."));
    }

    private async Task<SupportFiles> OwnAsync(CancellationToken cancel)
    {
        NodePlan plan = _context.Plan;
        Task<ClusterStatus> status = _context.Status.GetAsync(cancel);
        KnownNames names = await NamesAsync(status, cancel);
        return await CollectAsync(
            new()
            {
                ["log.txt"] = () => Task.FromResult(RecentLog.OfNode(plan.Node).ToText(names)),
                ["host.txt"] = () => Task.FromResult(HostFacts.Read()),
                ["directories.txt"] = () => Task.FromResult(HostFacts.OfDirectories(
                    plan.Disks.Select(disk => disk.Folder).Prepend(plan.Db ?? plan.Self.Folder))),
                ["settings.txt"] = () => Task.FromResult(RedactedSettings.Of(plan.Settings)),
                ["metrics.txt"] = () => Task.FromResult(new RedactedMetrics(names).Read(_context.Meters)),
                ["requests.json"] = () => Task.FromResult($"{_history.Counts.Totals()}\n"),

                // Nodes that are cut off from each other see different clusters.
                ["status.json"] = async () => RedactedJson.Of(
                    WithoutJobs(await status), ClusterStatusJson.Default.ClusterStatus, names),
            },
            cancel);
    }

    private async Task<KnownNames> NamesAsync(Task<ClusterStatus> status, CancellationToken cancel)
    {
        await ((Task)status).WaitAsync(FileTimeout / 2, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return status.IsCompletedSuccessfully ? KnownNames.Of(await status, _context.Plan) : new([]);
    }

    private SupportPart PartOf(SupportFiles all) => new(
        [.. all.Files.OrderBy(file => file.Key, StringComparer.Ordinal).Select(file => new SupportFile(file.Key, file.Value))],
        all.Missing, _context.Cluster.Now.Nodes);
}
