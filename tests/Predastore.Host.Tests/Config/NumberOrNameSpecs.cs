using Predastore.Host.Config;
using Predastore.Host.Deployment.ClusterFiles;
using Predastore.Host.Tests.Commands;

namespace Predastore.Host.Tests.Config;

public sealed class NumberOrNameSpecs
{
    private static readonly Named[] Nodes =
    [
        new(1, "a.east.example"), new(2, "a.west.example"), new(3, "host3.example"), new(4, "[fd00::4]"), new(5, "10.0.0.5:6660"),
        new(6, "10.0.0.5:6670"), new(7, "node-1"),
    ];

    private static readonly Named[] Disks =
    [
        new(1, "a.east.example:/mnt/d1"), new(2, "a.west.example:/mnt/d1"), new(3, "host3.example:/mnt/pci-0:00:1f"),
        new(4, "[fd00::4]:/mnt/d4"), new(5, "10.0.0.5:6660:data"), new(6, "10.0.0.5:6670:data"), new(7, "10.0.0.5:6670:/mnt/d7"),
    ];

    [Theory]
    [InlineData("99", 99)]
    [InlineData("A.West.Example", 2)]
    [InlineData("host3", 3)]
    [InlineData("node-3", 3)]
    [InlineData("fd00::4", 4)]
    [InlineData("10.0.0.5:6670", 6)]
    [InlineData("node-1", 7)]
    public void Node_should_be_found(string word, uint number)
        => Assert.Equal(number, new NumberOrName("--node", word).NodeAmong(Nodes));

    [Theory]
    [InlineData("a.west.example:/mnt/d1/", 2)]
    [InlineData("host3:/mnt/pci-0:00:1f", 3)]
    [InlineData("/mnt/pci-0:00:1f", 3)]
    [InlineData("[FD00::4]:/mnt/d4", 4)]
    [InlineData("10.0.0.5:6670:data/", 6)]
    [InlineData("10.0.0.5:/mnt/d7", 7)]
    [InlineData("disk-5", 5)]
    public void Disk_should_be_found(string word, uint id) => Assert.Equal(id, new NumberOrName("--id", word).DiskAmong(Disks));

    [Theory]
    [InlineData("a:/mnt/d1", "is ambiguous; choose from a.east.example:/mnt/d1 (disk 1), a.west.example:/mnt/d1 (disk 2)")]
    [InlineData("/mnt/d1", "is ambiguous")]
    [InlineData("10.0.0.5:data", "is ambiguous")]
    [InlineData("host3:/mnt/d4", "--id: no disk has the name 'host3:/mnt/d4'; choose from a.east")]
    [InlineData("host3.example", "no disk has the name")]
    [InlineData("host3:", "no disk has the name")]
    [InlineData("/MNT/d4", "no disk has the name")]
    [InlineData("10:/mnt/d7", "no disk has the name")]
    [InlineData("", "no disk has the name")]
    [InlineData("-1", "no disk has the name")]
    public void Name_that_does_not_fit_exactly_one_disk_should_be_a_usage_error(string word, string text)
    {
        StartupException error = Assert.Throws<StartupException>(() => new NumberOrName("--id", word).DiskAmong(Disks));

        Assert.Equal(ExitCode.Usage, error.ExitCode);
        Assert.Contains(text, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Any_name_should_find_its_own_disk_and_any_other_word_should_be_found_or_refused()
    {
        string[] parts = ["a", "b", ":", "/", "[", "]", ".", "1", "::", " ", "\e", "é"];
        var random = new Random(1);
        for (int round = 0; round < 2000; round++)
        {
            Named[] disks = [.. Enumerable.Range(0, 4).Select(_ => $"{Word()}:{Word()}").Distinct()
                .Select((name, at) => new Named((uint)at + 1, name))];

            Assert.All(disks, disk => Assert.Equal(disk.Number, new NumberOrName("--id", disk.Name).DiskAmong(disks)));
            if (Record.Exception(() => new NumberOrName("--id", Word()).DiskAmong(disks)) is { } error)
                Assert.DoesNotContain('\e', Assert.IsType<StartupException>(error).Message);
        }

        string Word() => string.Concat(random.GetItems(parts, random.Next(5)));
    }

    [Fact]
    public void Start_from_a_cluster_file_should_take_names()
    {
        var file = ClusterFile.Parse(Sample.Three, "x.toml");
        string path = file.StoragesOf(2)[0].Path;

        SettingValues flags = FileStart.WithNumbers(file, Flags("127.9.9.2", path));

        Assert.Equal(2u, flags.Of(FileSetting.Node));
        Assert.Equal([2u], flags.Of(NodeSetting.NewDisks));
        Assert.Contains("--new-disk: no disk has the name", Assert.Throws<StartupException>(
            () => FileStart.WithNumbers(file, Flags("2", $"127.9.9.3:{file.StoragesOf(3)[0].Path}"))).Message,
            StringComparison.Ordinal);

        static SettingValues Flags(string node, string disk) => SettingValues.Read(
            [FileSetting.Node, NodeSetting.NewDisks],
            row => row == FileSetting.Node ? new("--node", node) : new("--new-disk", disk) { Repeats = [disk] });
    }

    [Theory]
    [InlineData("check")]
    [InlineData("wait")]
    [InlineData("token")]
    [InlineData("recover")]
    [InlineData("restore list-copies")]
    public async Task Command_with_a_cluster_file_should_list_the_names_for_an_unknown_one(string command)
    {
        using var runner = new CommandRunner();
        using var temp = new TempFolder();

        string error = await runner.FailAsync(
            ExitCode.Usage, [.. command.Split(' '), "--config", temp.Write("c.toml", Sample.Three), "--node", "host9"]);

        Assert.Contains(
            "--node: no node has the name 'host9'; choose from 127.9.9.1 (node 1), ", error, StringComparison.Ordinal);
    }
}
