using System.Security.Cryptography;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Journal;
using Predastore.Actors.Raft.Repair;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;
using Xunit;
using Xunit.Abstractions;
using static Predastore.Actors.Tests.Damage.StoredReplica;

namespace Predastore.Actors.Tests.Damage;

/// <summary>Damage to each file of a sole replica, with and without mirror members.</summary>
[Trait("Tier", "Full")]
public sealed class ReplicaFileSpecs(ITestOutputHelper output)
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Any_damaged_file_of_a_mirror_member_should_cost_nothing_and_be_repaired(int disk)
    {
        using var replica = new StoredReplica(disks: 2);
        foreach (string damage in replica.Damages(disk))
        {
            output.WriteLine(damage);
            Assert.Equal(replica.Rows, replica.Start());
            if (replica.DamageOf(disk) is { } found)
            {
                Assert.True(replica.Mirror.Reject(replica[disk], found));
                replica.Start();
            }

            replica.Keep();
            Assert.Equal((2, null), (replica.Mirror.Copies, replica.DamageOf(disk)));
            replica.Stop();
            Directory.Delete(replica[1 - disk], recursive: true);
            Assert.Equal(replica.Rows, replica.Start());
        }
    }

    [Fact]
    public void Any_damaged_file_of_the_only_copy_should_destroy_nothing_and_no_loss_should_be_silent()
    {
        using var replica = new StoredReplica(disks: 1);
        int recovered = 0;
        foreach (string damage in replica.Damages(0))
        {
            output.WriteLine(damage);
            HashSet<string> tables = Contents(replica[0]);
            if (Record.Exception(() => Assert.Equal(replica.Rows, replica.Start())) is not { } refusal)
                continue;
            Assert.IsAssignableFrom<IOException>(refusal);
            Assert.ThrowsAny<IOException>(replica.Start);
            replica.Stop();
            Assert.Superset(tables, Contents(replica[0]));
            bool losesRows = damage.Contains("state ", StringComparison.Ordinal)
                || (damage.Contains("state-0", StringComparison.Ordinal) && damage.Contains(".sst", StringComparison.Ordinal));
            try
            {
                using ReplicaRemains remains = replica.Salvage();
                bool isWhole = HashOf(remains.TakeState()) == replica.Rows;
                Assert.True(isWhole || (losesRows && remains.Losses.Count > 0));
                recovered += isWhole ? 1 : 0;
            }
            catch (InvalidDataException error) when (losesRows)
            {
                Assert.Contains("or a backup with --from", error.Message, StringComparison.Ordinal);
            }
        }

        Assert.InRange(recovered, 25, int.MaxValue);
    }

    [Fact]
    public void Bad_block_should_cost_only_the_objects_in_it()
    {
        using var replica = new StoredReplica(disks: 1);
        var random = new Random(1);
        List<string> losses = [];
        for (double share = 0; share < 0.8; share += random.NextDouble() / 15)
        {
            replica.Reset();
            Flip(Tables(StateOf(replica, 0))[1], share);
            using ReplicaRemains remains = replica.Salvage();
            using var machine = new MetadataMachine("/state", new MemoryDisk(), new MemoryKvFactory());
            machine.Open("");
            using ISnapshotSink sink = machine.ReceiveSnapshot(remains.Last);
            sink.Write(BytesOf(remains.TakeState()));
            machine.Install(sink.Complete());
            QueryResult[] found = [.. Enumerable.Range(0, StoredReplica.Objects)
                .Select(key => new Query { GetVersion = new() { Bucket = "b", Key = $"k{key:000}", WithData = true } })
                .Select(query => machine.Answer(query)).Where(result => result.Code == ResultCode.ResultOk)];

            output.WriteLine($"{share:0.00}: {found.Length} objects. {string.Join(' ', remains.Losses.Take(2))}");
            Assert.InRange(found.Length, StoredReplica.Objects - (remains.Losses.Count == 0 ? 0 : 50), StoredReplica.Objects);
            Assert.All(found, result => Assert.NotNull(result.Data));
            losses.AddRange(remains.Losses);
        }

        Assert.Contains(losses, line => line.Contains("after b/k", StringComparison.Ordinal));
        Assert.Contains(losses, line => line.StartsWith("A version of b/k", StringComparison.Ordinal));
    }

    [Fact]
    public void Copies_with_different_bad_blocks_should_give_all_rows_together()
    {
        using var replica = new StoredReplica(disks: 3);
        Directory.Delete(StateOf(replica, 0), recursive: true);
        Flip(Tables(StateOf(replica, 1))[0], 0.2);
        Flip(Tables(StateOf(replica, 2))[0], 0.7);

        using ReplicaRemains remains = replica.Salvage();
        Assert.Empty(remains.Losses);
        Assert.Equal(replica.Rows, HashOf(remains.TakeState()));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Diverged_state_in_the_quarantine_should_not_be_recovered_in_place_of_a_sound_one(int disk)
    {
        using var replica = new StoredReplica(disks: 2);
        using (IOrderedKv state = new RocksKvFactory().Open(StateOf(replica, disk), new(WriteAheadLog: false)))
        {
            state.Write(new KvBatch().Put([0xf0], [1]), sync: false);
            state.Flush();
        }

        new Quarantine(new FileDisk(), replica[disk]).Add([StateOf(replica, disk)]);

        using ReplicaRemains remains = replica.Salvage();
        Assert.Equal(replica.Rows, HashOf(remains.TakeState()));
    }

    [Fact]
    public void Damaged_table_should_not_be_copied_to_a_member()
    {
        using var replica = new StoredReplica(disks: 2);
        replica.Start();
        Flip(Tables(StateOf(replica, 0))[^1], 0.2);

        Assert.Throws<KvException>(replica.Machine.Flush);
        Assert.Null(replica.DamageOf(1));
        Assert.Equal([replica[1]], replica.Mirror.MemberDirectories);
    }

    [Fact]
    public void Former_member_should_be_kept_until_its_successor_is_verified_and_then_be_quarantined()
    {
        using var replica = new StoredReplica(disks: 2);
        replica.Start();
        Flip(Tables(StateOf(replica, 1))[0]);
        replica.Mirror.Reject(replica[1], "a bad block");
        HashSet<string> tables = Contents(replica[1]);
        Flip(Tables(StateOf(replica, 0))[1]);

        Assert.Throws<KvException>(replica.Keep);
        Assert.Equal(tables, Contents(StateOf(replica, 1)));
        Flip(Tables(StateOf(replica, 0))[1]);
        replica.Keep();
        Assert.Equal(2, replica.Mirror.Copies);
        Assert.Equal(tables, Contents(Path.Combine(replica[1], "quarantine")));
    }

    [Fact]
    public void State_that_the_journal_does_not_name_should_be_kept()
    {
        using var replica = new StoredReplica(disks: 1);
        string first = StateOf(replica, 0), second = Path.Combine(replica[0], "state", "state-1");
        HashSet<string> tables = Contents(first);
        Directory.Move(first, second);
        Assert.Contains("outdated", Assert.Throws<JournalDamagedException>(replica.Start).Message, StringComparison.Ordinal);
        using (ReplicaRemains remains = replica.Salvage())
            Assert.Equal(replica.Rows, HashOf(remains.TakeState()));

        TemporaryFolder.Copy(second, first);
        Assert.Equal(replica.Rows, replica.Start());
        Assert.Equal(tables, Contents(Path.Combine(replica[0], "quarantine")));
    }

    [Fact]
    public void Crash_while_a_journal_is_replaced_should_leave_one_of_the_two()
    {
        using var replica = new StoredReplica(disks: 1);
        string journal = Path.Combine(replica[0], "journal"), next = JournalRewrite.NextOf(journal);
        Directory.Move(journal, next);
        Assert.Equal(replica.Rows, replica.Start());
        Directory.CreateDirectory(next);
        Assert.Equal(replica.Rows, replica.Start());
        Assert.False(Directory.Exists(next));
    }

    [Fact]
    public void Quarantine_should_shrink_only_when_it_is_trimmed()
    {
        var disk = new MemoryDisk(capacityBytes: 1_000_000);
        var quarantine = new Quarantine(disk, "/db");
        disk.CreateDirectory("/db");
        for (int count = 0; count < 11; count++)
        {
            disk.ReplaceFile("/db/file", new byte[80_000]);
            quarantine.Add(["/db/file"]);
        }

        Assert.Equal(11, quarantine.Entries.Count());
        quarantine.Trim();
        Assert.Equal(["/db/quarantine/10", "/db/quarantine/11"], quarantine.Entries);
        disk.ReplaceFile("/db/file", new byte[810_000]);
        quarantine.Trim();
        Assert.Equal(["/db/quarantine/11"], quarantine.Entries);
    }

    private static string StateOf(StoredReplica replica, int disk) => Path.Combine(replica[disk], "state", "state-0");

    // The tables of all states below a directory. A sound journal may compact its own.
    private static HashSet<string> Contents(string directory) => [.. Tables(directory)
        .Where(file => file.Contains("state-", StringComparison.Ordinal))
        .Select(file => Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file))))];
}
