using Predastore.Actors.Client;
using Predastore.Actors.Raft.Mirror;
using Predastore.Host.Config;
using Predastore.Shards;

namespace Predastore.Host.Status;

/// <summary>The further failures that leave the metadata a quorum, from the voters and copies that work now. Pure.</summary>
internal sealed class MetadataTolerance(ClusterMap map, StatusInputs inputs)
{
    private readonly int _voters = inputs.Members.Voters.Length;

    // Nothing is known about the mirrors of a voter whose report is missing.
    private readonly NodeReport[] _working = [.. inputs.Members.Voters
        .Where(voter => inputs.Votes(voter) && !inputs.IsBehind(voter))
        .Select(voter => inputs.Reports.GetValueOrDefault(voter.Node) ?? new NodeReport { Node = voter.Node, Replica = new() })];

    // Voters that are behind may still keep the quorum, but they spare nothing.
    private int Least => inputs.Members.Voters.Count(inputs.Votes) > _voters / 2 ? 0 : -1;

    /// <summary>-1 without a quorum.</summary>
    public int Disks => Math.Max(Least, MirrorPlan.DisksSpared(
        [.. _working.Select(voter => Math.Max(1, (int)voter.Replica.Copies)), .. new int[_voters - _working.Length]]));

    /// <summary>-1 without a quorum. The hosts with the most voters fail first.</summary>
    public int Hosts
    {
        get
        {
            int[] hosts = [.. _working.CountBy(HostOf).Select(host => host.Value).OrderDescending()];
            return Math.Max(Least, Enumerable.Range(0, hosts.Length).Count(lost => hosts.Skip(lost).Sum() > _voters / 2) - 1);
        }
    }

    /// <summary>Says where and why the metadata tolerates less than objects that survive these failures.</summary>
    public IEnumerable<string> Limits(int disks, int hosts)
    {
        string voters = _working.Length < _voters
            ? $"only {_working.Length} of its {_voters} voters work"
            : $"it has {Plural.Count(_voters, "voter")}";
        int used = _working.DistinctBy(HostOf).Count();
        if (Hosts >= 0 && Hosts < hosts)
            yield return Limit(Hosts, "host", used < _working.Length ? $"{voters} on {Plural.Count(used, "host")}" : voters);
        if (Disks >= 0 && Disks < disks)
            yield return Limit(Disks, "drive", _working.Length < _voters ? voters : WhyFewCopies(disks));
    }

    private static string Limit(int spared, string unit, string why) => spared == 0
        ? $"the metadata does not tolerate the loss of a {unit}, because {why}"
        : $"the metadata tolerates the loss of only {Plural.Count(spared, unit)}, because {why}";

    private string HostOf(NodeReport voter) => map.Nodes.Contains(voter.Node) ? map.HostOf(voter.Node) : $"{voter.Node}";

    private string WhyFewCopies(int wanted)
    {
        if (_voters > 1 && inputs.Rows?.Cluster.FeatureLevel < Actors.Metadata.Feature.MirroredVoters)
            return "its voters get mirrors only after 's3d admin upgrade finish'";
        int[] possible =
            [.. _working.Select(voter => (int)Math.Max(1, Math.Max(voter.Replica.CopiesPossible, voter.Replica.CopiesWanted)))];
        if (MirrorPlan.DisksSpared(possible) >= wanted)
            return "its mirrors are not complete yet";
        uint[] nodes = [.. _working.Where((_, at) => possible[at] == possible.Min()).Select(voter => voter.Node)];
        return $"{Plural.Word(nodes.Length, "node")} {string.Join(", ", nodes)} can keep it on only "
            + Plural.Count(possible.Min(), "drive");
    }
}
