using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Files;
using Predastore.Testing.Disk;

namespace Predastore.Host.Tests.Deployment.Directories;

/// <summary>A link stands for a second mount of a drive: both show the same device and inode.</summary>
public sealed class DirectoryAliasSpecs : FolderSpecs
{
    private readonly string _drive, _alias, _other;

    public DirectoryAliasSpecs()
    {
        _drive = Directory.CreateDirectory(Path.Combine(Temp.Path, "drive")).FullName;
        _other = Directory.CreateDirectory(Path.Combine(Temp.Path, "other")).FullName;
        _alias = Directory.CreateSymbolicLink(Path.Combine(Temp.Path, "alias"), _drive).FullName;
    }

    [SkippableTheory]
    [InlineData("")]
    [InlineData("/not/yet")]
    public void One_directory_at_two_paths_should_be_refused_before_anything_is_written(string below)
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "only Linux compares directories");
        (string first, string second) = (_drive + below, _alias + below);
        Action[] starts =
        [
            () => HostDirectories.Read([first, _other, second], null),
            () => HostDirectories.Read([first, _other], second),
            () => DirectoryAliases.Refuse([first, _other, second]),
        ];

        Assert.All(starts, start => Assert.StartsWith(
            $"{first} and {second} are the same directory", Assert.Throws<StartupException>(start).Message));
        Assert.Empty(Directory.GetFileSystemEntries(_drive));
    }

    [Fact]
    public void Different_directories_of_one_drive_should_be_accepted()
        => Assert.Equal(2, HostDirectories.Read([$"{_drive}/a", $"{_alias}/b"], $"{_drive}/a").All.Count());

    [Fact]
    public void Store_that_already_has_its_metadata_at_a_second_path_should_still_start()
    {
        ClusterDefinition cluster = TestMembers.Cluster("a", "b").Add("c", [_drive]);
        new MemberDirectories([_drive]).Create(
            new MemberState(3, cluster.Relocate(3, cluster.Find(3)!.Location with { Home = _alias })));

        Assert.Equal(_alias, HostDirectories.Read([_drive], _alias).Metadata?.Path);
    }
}
