using Predastore.Host.Client;
using Predastore.Host.Terminal;
using Predastore.Host.Tests.Commands;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Problems;
using Predastore.Http.Admin.Replication;
using Spectre.Console;

namespace Predastore.Host.Tests.Client;

/// <summary>What <c>s3d status</c> prints on a terminal of 80 columns.</summary>
public sealed class StatusSummarySpecs
{
    private const int Columns = 80, Rows = 24;
    private const long Wide = 999L << 30;

    private static readonly JobStatus Idle = new("lifecycle", "leader", "idle", null, 5, 0, null, null);

    [Theory]
    [InlineData("127.11.11.1")]
    [InlineData("predastore-1.predastore-nodes.storage")]
    public void Healthy_cluster_of_three_nodes_should_fit_one_screen(string host)
    {
        var dr = new OutgoingReplication(null, "dr", null, "current") { Buckets = 12, CompleteUntil = DateTimeOffset.UnixEpoch };
        ClusterStatus status = Healthy(host) with
        {
            Replication = new([dr], [], []) { Site = new("primary", 1, "dr", DateTimeOffset.UnixEpoch) },
            Rewind = new(0, false),
            Space = new(Wide, true, new(7 * Wide, Wide, Wide, Wide, Wide, Wide, Wide, Wide, 0, 0, 0), []),
        };

        string[] lines = Print(status);

        Assert.Equal(["health: ok", "", "cluster: predastore, version 0.4.0+843ac48, reported by node 1"], lines[..3]);
        Assert.True(lines.Length <= Rows && lines.All(line => line.Length <= Columns), string.Join('\n', lines));
        Assert.Contains("space: about 999.0 GiB more can be uploaded; of 6.8 TiB on disk:", lines);
        Assert.Contains("replication to dr: 12 buckets, current, lag 0 seconds", lines);
        Assert.DoesNotContain(lines, line => line.Contains(Idle.Name, StringComparison.Ordinal));
        Assert.Contains(Print(status, isVerbose: true), line => line.Contains(Idle.Name, StringComparison.Ordinal));
    }

    [Fact]
    public void Problems_should_come_first_and_name_each_failing_or_paused_job_once()
    {
        JobStatus[] jobs =
        [
            Idle with { State = "paused" },
            Idle with { Name = "backup", State = "failing", LastFault = "no space" },
            Idle with { Name = "scrub", State = "failing", LastFault = "I/O error" },
            Idle with { Name = "heal", LastFault = "a past error" },
        ];
        ClusterStatus status = Healthy();
        status = status with
        {
            Nodes = [status.Nodes[0] with { Jobs = jobs }, status.Nodes[1] with { Jobs = [jobs[0]] }, status.Nodes[2]],
            Warnings = ["Node 1: the backup fails: no space."],
        };

        Assert.Equal(
            [
                "health: warning", "! Node 1: the backup fails: no space.", "! Node 1: the job 'scrub' is failing: I/O error.",
                "! Paused jobs: lifecycle.", "",
            ],
            Print(ProblemList.Completed(status, []))[..5]);
    }

    [Fact]
    public void Disks_should_be_named_if_not_ok_and_count_a_shared_file_system_once()
    {
        ClusterStatus status = Healthy();
        StorageStatus disk = status.Storages[0] with { FileSystem = "root" };
        status = status with
        {
            Storages =
            [
                disk with { Id = 1, State = "fenced", Name = "a:/b" }, disk with { Id = 2, Scrub = new(5, null, null, 2, null) },
                disk with { Id = 3, State = "removed", FileSystem = "other" },
            ],
        };

        string[] lines = Print(status);

        Assert.Contains("disks: 1 ok, 1 fenced (a:/b)", lines);
        Assert.Contains("scrub: running on 1 disk, 5 % done", lines);
        Assert.Contains("scrub: found 2 corrupt or missing shards", lines);
        Assert.Single(lines, line => line.Contains("│ 1 of 2   │ 512.0 GiB (50 %)", StringComparison.Ordinal));
    }

    private static ClusterStatus Healthy(string host = "127.11.11.1") => new()
    {
        Cluster = "predastore",
        ClusterId = "00112233445566778899aabbccddeeff",
        AnsweredBy = 1,
        Version = "0.4.0+843ac48dea4a9496ad8b6c1dc4b1ef869968e58a",
        Raft = new RaftStatus(2, 7, 12345, 3, 3),
        Ring = new RingStatus(4, 2, 1),
        Nodes = [.. Enumerable.Range(1, 3).Select(node => new NodeStatus(
            (uint)node, $"{host}:6660", ["db", "storage", "gate"], "up", new(node == 2 ? "leader" : "follower", 7, 12345, 12345))
        {
            Version = "0.4.0+843ac48",
            LevelMax = 4,
            Jobs = [Idle],
        })],
        Storages = [.. Enumerable.Range(0, 36).Select(
            disk => new StorageStatus((uint)disk + 1, (uint)(disk % 3) + 1, "ok", 1L << 40, 1L << 39, 1536, 42, 1, ""))],
        Transports = [],
        Maintenance = new MaintenanceStatus(0, 3, 1),
        Sessions = [],
        Warnings = [],
        Redundancy = new RedundancyStatus([new(1, 1_200_000)], true, 3, 1, 0, true),
    };

    private static string[] Print(ClusterStatus status, bool isVerbose = false)
    {
        using var runner = new CommandRunner();
        IAnsiConsole console = Tables.ConsoleFor(runner.Context);
        console.Profile.Width = Columns;
        StatusSummary.Write(console, status, isVerbose);
        return runner.Out.ToString().TrimEnd().Split('\n');
    }
}
