using System.Buffers.Binary;
using System.IO.Pipelines;
using Google.Protobuf;
using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Raft;
using Predastore.Actors.Tests.Metadata;
using Predastore.Shards.Disk;
using Predastore.Shards.Protocol;
using Predastore.Shards.Transport;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Raft;

/// <summary>
/// A replica with real folders receives snapshots, while the boot count of the leader grows as it does every minute.
/// </summary>
public sealed class SnapshotTransferSpecs : IAsyncLifetime, IDisposable
{
    private const uint Leader = 2;
    private const ulong Process = 77;

    private readonly TemporaryFolder _folder = new();
    private readonly MetadataMachine _machine;
    private readonly ShellBench _bench;
    private readonly RaftBulk _bulk;
    private readonly byte[] _rows;
    private ulong _boots = 10;

    public SnapshotTransferSpecs()
    {
        _machine = new MetadataMachine(State, new FileDisk(), new RocksKvFactory());
        _bench = new ShellBench(settings => settings with { Machine = _machine });
        _bulk = new RaftBulk(null!, _ => null, _machine, _bench.Group);
        using var source = new MetadataMachine(Path.Combine(_folder.Path, "leader"), new FileDisk(), new RocksKvFactory());
        source.Open("");
        source.Apply([new CommittedEntry(new LogPosition(1, 1), IsCommand: true, Bench.Init().ToByteArray())]);
        _rows = Snapshots.Read(source);
    }

    private string State => Path.Combine(_folder.Path, "state");

    private string[] Folders => [.. Directory.GetDirectories(State).Select(path => Path.GetFileName(path))];

    public async Task InitializeAsync()
    {
        await _bench.StartAsync();
        await CountOnAsync(1);
    }

    public async Task DisposeAsync()
    {
        await _bulk.DisposeAsync();
        await _bench.DisposeAsync();
    }

    public void Dispose()
    {
        _machine.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Slow_snapshot_should_be_installed_at_the_first_try()
    {
        await SendAsync(_rows, meanwhile: () => CountOnAsync(33));

        await ShellBench.UntilAsync(() => _machine.Applied.Index == 1 && Folders is ["state-1"]);
    }

    [Fact]
    public async Task Snapshot_of_a_machine_that_was_set_back_should_be_refused_before_it_is_received()
    {
        _boots -= 2;

        ShardException refusal = await Assert.ThrowsAsync<ShardException>(() => SendAsync(_rows));

        Assert.Equal(ShardError.Refused, refusal.Error);
        Assert.Equal(["state-0"], Folders);
    }

    [Fact]
    public async Task Refused_and_broken_transfers_should_leave_no_folder_and_install_nothing()
    {
        for (ulong round = 0; round < 7; round++)
        {
            ulong process = Process + round;
            await Assert.ThrowsAsync<ShardException>(() => SendAsync(_rows[..^9], process));
            await Assert.ThrowsAsync<IOException>(
                () => SendAsync(_rows, process, () => throw new IOException("the connection broke")));

            // The real replica starts while a copy of its folder is sending.
            await SendAsync(_rows, process, () => CountOnAsync(1, process + 1));
            await ShellBench.UntilAsync(() => Folders is ["state-0"]);
        }

        Assert.Equal(0ul, _machine.Applied.Index);
    }

    [Fact]
    public async Task Start_should_quarantine_the_copies_that_an_older_version_left()
    {
        for (int copy = 0; copy < 3; copy++)
            Snapshots.Receive(_machine, new LogPosition(1, 1), _rows, step: 1000);
        Assert.Equal(4, Folders.Length);

        await _bench.StartAsync();

        Assert.Equal(["quarantine", "state-0"], Folders);
    }

    [Fact]
    public async Task Start_should_delete_the_remains_of_an_interrupted_snapshot()
    {
        // A sink that is never disposed stands for a process that was killed.
        _machine.ReceiveTables(new LogPosition(1, 1))
            .Write([.. TableFormat.Header(new LogPosition(1, 1), 5, 2), .. TableFormat.FileHeader("000001.sst", 0), 0, 0, 0, 0]);
        Assert.True(File.Exists(Path.Combine(State, "state-1", "000001.sst")));

        await _bench.StartAsync();

        Assert.Equal(["state-0"], Folders);
    }

    [Fact]
    public async Task Replica_should_report_why_it_cannot_store_a_snapshot_until_it_has_one()
    {
        _bench.From(Leader, new RaftMessage { Type = MessageType.MessageHeartbeat, Term = 1, LogIndex = 1, Boots = _boots,
            Process = Process });

        await Assert.ThrowsAsync<ShardException>(() => SendAsync(_rows[..^9]));
        await ShellBench.UntilAsync(() => _bench.Group.Status is { IsBehind: true, SnapshotFailure.Reason: "the snapshot is truncated" });

        await SendAsync(_rows);
        await ShellBench.UntilAsync(() => _bench.Group.Status is { IsBehind: false, SnapshotFailure: null });
    }

    private async Task CountOnAsync(int counts, ulong process = Process)
    {
        for (int count = 0; count < counts; count++)
            _bench.From(Leader, new RaftMessage { Type = MessageType.MessageHeartbeat, Term = 1, Boots = ++_boots,
                Process = process, Round = _boots });
        await ShellBench.UntilAsync(() => _bench.Sent.Any(sent => sent.Message is RaftMessage reply && reply.Round == _boots));
    }

    private async Task SendAsync(byte[] rows, ulong process = Process, Func<Task>? meanwhile = null)
    {
        byte[] head = new RaftMessage
        {
            Type = MessageType.MessageSnapshot,
            Term = 1,
            Boots = _boots,
            Process = process,
            ClusterId = ByteString.CopyFrom(new byte[16]),
            From = new Replica { Node = Leader, Incarnation = 1 },
            To = new Replica { Node = 1, Incarnation = 1 },
            Snapshot = new SnapshotMeta { Index = 1, Term = 1, Configuration = _bench.Group.Status.Members.ToWire() },
        }.ToByteArray();
        byte[] length = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(length, head.Length);
        var wire = new Pipe();
        await wire.Writer.WriteAsync((byte[])[.. length, .. head, .. rows]);
        var peer = new PeerIdentity(Leader, TransportKind.Tls, null);
        Task received = _bulk.HandleSnapshotAsync(wire.Reader.AsStream(), Stream.Null, peer, CancellationToken.None).AsTask();
        await ShellBench.UntilAsync(() => received.IsCompleted || Folders.Length > 1);
        await wire.Writer.CompleteAsync(meanwhile is null ? null : await Record.ExceptionAsync(meanwhile));
        await received;
    }
}
