using Predastore.Actors.Raft.Mirror;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Actors.Tests.Raft.Mirror;

public sealed class MirrorRelocationSpecs : FolderSpecs
{
    private const ulong Own = 1, Mirror = 2;

    private readonly FileDisk _disk = new();

    [Theory]
    [InlineData(Own)]
    [InlineData(Mirror)]
    public void Disk_with_two_copies_should_keep_the_current_one_and_quarantine_the_other(ulong current)
    {
        string own = Path.Combine(Temp.Path, "db");
        foreach ((string folder, ulong self) in new[] { (own, Own), (MirrorSettings.CopyOn(Temp.Path), Mirror) })
        {
            _disk.CreateDurableDirectory(Path.Combine(folder, "journal"));
            _disk.CreateDirectory(Path.Combine(folder, "set-aside-1"));
            var stamp = new MirrorStamp(7, 1, 1, [Own, Mirror], [1]) { Self = self };
            (self == current ? stamp with { Epoch = 2, Members = [self] } : stamp).Write(_disk, folder);
        }

        MirrorRelocation.MakeOwn(_disk, own, Temp.Path);

        Assert.Equal(current, MirrorStamp.Read(_disk, own)!.Self);
        Assert.Single(Directory.GetDirectories(Path.Combine(own, "quarantine"), "journal", SearchOption.AllDirectories));
        Assert.Equal(2, Directory.GetDirectories(own, "set-aside-*").Length);
    }

    [Fact]
    public void Copy_of_another_replica_should_neither_displace_this_one_nor_become_its_mirror()
    {
        string own = Path.Combine(Temp.Path, "db"), other = MirrorSettings.CopyOn(Temp.Path);
        foreach ((string folder, ulong replica) in new[] { (own, 7ul), (other, 8ul) })
        {
            _disk.CreateDurableDirectory(Path.Combine(folder, "journal"));
            new MirrorStamp(replica, 1, 1, [Own], [1]) { Self = Own }.Write(_disk, folder);
        }

        MirrorRelocation.MakeOwn(_disk, own, Temp.Path);
        MirrorRelocation.MakeMirror(_disk, other, Path.Combine(Temp.Path, "disk"), own);

        Assert.Equal(7ul, MirrorStamp.Read(_disk, own)?.Replica);
        Assert.Equal(8ul, MirrorStamp.Read(_disk, other)?.Replica);
    }
}
