using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Deployment.Members;
using Predastore.Shards.Disk;

namespace Predastore.Host.Tests.Deployment.Directories;

/// <summary>What a start makes of its directories. Host a has disks 1 and 2, each on a drive of its own.</summary>
public sealed class DirectoryRuleSpecs
{
    private const string First = "/mnt/d1", Second = "/mnt/d2", Third = "/mnt/d3", Ssd = "/mnt/ssd";

    private static readonly Guid Cluster = Guid.NewGuid();

    private readonly MemberState _state;

    public DirectoryRuleSpecs()
    {
        ClusterDefinition two = TestMembers.Cluster().Add("a", First, Second).Add("b", First, Second);
        var mounts = new[] { First, Second, Ssd }.ToDictionary(path => path, path => Drive(path).Place!);
        _state = new MemberState(1, two.With(two.Members[0] with { Mounts = mounts }));
    }

    private FoundDirectory Home => Disk(First, 1) with { Entries = ["node-1"], HasReplica = true };

    [Theory]
    [InlineData("drive", null)]
    [InlineData("vouched for", null)]
    [InlineData("system disk", "no file system of its own")]
    [InlineData("bare volume", "no file system of its own")]
    [InlineData("typo", "does not exist")]
    [InlineData("fstab", "/etc/fstab")]
    [InlineData("removed disk", "holds disk 9")]
    [InlineData("foreign disk", "belongs to another store")]
    public void Additional_directory_should_become_a_disk_only_on_a_drive_of_its_own(string kind, string? why)
    {
        DiskAssignment disks = Assign(Home, Disk(Second, 2), kind switch
        {
            "drive" => Drive(Third),
            "vouched for" => Bare(Third) with { AllowsUnmounted = true },
            "system disk" => Bare(Third),
            "bare volume" => Drive(Third) with { Place = new(Third, "/srv/disk3") },
            "typo" => Bare(Third) with { Exists = false },
            "fstab" => Bare(Third) with { MissingMount = Third },
            "removed disk" => Disk(Third, 9),
            _ => Drive(Third) with { Disk = 1, Cluster = Guid.NewGuid() },
        });

        Assert.Equal([First, Second], disks.InUse);
        Assert.Equal(why is null ? [Third] : [], disks.Additional);
        Assert.Contains(why ?? "used", disks.Unused.GetValueOrDefault(Third, "used"));
    }

    [Theory]
    [InlineData(Third, true)]
    [InlineData("/media/d3", false)]
    public void Disks_on_one_file_system_should_accept_only_a_sibling(string path, bool isAdded) => Assert.Equal(
        isAdded, Assign(Bare(First) with { Disk = 1 }, Bare(Second) with { Disk = 2 }, Bare(path)).Additional.Contains(path));

    [Fact]
    public void Empty_directory_should_replace_a_disk_only_if_that_is_gone()
    {
        var found = new HostDirectories([Home, Drive(Third)], null);
        var typo = new DiskAssignment(found, _state.Self, [], _ => 2);

        Assert.Equal([First], typo.InUse);
        Assert.Empty(typo.Additional);
        Assert.Contains("--new-disk 2", typo.Fenced[2]);
        Assert.Equal(Third, new DiskAssignment(found, _state.Self, [2], _ => 2).Directories[2]);
        Assert.Equal(Third, Assign(Home, Drive(Third)).Directories[2]);
        Assert.Equal([2u], Assign(Home, Bare(Third)).Omitted);
    }

    [Fact]
    public void New_drive_in_the_slot_of_a_removed_disk_should_get_a_new_id()
    {
        ClusterDefinition removed = _state.Definition.With(_state.Self with { Disks = [1] });

        Assert.Equal([Second], new DiskAssignment(new([Home, Drive(Second)], null), removed.Find(1)!, [], _ => null).Additional);
        Assert.Equal([1u, 5u], AdmissionRules.AddDisks(removed, 1, [(Second, null)]).Find(1)!.Disks);
    }

