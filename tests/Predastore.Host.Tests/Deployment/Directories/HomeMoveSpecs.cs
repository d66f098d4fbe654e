using Predastore.Host.Config;
using Predastore.Host.Deployment.Directories;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Host.Tests.Deployment.Directories;

/// <summary>The only replica of a store moves to a directory that still has an older one.</summary>
public sealed class HomeMoveSpecs : FolderSpecs
{
    private readonly FaultDisk _disk = new(new FileDisk());

    private string[] Homes => [Temp["from"], Temp["to"]];

    [Fact]
    [Trait("Tier", "Full")]
    public void Move_should_finish_after_a_crash_at_each_step_and_never_leave_the_replica_twice()
    {
        int steps = 0;
        for (; Crashes(steps); steps++)
        {
            Assert.InRange(Homes.Count(home => JournalIn(home) == "current"), 0, 1);
            var again = new HomeMove(new FileDisk(), 1);
            again.Resume(Homes);
            if (JournalIn(Homes[0]) is not null)
                Assert.Null(again.Run(Homes[0], Homes[1]));

            Assert.Equal("current", JournalIn(Homes[1]));
            Assert.Equal(["current", "older"], AllJournals());
        }

        Assert.True(steps > 10);
    }

    [Fact]
    public void Full_target_should_change_nothing()
    {
        Create();
        _disk.Fault = call => call.Kind == DiskCallKind.Write ? new IOException("no space") : null;

        Assert.Equal("no space", new HomeMove(_disk, 1).Run(Homes[0], Homes[1]));
        Assert.Equal(["current", "older"], Homes.Select(JournalIn));
        Assert.Equal(["current", "older"], AllJournals());
    }

    [Fact]
    public void Interrupted_move_should_not_take_an_older_replica_for_its_target()
    {
        Create();
        Directory.Move(StorePaths.NodeOf(Homes[0], 1), StorePaths.NodeOf(Homes[0], 1) + ".moved-1f");

        Assert.Contains("interrupted", Assert.Throws<StartupException>(() => new HomeMove(_disk, 1).Resume(Homes)).Message);
        Assert.Equal(["current", "older"], AllJournals());
    }

    [Fact]
    public void Copy_should_stay_while_its_source_is_missing()
    {
        Create();
        Directory.Move(StorePaths.NodeOf(Homes[0], 1), StorePaths.NodeOf(Homes[0], 1) + ".incoming-1f");

        new HomeMove(_disk, 1).Resume(Homes[..1]);

        Assert.Equal(["current", "older"], AllJournals());
    }

    [Fact]
    public void Move_should_sync_every_changed_directory_before_it_deletes_the_source()
    {
        Create();
        HashSet<string?> unsynced = [];
        string?[]? atDeletion = null;
        _disk.Fault = call =>
        {
            if (call.Kind is DiskCallKind.Write or DiskCallKind.Rename)
                unsynced.Add(Path.GetDirectoryName(call.Path));
            else if (call.Kind == DiskCallKind.SyncDirectory)
                unsynced.Remove(call.Path);
            else if (call.Kind == DiskCallKind.Delete && call.Path.StartsWith(Homes[0], StringComparison.Ordinal))
                atDeletion ??= [.. unsynced];
            return null;
        };

        Assert.Null(new HomeMove(_disk, 1).Run(Homes[0], Homes[1]));

        Assert.Empty(atDeletion!);
    }

    private static string? JournalIn(string home)
        => Path.Combine(StorePaths.DbOf(home, 1), "log") is var file && File.Exists(file) ? File.ReadAllText(file) : null;

    private IEnumerable<string> AllJournals()
        => Directory.GetFiles(Temp.Path, "log", SearchOption.AllDirectories).Select(File.ReadAllText).Order();

    private void Create()
    {
        foreach ((string home, string text) in Homes.Zip(["current", "older"]))
        {
            new FileDisk().DeleteDirectory(home);
            File.WriteAllText(Path.Combine(Directory.CreateDirectory(StorePaths.DbOf(home, 1)).FullName, "log"), text);
        }
    }

    private bool Crashes(int step)
    {
        Create();
        int calls = 0;
        _disk.Fault = _ => calls++ >= step ? new SimulatedCrashException(step) : null;
        return Record.Exception(() => new HomeMove(_disk, 1).Run(Homes[0], Homes[1])) is SimulatedCrashException;
    }
}
