using Predastore.Actors.Client;
using Predastore.Actors.Nodes;
using Predastore.Actors.Problems;
using Predastore.Host.Client;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Problems;
using Predastore.Shards;
using static Predastore.Actors.Problems.ProblemKinds;

namespace Predastore.Host.Status;

/// <summary>The problems of data disks and of their space. Pure.</summary>
internal static class DiskProblems
{
    private const double GarbageShareMax = 0.05;

    // More than two passes of the scrub.
    private static readonly TimeSpan UnscrubbedMax = TimeSpan.FromDays(35);

    public static IEnumerable<Problem> Of(ClusterStatus status, StatusInputs inputs) =>
    [
        .. inputs.Reports.Values.SelectMany(report => report.Storages).OrderBy(disk => disk.Id)
            .Select(disk => Of(status, disk, inputs)).OfType<Problem>(),
        .. from report in inputs.Reports.Values.OrderBy(report => report.Node)
           from disk in report.SlowDisks
           select DiskSlow.OfDisk(
               status, disk,
               $"Disk {disk} of node {report.Node} is slow, so requests avoid it where redundancy allows: check the disk."),
        .. from disk in status.Storages
           where disk is { Unused: false, Scrub: { Percent: null, Ended: { } ended } } && inputs.Now - ended > UnscrubbedMax
           select ScrubOverdue.OfDisk(
               status, disk.Id, $"The last scrub of disk {disk.Id} ended at {TimeText.FormatMinute(disk.Scrub!.Ended!.Value)}."),
        .. Garbage(status.Space),
    ];

    private static Problem? Of(ClusterStatus status, StorageReport disk, StatusInputs inputs)
    {
        // A disk that holds nothing yet takes no redundancy away. The figures raise the severity of the others.
        Problem Failed(string message) => DiskFailed.OfDisk(status, disk.Id, $"Disk {disk.Id} has {message}") with
        {
            Severity = Severity.Warning,
        };

        if (disk.Failure.Length > 0)
            return Failed($"failed: {disk.Failure}");
        if (disk.FencedSegments > 0)
            return Failed($"{disk.FencedSegments} segments that are read-only, because a sync failed: check the disk.");
        return disk.Space == DiskStates.Normal ? null : DiskFull.OfDisk(
            status, disk.Id,
            $"Disk {disk.Id} is {(disk.Space == DiskStates.Full ? "full" : "low on space")}: "
            + SpaceStatusOf.Cause(inputs.Space, volume => volume.Disks.Contains(disk.Id)));
    }

    private static IEnumerable<Problem> Garbage(SpaceStatus? space)
    {
        if (space?.Bytes is { } bytes && bytes.GarbageBacklog > bytes.Total * GarbageShareMax)
        {
            yield return GarbageBacklog.Of(
                OfCluster,
                $"Uncollected garbage takes {StatusTable.Bytes(bytes.GarbageBacklog)} of {StatusTable.Bytes(bytes.Total)}.");
        }
    }
}
