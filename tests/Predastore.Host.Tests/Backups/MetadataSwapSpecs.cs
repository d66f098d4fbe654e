using Predastore.Host.Files;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Host.Tests.Backups;

/// <summary>A restore keeps the metadata that it replaces, also if it is interrupted.</summary>
public sealed class MetadataSwapSpecs
{
    [Fact]
    public void New_metadata_should_not_be_in_place_if_the_member_file_cannot_be_written()
    {
        using var root = new TemporaryFolder();
        var swap = new MetadataSwap(root.Path, []);

        Assert.Throws<IOException>(() => swap.Run(
            path => Directory.CreateDirectory(Path.Combine(path, "journal")), default, _ => { }, () => throw new IOException()));

        Assert.Empty(swap.Occupied);
    }

    [Fact]
    public void Interrupted_swap_should_end_with_the_old_metadata_in_one_place()
    {
        using var root = new TemporaryFolder();
        string[] old = ["db/.DS_Store", "db/identity", "db/set-aside-partial/journal/1", "db/state/2", "disk/metadata/state/3"];
        Array.ForEach(old, Write);
        var swap = new MetadataSwap(Path.Combine(root.Path, "db"), [Path.Combine(root.Path, "disk")]);
        Assert.Throws<IOException>(() => swap.Run(_ => throw new IOException("full"), default, Assert.Fail));
        Assert.Equal(old, Files());

        Write("db/restoring/half");
        swap.Run(path => Write($"{path}/identity"), default, _ => { });
        swap.Run(null, default, _ => { });
        string[] kept =
            ["db/.DS_Store", "db/X-2/identity", "db/X/identity", "db/X/journal/1", "db/X/state/2", "disk/metadata-X/state/3"];
        Assert.Equal(kept, Files().Select(file => file.Replace("set-aside-00010101T000000Z", "X")));
        Assert.Empty(swap.Occupied);

        void Write(string name)
        {
            var file = new FileInfo(Path.Combine(root.Path, name));
            file.Directory!.Create();
            file.Create().Dispose();
        }

        IEnumerable<string> Files() => Directory.GetFiles(root.Path, "*", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(root.Path, file)).Order(StringComparer.Ordinal);
    }
}
