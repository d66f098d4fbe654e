using Predastore.Actors.Problems;
using Predastore.Host.Plans;
using Predastore.Http.Admin;

namespace Predastore.Host.Features.Support;

/// <summary>
/// The names that a support archive shows: those of hosts, disks and jobs. A text is shown only if the whole of it is one.
/// </summary>
internal sealed class KnownNames(IEnumerable<string?> names)
{
    private readonly HashSet<string?> _names = [.. names, ""];

    public static KnownNames Of(ClusterStatus status, NodePlan plan) => new(
    [
        .. status.Nodes.SelectMany(node => new[] { node.Name, node.Host }),
        .. status.Nodes.SelectMany(node => node.Jobs ?? []).Select(job => job.Name),
        .. status.Storages.SelectMany(disk => new[] { disk.Name, disk.Path, disk.Device, disk.Serial }),
        .. plan.Disks.Select(disk => disk.Folder), plan.Db, plan.Self.Folder,
        ProblemKinds.OfCluster, ProblemKinds.OfMetadata, ProblemKinds.OfObjects,
    ]);

    public bool Has(string text) => _names.Contains(text);

    public string Show(string text) => Has(text) ? text : Redaction.OfText(text);
}
