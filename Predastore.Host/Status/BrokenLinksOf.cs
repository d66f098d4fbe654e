using Predastore.Host.Config;
using Predastore.Http.Admin;

namespace Predastore.Host.Status;

/// <summary>Names the links that fail between running nodes, so that nobody looks for the fault at the nodes. Pure.</summary>
internal static class BrokenLinksOf
{
    /// <summary>Null if there are none.</summary>
    public static IReadOnlyList<BrokenLinkStatus>? Make(ClusterMap map, StatusInputs inputs)
    {
        IEnumerable<(uint From, uint To, string Port)> reported = inputs.Reports.Values.SelectMany(report
            => report.BrokenDataLinks.Select(to => (report.Node, to, BrokenLinkStatus.Data))
                .Concat(report.BrokenPeerLinks.Select(to => (report.Node, to, BrokenLinkStatus.Peer))));
        IEnumerable<(uint From, uint To, string Port)> silent = inputs.Responding.Where(node => !inputs.Reports.ContainsKey(node))
            .Select(node => (inputs.Node, node, BrokenLinkStatus.Data));
        BrokenLinkStatus[] links =
        [
            .. from link in reported.Union(silent)
               where map.Nodes.Contains(link.To)
               orderby link.To, link.Port, link.From
               let address = link.Port == BrokenLinkStatus.Data ? map.DataOf(link.To) : map.ControlOf(link.To)
               select new BrokenLinkStatus(link.From, link.To, link.Port, address.ToString()),
        ];
        return links.Length > 0 ? links : null;
    }
}
