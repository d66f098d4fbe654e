using System.Collections.Concurrent;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Http.Admin;

namespace Predastore.Host.Status;

/// <summary>Asks the metadata group and all nodes for what <c>GET /_/status</c> answers.</summary>
internal sealed class NodeStatusSource(CurrentFile current, ClusterNode node)
{
    public async Task<ClusterStatus> GetAsync(CancellationToken cancel)
    {
        ClusterFile file = current.Now;
        Task<QueryResult?> rows = RowsAsync(cancel);
        NodeReport?[] answers = await Task.WhenAll(file.Nodes.Select(number => node.Reports.OfAsync(number, cancel)));
        Dictionary<uint, NodeReport> reports = answers.OfType<NodeReport>().ToDictionary(report => report.Node);
        var inputs = new StatusInputs
        {
            Node = node.Node,
            Rows = await rows,
            LastSeen = node.Reports.LastSeen,
            Reports = reports,
            Topology = node.Topology.View,
            ClocksAheadMs = node.ClocksAhead.ToDictionary(clock => clock.Key, clock => (long)clock.Value.TotalMilliseconds),
            Files = await FilesAsync(file, reports, cancel),
            Now = TimeProvider.System.GetUtcNow(),
        };
        return ClusterStatusOf.Make(file, inputs, node.Transports);
    }

    private async Task<QueryResult?> RowsAsync(CancellationToken cancel)
    {
        try
        {
            return await node.Reports.ClusterRowsAsync(cancel);
        }
        catch (StoreException)
        {
            return null;
        }
    }

    // Most of the time all files are the same: their digests say so.
    private async Task<IReadOnlyDictionary<uint, IReadOnlyDictionary<string, string>>> FilesAsync(
        ClusterFile file, Dictionary<uint, NodeReport> reports, CancellationToken cancel)
    {
        byte[] digest = file.SharedDigest();
        IReadOnlyDictionary<string, string> own = file.SharedKeys();
        var files = new ConcurrentDictionary<uint, IReadOnlyDictionary<string, string>>();
        await Task.WhenAll(reports.Values.Where(report => report.FileDigest.Length > 0).Select(async report =>
        {
            IReadOnlyDictionary<string, string>? keys = report.FileDigest.Span.SequenceEqual(digest) ? own : await node.Reports.FileOfAsync(report.Node, cancel);
            if (keys is not null)
                files[report.Node] = keys;
        }));
        return files;
    }
}
