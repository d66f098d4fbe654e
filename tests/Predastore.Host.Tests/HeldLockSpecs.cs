using Microsoft.Extensions.Time.Testing;
using Predastore.Host.Files;
using Predastore.Testing.Disk;

namespace Predastore.Host.Tests;

public sealed class HeldLockSpecs
{
    [Fact]
    public void Lock_file_should_be_closed_while_its_path_is_gone()
    {
        using var temp = new TemporaryFolder();
        var time = new FakeTimeProvider();
        string path = Path.Combine(temp.Path, "lock");
        FileStream file = File.Create(path);
        using (new HeldLock(file, () => file = File.OpenRead(path), time))
        {
            time.Advance(HeldLock.Interval);
            Assert.True(file.CanRead);
            File.Move(path, path + ".away");
            time.Advance(HeldLock.Interval);
            Assert.False(file.CanRead);
            File.Move(path + ".away", path);
            time.Advance(HeldLock.Interval);
            Assert.True(file.CanRead);
        }

        Assert.False(file.CanRead);
    }
}
