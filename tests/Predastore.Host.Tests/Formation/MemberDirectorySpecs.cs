using System.Text;
using Predastore.Host.Config;
using Predastore.Host.Formation;
using Predastore.Host.Restores;
using Predastore.Testing.Disk;

namespace Predastore.Host.Tests.Formation;

public sealed class MemberDirectorySpecs : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly string[] _paths;
    private readonly MemberDirectories _directories;
    private readonly MemberState _state;

    public MemberDirectorySpecs()
    {
        _paths = [Path.Combine(_folder.Path, "d1"), Path.Combine(_folder.Path, "d2")];
        _directories = new MemberDirectories(_paths);
        _state = new MemberState(3, TestMembers.Cluster("old-a", "old-b").Add("old-c", _paths));
    }

    [Fact]
    public void Home_that_was_unmounted_for_one_start_should_be_used_again()
    {
        Array.ForEach(_paths, path => Directory.CreateDirectory(MemberDirectories.NodeOf(path, 3)));
        MemberLocation moved = _state.Definition.Find(3)!.Location with { Home = _paths[1] };
        MemberState state = _state with { Definition = _state.Definition.Relocate(3, moved), ConfirmedHome = _paths[0] };

        var found = HostDirectories.Read(_paths, null);
        Assert.Equal(_paths[0], HomeChoice.Of(found, state, new DiskAssignment(found, state.Self, [], _ => null)).Wanted);
    }

    [Fact]
    public void Disk_of_another_node_should_be_refused_and_keep_its_member_file()
    {
        var foreign = new MemberDirectories([_paths[1]]);
        _directories.Create(_state);
        foreign.Create(_state with { Node = 1 });
        _directories.Update(_state, [1]);

        Assert.Equal(1u, foreign.Read()!.Node);
        Assert.Contains("different nodes", Assert.Throws<StartupException>(() => _directories.Read()).Message);
    }

    [Theory]
    [InlineData("old-a", true)]
    [InlineData("old-", false)]
    public void Restore_should_start_a_separate_cluster_only_if_all_hosts_are_new(string edited, bool isSame)
    {
        RestoredMember.PrepareRestore(FileWith(edited), 3)!();

        Assert.Equal(isSame, _directories.Read()!.Definition.Id == _state.Definition.Id);
        Assert.Null(RestoredMember.PrepareRestore(FileWith(edited), 3));
    }

    [Fact]
    public void Restore_should_refuse_member_files_that_lack_a_node_of_the_backup()
    {
        _directories.Create(_state with { Definition = _state.Definition.Remove(1) });

        Assert.Contains(
            "aside", Assert.Throws<StartupException>(() => RestoredMember.PrepareRestore(FileWith("-"), 3)).Message);
    }

    public void Dispose() => _folder.Dispose();

    private ClusterFile FileWith(string editedHosts)
    {
        string text = Encoding.UTF8.GetString(GeneratedClusterFile.TextOf(_state, ClusterAuthority.CreateRandom()));
        string path = Path.Combine(_folder.Path, "cluster.toml");
        File.WriteAllText(path, text.Replace($"host = \"{editedHosts}", "host = \"new"));
        return ClusterFile.Load(path);
    }
}
