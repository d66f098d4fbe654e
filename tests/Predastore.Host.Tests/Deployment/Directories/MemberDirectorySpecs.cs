using System.Text;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Restores;
using Predastore.Testing.Disk;

namespace Predastore.Host.Tests.Deployment.Directories;

public sealed class MemberDirectorySpecs : FolderSpecs
{
    private readonly string[] _paths;
    private readonly MemberDirectories _directories;
    private readonly MemberState _state;

    public MemberDirectorySpecs()
    {
        _paths = [Path.Combine(Temp.Path, "d1"), Path.Combine(Temp.Path, "d2")];
        _directories = new MemberDirectories(_paths);
        _state = new MemberState(3, TestMembers.Cluster("old-a", "old-b").Add("old-c", _paths));
    }

    [Fact]
    public void Home_that_was_unmounted_for_one_start_should_be_used_again()
    {
        Array.ForEach(_paths, path => Directory.CreateDirectory(StorePaths.NodeOf(path, 3)));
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
        _directories.Update(_state, ClusterAuthority.CreateRandom());

        Assert.Equal(1u, foreign.Read()!.Node);
        Assert.Contains("different nodes", Assert.Throws<StartupException>(() => _directories.Read()).Message);
    }

    [Theory]
    [InlineData("old-a", true)]
    [InlineData("old-", false)]
    public void Restore_should_start_a_separate_cluster_only_if_all_hosts_are_new(string edited, bool isSame)
    {
        MemberState restored = SavedMembers.InFile(_state, FileWith(edited), 3);
        _directories.Create(restored);

        Assert.Equal(isSame, restored.Definition.Id == _state.Definition.Id);
        using RestoreTarget again = Open(FileWith(edited));
        Assert.Equal(2, again.Disks.Count);
    }

    [Fact]
    public void Restore_should_accept_a_replica_on_a_disk_that_was_removed()
    {
        MemberState state = _state with { Definition = _state.Definition.With(_state.Self with { Disks = [4] }) };

        using RestoreTarget target = Open(FileWith("-", state));

        Assert.Equal(StorePaths.DbOf(_paths[0], 3), target.MetadataDirectory);
        Assert.Equal(_paths[0], SavedMembers.InFile(state, FileWith("-", state), 3).Self.Location.Home);
        Assert.Equal([StorePaths.DiskOf(_paths[1])], target.Disks.Values);
    }

    [Fact]
    public void Recovery_from_a_backup_should_need_every_directory_and_every_new_address()
    {
        Assert.Contains("that many directories", Refusal([_paths[0]], []));
        Assert.Contains("an address for each", Refusal(_paths, ["lab-a", "lab-b"]));

        string Refusal(string[] directories, string[] hosts)
            => Assert.Throws<StartupException>(() => SavedMembers.OnHost(_state, 3, directories, null, hosts)).Message;
    }

    [Fact]
    public void Recovery_should_find_the_replica_that_a_move_has_set_aside()
    {
        string replica = Path.Combine($"{StorePaths.NodeOf(_paths[0], 3)}.set-aside-1f", "db");
        Directory.CreateDirectory(Path.Combine(replica, "journal"));

        using RestoreTarget target = Open(FileWith("-"));

        Assert.Equal([replica], target.SetAside);
    }

    [Fact]
    public void Client_should_find_the_server_of_a_generated_file_and_leave_the_AWS_variables_to_the_backup()
    {
        Dictionary<string, string> variables = new() { ["AWS_ENDPOINT_URL"] = "https://backups", ["AWS_ACCESS_KEY_ID"] = "b" };
        Assert.Contains("was generated", Assert.Throws<StartupException>(Resolve).Message);

        (variables[RootKey.User], variables[RootKey.Password]) = ("admin", "a-long-secret");
        Assert.Equal((9000, "admin"), (Resolve().Endpoints.Single().Port, Resolve().Credentials.AccessKeyId));

        StatusTarget Resolve() => StatusTarget.Resolve(
            FileWith("-"), new TargetFlags { FindServer = own => new ThisHost(own, null).FindServer() },
            variables.GetValueOrDefault);
    }

    [Fact]
    public void Restore_should_refuse_member_files_that_lack_a_node_of_the_backup()
    {
        _directories.Create(_state with { Definition = _state.Definition.Remove(1) });

        Assert.Contains(
            "aside", Assert.Throws<StartupException>(() => Open(FileWith("-"))).Message);
    }

    private static RestoreTarget Open(ClusterFile file) => RestoreTargets.OfNode(file, 3, SettingValues.None, false);

    private ClusterFile FileWith(string editedHosts, MemberState? state = null)
    {
        string text = Encoding.UTF8.GetString(GeneratedClusterFile.TextOf(state ?? _state, ClusterAuthority.CreateRandom()));
        string path = Path.Combine(Temp.Path, "cluster.toml");
        File.WriteAllText(path, text.Replace($"host = \"{editedHosts}", "host = \"new"));
        return ClusterFile.Load(path);
    }
}
