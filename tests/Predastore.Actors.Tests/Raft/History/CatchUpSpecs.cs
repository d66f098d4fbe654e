using System.Diagnostics;
using Google.Protobuf;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.History;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Actors.Tests.Raft.History;

/// <summary>Whole replicas: one of them returns after the others have cut their journals.</summary>
[Trait("Tier", "Full")]
public sealed class CatchUpSpecs
{
    private const int Lines = 100;
    private const int LongLineChars = 40_000;

    private readonly MemoryDisk _disk = new();
    private volatile bool _hasLevel = true;

    [Fact]
    public async Task Follower_should_catch_up_from_the_history_without_a_snapshot()
    {
        await using ShellCluster cluster = Cluster();
        (ShellNode leader, uint away) = await LeaveBehindAsync(cluster);
        ShellNode back = cluster.Start(away);

        Assert.Equal(leader.Machine.Lines, await ShellCluster.ReadAsync(back));
        Assert.Equal(0, leader.Machine.Snapshots);
    }

    [Fact]
    public async Task Lost_history_should_cost_one_snapshot_however_much_is_written_meanwhile()
    {
        await using ShellCluster cluster = Cluster();
        (ShellNode leader, uint away) = await LeaveBehindAsync(cluster);
        _disk.DeleteFile(FilesOf(leader).Min(StringComparer.Ordinal)!);
        leader.Machine.SnapshotsFlow.Reset();
        ShellNode back = cluster.Start(away);
        await cluster.UntilAsync("snapshot", () => leader.Machine.Snapshots == 1);
        await WriteAsync(leader, chars: 1_000);
        leader.Machine.SnapshotsFlow.Set();

        Assert.Equal(leader.Machine.Lines, await ShellCluster.ReadAsync(back));
        Assert.Equal((1, 1), (leader.Machine.Snapshots, back.Machine.Installs));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Snapshot_that_is_cut_should_go_on_only_once_the_cluster_has_the_level(bool hasLevel)
    {
        _hasLevel = false;
        await using ShellCluster cluster = Cluster();
        (ShellNode leader, uint away) = await LeaveBehindAsync(cluster, LongLineChars);
        Assert.Empty(FilesOf(leader));
        _hasLevel = hasLevel;
        long bytes = leader.Machine.Lines.Sum(line => line.Length);
        cluster.Snapshots.Cut(streams: 3, afterBytes: bytes / 5);
        ShellNode back = cluster.Start(away);

        Assert.Equal(leader.Machine.Lines, await ShellCluster.ReadAsync(back));
        Assert.Equal(hasLevel ? 1 : 4, leader.Machine.Snapshots);
        Assert.Equal(hasLevel, cluster.Snapshots.Bytes < bytes * 1.01);
    }

    [Fact]
    public async Task Snapshot_should_begin_anew_if_its_receiver_has_restarted()
    {
        _hasLevel = false;
        await using ShellCluster cluster = Cluster();
        (ShellNode leader, uint away) = await LeaveBehindAsync(cluster, LongLineChars);
        _hasLevel = true;
        cluster.Snapshots.BeforeRead = _
            => cluster.Snapshots.Bytes > 1 << 20 ? throw new IOException("the connection broke") : Task.CompletedTask;
        cluster.Start(away);
        await cluster.UntilAsync("part of the snapshot", () => cluster.Snapshots.Bytes > 1 << 20);
        await cluster.StopAsync(away);
        cluster.Snapshots.BeforeRead = _ => Task.CompletedTask;
        ShellNode back = cluster.Start(away);

        Assert.Equal(leader.Machine.Lines, await ShellCluster.ReadAsync(back));
        Assert.Equal(2, leader.Machine.Snapshots);
    }

    private static async Task<(ShellNode Leader, uint Away)> LeaveBehindAsync(ShellCluster cluster, int chars = 10)
    {
        cluster.StartAll();
        await cluster.UntilAsync("group", () => cluster.Running.All(node => node.Group.Status.Phase == RaftPhase.Running));

        // This saves the seconds before the first election.
        RaftStatus first = cluster[1].Group.Status;
        cluster[1].Group.Deliver(new RaftMessage
        {
            Type = MessageType.MessageTimeoutNow,
            Term = first.Term,
            From = first.Id.ToWire(),
            To = first.Id.ToWire(),
            ClusterId = ByteString.CopyFrom(first.ClusterId.ToByteArray(bigEndian: true)),
        });
        ShellNode leader = await cluster.LeaderAsync(), follower = cluster.Running.First(node => node != leader);
        await ShellCluster.ProposeAsync(leader, "first");
        await ShellCluster.ReadAsync(follower);
        await cluster.StopAsync(follower.Replica.Self.Node);
        await WriteAsync(leader, chars);
        return (leader, follower.Replica.Self.Node);
    }

    // A flush begins only when something is written after the last cut. So write until a cut has passed the old end.
    private static async Task WriteAsync(ShellNode leader, int chars)
    {
        ulong before = leader.Group.Status.LastIndex;
        foreach (int[] lines in Enumerable.Range(0, Lines).Chunk(10))
            await Task.WhenAll(lines.Select(line => ShellCluster.ProposeAsync(leader, $"line {line}".PadRight(chars, '.'))));
        for (long start = Stopwatch.GetTimestamp(); leader.Group.Status.BaseIndex <= before;)
        {
            Assert.True(Stopwatch.GetElapsedTime(start) < ShellCluster.Patience, $"no cut of the journal: {leader.Group.Status}");
            await ShellCluster.ProposeAsync(leader, "line 0".PadRight(chars, '.'));
        }
    }

    private string FolderOf(uint node)
    {
        _disk.CreateDirectory($"/{node}");
        return $"/{node}";
    }

    private IEnumerable<string> FilesOf(ShellNode node) => _disk.Files().Select(file => file.Path)
        .Where(path => path.StartsWith($"/{node.Replica.Self.Node}/", StringComparison.Ordinal));

    private ShellCluster Cluster() => new(3, shell => shell with
    {
        Compaction = shell.Compaction with { Entries = 20, Tail = 5, BytesMax = 20_000 },
        History = new HistorySettings(_disk, FolderOf(shell.Self.Node), new HistoryLimits(1 << 30, TimeSpan.FromHours(1))),
        KeepsMore = () => _hasLevel,
    });
}
