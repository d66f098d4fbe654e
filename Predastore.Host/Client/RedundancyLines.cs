using System.Globalization;
using Predastore.Actors.Maintenance;
using Predastore.Http.Admin;

namespace Predastore.Host.Client;

/// <summary>What objects survive, and the work that is left, as lines for people.</summary>
internal static class RedundancyLines
{
    public static IEnumerable<string> Of(ClusterStatus status)
    {
        foreach (RedundancyLevel level in status.Redundancy?.Levels ?? [])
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
                : $"{work.Kind}: {left} left, none done in the last minute";
        }
    }

    public static string Count(long count, string noun)
        => string.Create(CultureInfo.InvariantCulture, $"{count:N0} {noun}{(count == 1 ? "" : "s")}");
}
