using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.Repair;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Actors.Tests.Damage;

public sealed class ReplicaReplacementSpecs
{
    private const string Root = "1 0 8:1 / / rw - ext4 a rw\n", Ssd = "2 1 8:2 / /ssd rw - ext4 b rw\n";

    private static readonly string[] Copies = ["/db", "/disk/metadata"], Names = ["identity", "copies", "journal/1", "state/2"];

    [Fact]
    public void Power_loss_at_any_step_should_leave_the_whole_replica_in_place_or_in_the_quarantine()
    {
        bool hasCrashed = true;
        for (int step = 0; hasCrashed; step++)
        {
            MemoryDisk disk = Filled();
            var replacement = new ReplicaReplacement(disk, "/db", ["/disk"]);
            bool isRequested = false;
            disk.Power.CrashAt(disk.Power.Steps + step);
            hasCrashed = Record.Exception(() =>
            {
                isRequested = replacement.Request(isRolledBack: true) == "/db/quarantine/1";
                replacement.Finish();
            }) is SimulatedCrashException;
            disk.Crash(new Random(step));
            disk.Power.Restore();

            replacement.Finish();

            bool isMoved = isRequested || !hasCrashed || !disk.Exists("/db/identity");
            foreach (string copy in Copies)
            {
                Assert.All(Names, name => Assert.Equal(
                    (step, !isMoved, isMoved),
                    (step, disk.Exists($"{copy}/{name}"), disk.Exists($"{copy}/quarantine/1/{name}"))));
            }

            Assert.Equal(isMoved ? 0ul : 7, IdentityFile.TryRead(disk, "/disk")!.Boots);
            Assert.False(replacement.Finish());
        }
    }

    [Fact]
    public void Old_request_should_not_move_a_later_replica()
    {
        MemoryDisk disk = Filled();
        var replacement = new ReplicaReplacement(disk, "/db", ["/disk"]);
        replacement.Request(isRolledBack: true);
        IdentityFile.Write(disk, "/db", new(Guid.NewGuid(), IdentityKind.Replica, 1, Guid.NewGuid(), Incarnation: 9, Boots: 1));

        Assert.False(replacement.Finish());
        Assert.True(disk.Exists("/db/journal/1"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Full_drive_should_keep_only_a_replica_that_may_have_writes_of_its_own(bool mayHaveOwnWrites)
    {
        MemoryDisk disk = Filled();
        var replacement = new ReplicaReplacement(disk, "/db", ["/disk"]);
        string kept = replacement.Request(isRolledBack: true, mayHaveOwnWrites);
        replacement.Finish();
        disk.ReplaceFile("/ballast", new byte[990_000]);
        disk.CapacityBytes = 1_000_000;

        replacement.Trim();

        Assert.Equal(mayHaveOwnWrites, disk.Exists($"{kept}/journal/1"));
    }

    [Theory]
    [InlineData(600_000, 0, false)]
    [InlineData(400_000, 0, true)]
    [InlineData(400_000, 300_000, true)]
    public void Old_replica_should_stay_only_if_the_new_one_fits_beside_it(int bytes, int received, bool stays)
    {
        MemoryDisk disk = Filled();
        disk.ReplaceFile("/db/state/2", new byte[bytes]);
        var replacement = new ReplicaReplacement(disk, "/db", []);
        string kept = replacement.Request(isRolledBack: false);
        replacement.Finish();
        disk.CreateDurableDirectory("/db/state");
        disk.ReplaceFile("/db/state/3", new byte[received]);
        disk.CapacityBytes = 1_000_000;

        replacement.Own.MakeRoom();

        Assert.Equal(stays, disk.Exists(kept));
    }

    [Fact]
    public void Refused_replica_should_stay_refused_however_often_it_starts()
    {
        (MemoryDisk disk, MemoryKvFactory databases) = (new(), new());
        var folder = ReplicaFolder.Open(disk, databases, "/db", 1);
        folder.Join(Guid.NewGuid(), new Membership([folder.Self], []));

        folder.MarkRolledBack();

        Assert.Throws<ReplicaRolledBackException>(folder.Count);
        for (int start = 0; start < 3; start++)
            Assert.Throws<ReplicaRolledBackException>(() => ReplicaFolder.Open(disk, databases, "/db", 1));
    }

    [Fact]
    public void Bare_mount_point_should_be_told_from_a_new_drive()
    {
        MemoryDisk disk = Filled();
        Assert.Null(Drive(Root).WhyUnmounted());
        Assert.NotNull(Drive(Root, "b /ssd ext4").WhyUnmounted());

        Drive(Root + Ssd).Note(["/disk"]);

        Assert.Contains("mount it at /ssd", Drive(Root).WhyUnmounted());
        Assert.Null(Drive(Root + Ssd).WhyUnmounted());

        ReplicaDrive Drive(string mounts, string fstab = "") => new(disk, "/ssd/db", ["/disk"], () => new(mounts, fstab));
    }

    [Fact]
    public void Repeated_repairs_should_wait_longer_each_time_until_a_quiet_day()
    {
        var time = new FakeTimeProvider();
        var backoff = new RepairBackoff(time);
        foreach (int seconds in new[] { 10, 40, 160, 640, 2560, 3600 })
        {
            Assert.True(backoff.IsDue);
            backoff.Count();
            time.Advance(TimeSpan.FromSeconds(seconds - 1));
            Assert.False(backoff.IsDue);
            time.Advance(TimeSpan.FromSeconds(1));
        }

        time.Advance(TimeSpan.FromDays(1));
        backoff.Count();
        Assert.Equal(TimeSpan.FromSeconds(10), backoff.Delay);
    }

    private static MemoryDisk Filled()
    {
        var disk = new MemoryDisk();
        disk.Format("/disk", new(Guid.NewGuid(), IdentityKind.Storage, 1, Guid.NewGuid(), Incarnation: 0, Boots: 7));
        foreach (string path in Copies.SelectMany(copy => Names.Select(name => $"{copy}/{name}")))
        {
            disk.CreateDurableDirectory(Path.GetDirectoryName(path)!);
            disk.ReplaceFile(path, [1]);
        }

        return disk;
    }
}
