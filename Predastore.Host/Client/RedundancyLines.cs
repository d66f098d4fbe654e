using System.Globalization;
using Predastore.Actors.Maintenance;
using Predastore.Http.Admin;
using Predastore.Shards;

namespace Predastore.Host.Client;

/// <summary>Formats how many failures the objects tolerate, and the progress of healing, rebalancing and re-encoding.</summary>
internal static class RedundancyLines
{
    public static IEnumerable<string> Tolerance(RedundancyStatus? redundancy)
    {
        if (redundancy is null)
            yield break;

        // A store on one machine obviously cannot lose that machine, so its tolerance is given in disks.
        if (redundancy is { Hosts: 1, DisksSpared: >= 0 and int disks })
        {
            yield return disks == 0
                ? "objects cannot survive the loss of a disk"
                : $"every object survives the loss of {Plural.Count(disks, "disk")}";
        }

        foreach (RedundancyLevel level in redundancy.Levels.Where(level => redundancy.Hosts > 1 || level.Hosts < 0))
        {
            string objects = (redundancy.Exact ? "" : "about ") + Plural.Count(level.Objects, "object");
            yield return level.Hosts switch
            {
                < 0 => $"{objects} may be unreadable now",
                0 => $"{objects} cannot survive the loss of a host",
                _ => $"{objects} can survive the loss of {Plural.Count(level.Hosts, "host")}",
            };
        }
    }

    public static IEnumerable<string> Progress(ClusterStatus status)
    {
        MaintenanceStatus maintenance = status.Maintenance;
        foreach (WorkStatus work in maintenance.Work)
        {
            (string name, string unit) = work.Kind switch
            {
                WorkLeft.Rewriting => ("re-encoding", "object"),
                WorkLeft.Moving => ("rebalancing", "shard"),
                _ => (work.Kind, "shard"),
            };
            string end = work.Ends is { } ends
                ? string.Create(
                    CultureInfo.InvariantCulture,
                    $"{work.PerSecond:#,0.##} per second, estimated end {TimeText.FormatMinute(ends)}")
                : "no estimate yet";
            yield return $"{name}: {Plural.Count(work.Left, unit)} left, {end}";
        }

        foreach (StorageProgress disk in maintenance.Storages)
        {
            string progress = disk.Percent is int percent
                ? $"{percent} % done"
                : $"{Plural.Count(disk.DataRows, "object")} to move";
            yield return $"disk {status.NameOfDisk(disk.Storage)} is {disk.Work}: {progress}";
        }
    }
}
