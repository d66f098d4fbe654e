using Predastore.Host.Deployment.Directories;
using Predastore.Shards.Disk;
using Predastore.Testing;

namespace Predastore.Host.Tests.Deployment.Directories;

public sealed class FileUpkeepSpecs
{
    [SkippableFact]
    public async Task Check_should_be_repeated_only_after_a_change_or_a_failure()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "It needs Linux.");
        using var temp = new TempFolder();
        string key = temp["master.key"];
        var upkeep = new FileUpkeep([temp.Path], [key]);
        await WriteAsync("sound");
        Assert.Equal([true, false, true, false], [Runs(1), Runs(1), Runs(2), Runs(2)]);

        upkeep.Run(3, () => StoreFiles.Try(() => throw new IOException("full")));
        Assert.Equal([true, false], [Runs(3), Runs(3)]);

        // Only the ctime differs.
        await WriteAsync("wrong");
        Assert.Equal([true, false], [Runs(3), Runs(3)]);

        File.Delete(key);
        Assert.True(Runs(3));

        async Task WriteAsync(string text)
        {
            await File.WriteAllTextAsync(key, text);
            File.SetLastWriteTimeUtc(key, DateTime.UnixEpoch);
            await Poll.UntilAsync(() => FileStamp.Of(key) is not null, TimeSpan.FromSeconds(60));
        }

        bool Runs(int inputs)
        {
            bool ran = false;
            upkeep.Run(inputs, () => ran = true);
            return ran;
        }
    }
}