    [Fact]
    public void Drive_of_another_host_should_be_fenced_even_if_it_has_the_metadata()
    {
        FoundDirectory theirs = Home with { Disk = 3, State = _state with { Node = 2, Serial = 9 } };
        var mixed = new HostDirectories([theirs, Disk(Second, 2)], null);

        Assert.Equal(1u, mixed.WithoutForeign("a").State!.Node);
        Assert.Contains("belongs to node 2", Assign([.. mixed.Data]).Fenced[1]);
        Assert.Equal(new HomeChoice(null, Second, null), Choose(mixed.WithoutForeign("a")));
        Assert.Contains("different nodes", Assert.Throws<StartupException>(() => mixed.WithoutForeign("c")).Message);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Home_should_leave_a_drive_that_is_dead_unmounted_or_omitted(bool isMirrored)
    {
        FoundDirectory other = Disk(Second, 2) with { HasMirror = isMirrored, HasMirrorStamp = isMirrored };
        FoundDirectory[][] firsts =
            [[Home with { Failure = "EIO" }], [Bare(First)], [Bare(First) with { MissingMount = First }], []];

        Assert.All(firsts, first => Assert.Equal(new HomeChoice(null, Second, null), Choose(new([.. first, other], null))));
    }

    [Fact]
    public void Metadata_should_not_move_to_a_bare_mount_point()
    {
        Assert.Equal(new HomeChoice(First, Ssd, null), Choose(new([Home], Drive(Ssd))));
        Assert.Equal(new HomeChoice(First, "/var/lib/s3d", null), Choose(new([Home], Bare("/var/lib/s3d"))));
        Assert.Equal(First, Choose(new([Home], Bare(Ssd))).Wanted);
        Assert.Equal(Second, Choose(new([Disk(Second, 2)], Bare(Ssd))).Wanted);
        Assert.Contains("no longer mounted", Assert.Throws<StartupException>(() => Choose(new([], Bare(Ssd)))).Message);
    }

    [Fact]
    public void Host_without_its_mounts_should_not_be_admitted_as_a_wiped_one()
    {
        Assert.Contains("no longer mounted", Assert.Throws<StartupException>(() => Admit(Bare(First), Bare(Second))).Message);
        Assert.Equal(2, Admit(Drive(First), Drive(Second), Drive(Third)).Members.Count);

        ClusterDefinition Admit(params FoundDirectory[] all) => AdmissionRules.Admit(_state.Definition, TestMembers.Host("a") with
        {
            Directories = [.. all.Select(one => one.Path)],
            Places = all.ToDictionary(one => one.Path, one => one.Place!),
        }, null, default);
    }

    [Fact]
    public void Removed_disk_that_holds_the_metadata_should_get_a_warning()
    {
        var member = new LocalMember(new PlainInput(), _state, ClusterSecrets.Create(), []) { IsProvisional = true };
        var setup = new DirectorySetup(member, [], null, null) { Problems = [], DataHome = First };
        Assert.Empty(setup.Warnings());

        member.Redefine(known => known.With(_state.Self with { Disks = [2] }));

        Assert.Contains($"{First} still holds its metadata", Assert.Single(setup.Warnings()));
    }

    [Fact]
    public void Drive_that_is_a_clone_hangs_or_holds_another_disk_should_not_be_used()
    {
        Assert.Contains("copies of one disk", Assert.Throws<StartupException>(() => Assign(Home, Disk(Second, 1))).Message);
        Assert.Equal([First], Assign(Home, new(Second) { Hangs = true, Failure = "it hangs" }).InUse);
        Assert.Equal([First], Assign(Home, Disk(Second, 9)).InUse);
        Assert.Equal([2u], new DiskAssignment(new([Home, Disk(Third, 9)], null), _state.Self, [2], _ => null).Omitted);
        Assert.Throws<StartupException>(() => Assign(Home, Disk(Second, 2) with { Cluster = Guid.NewGuid() }));
    }

    [Fact]
    public void Single_server_should_prefer_its_only_replica_to_its_recorded_home()
    {
        var found = new HostDirectories(
            [Home with { HasReplica = false }, Disk(Second, 2) with { Entries = ["node-1"], HasReplica = true }], null);
        MemberState sole = _state with { Definition = _state.Definition.Remove(2) };

        Assert.Equal(Second, HomeChoice.Of(found, sole, Assign([.. found.Data])).Current);
        Assert.Equal(First, Choose(found).Current);
    }

    private static FoundDirectory Drive(string path) => new(path) { Exists = true, ParentExists = true, Place = new(path, "/") };

    private static FoundDirectory Bare(string path) => Drive(path) with { Place = new("/", path) };

    private FoundDirectory Disk(string path, uint id) => Drive(path) with { Disk = id, Cluster = Cluster, State = _state };

    private DiskAssignment Assign(params FoundDirectory[] data)
        => new(new HostDirectories(data, null).WithoutForeign("a"), _state.Self, [], _ => null);

    private HomeChoice Choose(HostDirectories found) => HomeChoice.Of(found, _state, Assign([.. found.Data]));
}
