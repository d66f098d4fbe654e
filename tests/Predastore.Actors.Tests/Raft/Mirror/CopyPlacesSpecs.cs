using Predastore.Actors.Raft.Mirror;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Actors.Tests.Raft.Mirror;

public sealed class CopyPlacesSpecs : IDisposable
{
    private const ulong Own = 1, Mirror = 2;

    private readonly TemporaryFolder _temp = new();
    private readonly FileDisk _disk = new();

    [Theory]
    [InlineData(Own)]
    [InlineData(Mirror)]
    public void Disk_with_two_copies_should_keep_the_current_one_and_quarantine_the_other(ulong current)
    {
        string own = Path.Combine(_temp.Path, "db");
        foreach ((string folder, ulong self) in new[] { (own, Own), (MirrorSettings.CopyOn(_temp.Path), Mirror) })
        {
            _disk.CreateDirectory(Path.Combine(folder, "journal"));
            _disk.CreateDirectory(Path.Combine(folder, "set-aside-1"));
            var stamp = new CopyStamp(7, 1, 1, [Own, Mirror], [1]) { Self = self };
            (self == current ? stamp with { Epoch = 2, Members = [self] } : stamp).Write(_disk, folder);
        }

        CopyPlaces.MakeOwn(_disk, own, _temp.Path);

        Assert.Equal(current, CopyStamp.Read(_disk, own)!.Self);
        Assert.Single(Directory.GetDirectories(Path.Combine(own, "quarantine"), "journal", SearchOption.AllDirectories));
        Assert.Equal(2, Directory.GetDirectories(own, "set-aside-*").Length);
    }

    public void Dispose() => _temp.Dispose();
}
