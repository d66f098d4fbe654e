using System.Security.Cryptography;
using System.Text;
using Predastore.Actors.Alerts;
using Predastore.Actors.Metadata;
using Predastore.Actors.Problems;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Http.Admin;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Features.Alerts;

/// <summary>
/// The alert of a server that exits with an error, and has no other node to report that. It needs only the problem log, which has
/// the targets. Invariant: a service manager that restarts the server causes no further messages, because the problem is recorded
/// like any other. The next node that runs reports its end.
/// </summary>
/// <param name="path">The problem log. No node may be using it.</param>
/// <param name="masters">They decrypt the secrets of the targets.</param>
/// <param name="time">The clock.</param>
internal sealed class LastAlert(string path, MasterKeys masters, TimeProvider time)
{
    // Stands in for the log while that cannot be written, as on a full disk.
    private string Stamp => Path.Combine(
        Path.GetTempPath(), $"s3d-alert-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(path)), 0, 8)}");

    /// <summary>Returns a line for each target that has failed.</summary>
    public async Task<IEnumerable<string>> SendAsync(string reason, CancellationToken cancel)
    {
        if (ProblemLogFormat.Read(ProblemLogFile.Read(path)) is not { Targets: { Targets.Count: > 0 } targets } log)
            return [];
        DateTimeOffset now = time.GetUtcNow();
        long nowMs = now.ToUnixTimeMilliseconds();
        Problem problem = ProblemKinds.ServerStopped.Of(ProblemKinds.OfCluster, $"The server has exited: {reason.TrimEnd('.')}.");
        if (log.FindOpen(problem.Code, problem.Subject) is null)
            log = log.With([.. log.Episodes, Episode.Of((ulong)Random.Shared.NextInt64(), problem, nowMs)]);
        log = log.Change(one => one.IsOpen && one.Code == problem.Code, one => one.IsDue = true);
        if (!TrySave(log) && (now - File.GetLastWriteTimeUtc(Stamp)).Duration() < TimeSpan.FromDays(1))
            return [];

        var heading = new AlertMessage("", ClusterMap.DefaultName, null, Environment.MachineName, ClusterHealth.Down, "", []);
        Result[] results = await Task.WhenAll(
            from target in targets.Targets
            let items = AlertPlan.For(target, log, new Observation([problem], [], HasMetadata: false), nowMs)
            where target.Kind != AlertKind.AlertHeartbeat && items.Count > 0
            select DeliverAsync(target, items));
        foreach ((AlertTargetRow target, IReadOnlyList<AlertItem> items, _) in results.Where(one => one.Delivery.IsAccepted))
            log = AlertPlan.Sent(log, target, items, nowMs);
        if (results.Any(one => one.Delivery.IsAccepted) && !TrySave(log))
            PrivateFile.Replace(Stamp, []);
        return from one in results
               where one.Delivery.Error is not null
               select $"the alert target {one.Target.Connection.Name} was not told: {one.Delivery.Error}";

        async Task<Result> DeliverAsync(AlertTargetRow target, IReadOnlyList<AlertItem> items)
            => new(target, items, await new AlertChannel(masters, time).SendAsync(
                target, targets.EventTargets.FirstOrDefault(one => one.Name == target.EventTarget),
                heading.With(target.Connection.Name, items, [problem]), cancel));
    }

    private bool TrySave(ProblemLog log)
    {
        try
        {
            PrivateFile.Replace(path, ProblemLogFormat.Write(log));
            return true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private sealed record Result(AlertTargetRow Target, IReadOnlyList<AlertItem> Items, AlertDelivery Delivery);
}
