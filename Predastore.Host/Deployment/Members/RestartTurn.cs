using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Joining;

namespace Predastore.Host.Deployment.Members;

/// <summary>
/// Nodes restart in the order of their numbers, and only while all others serve and no disk is healing. A dead host must not
/// block the restart that replaces it, so nobody waits for a silent host that is leaving, and a node that is to get a replica
/// waits only a minute for any silent host.
/// </summary>
internal sealed class RestartTurn(uint node, TimeProvider time)
{
    private static readonly TimeSpan SilenceMax = TimeSpan.FromMinutes(1);

    private Dictionary<uint, long> _silentSince = [];

    /// <param name="definition">The members.</param>
    /// <param name="reports">Of the other members that have just responded.</param>
    /// <param name="healing">The nodes with a disk that is healing.</param>
    /// <param name="getsReplica">True if the restart opens a new replica.</param>
    public bool HasCome(
        ClusterDefinition definition, IReadOnlyList<MemberReport> reports, IEnumerable<uint> healing, bool getsReplica)
    {
        _silentSince = definition.Members.Select(one => one.Node).Except([node, .. reports.Select(report => report.Node)])
            .ToDictionary(silent => silent, silent => _silentSince.GetValueOrDefault(silent, time.GetTimestamp()));
        long[] awaited =
            [.. _silentSince.Where(silent => !definition.Find(silent.Key)!.IsLeaving).Select(silent => silent.Value)];

        // A node that restarts for another reason still waits for those hosts, so it cannot go first.
        return awaited.All(since => getsReplica && time.GetElapsedTime(since) >= SilenceMax)
            && healing.All(_silentSince.ContainsKey)
            && reports.Where(report => definition.Find(report.Node) is not null)
                .All(report => report.IsReady && !(report.WantsRestart && report.Node < node && awaited.Length == 0));
    }
}
