using System.Diagnostics;
using Predastore.Actors.Maintenance;
using Predastore.Host.Config;
using Predastore.Http.Admin.Census;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Harness;

/// <summary>Repeats the consistency check of a cluster until the background work has caught up.</summary>
public static class CensusWait
{
    private static readonly TimeSpan CensusPoll = TimeSpan.FromSeconds(1);

    /// <summary>What <c>s3d admin fsck</c> shows.</summary>
    /// <exception cref="StartupException">No node responds, or can count now.</exception>
    public static Task<CensusResult> CensusAsync(this ServerHosts cluster)
        => cluster.Admin.CallAsync(CensusActions.Count, new(), Administrator.Limit);

    /// <summary>Waits until every shard of every row is there and the disks have nothing else.</summary>
    /// <returns>How long that took.</returns>
    public static async Task<TimeSpan> WaitExactAsync(
        this ServerHosts cluster, TimeSpan limit, Func<CensusResult, bool>? more = null)
    {
        limit = WaitLimit.Of(limit);
        long started = Stopwatch.GetTimestamp();
        CensusResult? census = null;
        while (true)
        {
            try
            {
                census = await cluster.CensusAsync();
                if (census.Exact && (more is null || more(census)))
                    return Stopwatch.GetElapsedTime(started);
            }
            catch (StartupException) when (Stopwatch.GetElapsedTime(started) < limit)
            {
                // Between two leaders nobody counts.
            }
            if (Stopwatch.GetElapsedTime(started) > limit)
                throw new TimeoutException($"the census is not exact after {limit.TotalSeconds} s: {Describe(census)}");
            await Task.Delay(CensusPoll);
        }
    }

    private static string Describe(CensusResult? census) => census is null
        ? "nobody counted"
        : $"{census.Rows} rows, {census.Named} named, {census.Present} there, {census.Missing} missing, {census.Wrong} wrong, "
            + $"{census.Unreachable} unreachable, {census.Narrow} narrow, {census.HealBacklog} to heal, "
            + $"{census.GarbageBacklog} garbage; "
            + string.Join("; ", census.Disks.Select(disk => $"{disk.Storage}: {disk.Listed} listed, {disk.Duplicates} twice, "
                + $"{disk.Undecided} undecided, {disk.Garbage} garbage, {disk.Orphans} orphans"))
            + (census.Problems.Count > 0 ? "\n" + string.Join('\n', census.Problems.Take(10)) : "");
}
