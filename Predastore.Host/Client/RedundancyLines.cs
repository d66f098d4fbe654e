using System.Globalization;
using Predastore.Actors.Maintenance;
using Predastore.Http.Admin;

namespace Predastore.Host.Client;

/// <summary>What objects survive, and the work that is left, as lines for people.</summary>
internal static class RedundancyLines
{
    public static IEnumerable<string> Of(ClusterStatus status)
    {
        // Everybody knows that a store on one machine cannot lose that machine.
        if (status.Redundancy is { Hosts: 1, DisksSpared: >= 0 and int disks })
            yield return disks == 0 ? "objects cannot lose a disk" : $"every object can lose {Count(disks, "disk")}";
        IEnumerable<RedundancyLevel> levels = status.Redundancy?.Levels ?? [];
        foreach (RedundancyLevel level in levels.Where(level => status.Redundancy!.Hosts > 1 || level.Hosts < 0))
        {
            string objects = (status.Redundancy!.Exact ? "" : "about ") + Count(level.Objects, "object");
            yield return level.Hosts switch
            {
                < 0 => $"{objects} may not be readable now",
                0 => $"{objects} cannot lose a host",
                _ => $"{objects} can lose {Count(level.Hosts, "host")}",
            };
        }

        foreach (WorkStatus work in status.Maintenance.Work)
        {
            string left = Count(work.Left, work.Kind == WorkLeft.Rewriting ? "object" : "shard");
            yield return work.Ends is { } ends
                ? string.Create(
                    CultureInfo.InvariantCulture,
                    $"{work.Kind}: {left} left, {work.PerSecond:#,0.##} a second, ends about "
                    + $"{ends.UtcDateTime:yyyy-MM-dd HH:mm} UTC")
                : $"{work.Kind}: {left} left, its end is not known yet";
        }
    }

    public static string Count(long count, string noun)
        => string.Create(CultureInfo.InvariantCulture, $"{count:N0} {noun}{(count == 1 ? "" : "s")}");
}
