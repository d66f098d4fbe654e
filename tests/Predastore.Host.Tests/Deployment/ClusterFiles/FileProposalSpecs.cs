using System.Text;
using Predastore.Host.Config;
using Predastore.Host.Deployment.ClusterFiles;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Restores;
using Predastore.Host.Tests.Config;
using Predastore.Shards.Disk;

namespace Predastore.Host.Tests.Deployment.ClusterFiles;

/// <summary>Cluster files as inputs of the definition.</summary>
public sealed class FileProposalSpecs
{
    private static readonly string Three = Node(1) + Node(2) + Node(3);

    // Three nodes on one host with adjacent ports: a witness, one with a second network, and one without a replica.
    private static readonly string Unusual = "[cluster]\nname = \"main\"\nport = 7002\n"
        + Db(1, "a", 7000) + "data_port = 7003\n" + Db(2, "a", 7001) + "copies_on_disks = false\n"
        + Disk(9, 2, "a-data") + "weight = 3\nzone = \"east\"\nindex_path = \"/ssd\"\n" + Disk(4, 5, "a");

    [Fact]
    public void Import_should_keep_every_entry_and_choose_unused_membership_ports()
    {
        ClusterFile file = Parse(Unusual);
        var stored = ClusterDefinition.Decode(Import(Unusual).Encode());
        ClusterMap view = View(stored, Unusual, 2);
        ClusterFile text = ClusterFile.Parse(
            Encoding.UTF8.GetString(GeneratedClusterFile.TextOf(new(1, stored), ClusterAuthority.CreateRandom())), "generated");

        Assert.Equal(file.Dbs.Select(db => db with { Line = 1, CopiesOnDisks = true }), view.Dbs);
        Assert.False(FileNode.PlanOf(file, view, 2, Sample.FlagsOf("/base").Over(file.Settings)).Self.MirrorsReplica);
        Assert.Equal(file.Storages.Select(disk => disk with { Line = 1 }), view.Storages);
        Assert.Equal(view.Storages, text.Storages.Select(disk => disk with { Line = 1, ControlPort = null }));
        Assert.Equal(file.Nodes.Select(file.ControlOf), text.Nodes.Select(text.ControlOf));
        Assert.Equal(file.SharedDigest(), view.SharedDigest());
        Assert.Equal([7004, 7005, 7006], stored.Members.Select(member => member.Location.Contact.Port));
        Assert.False(stored.HasMembershipPorts);
        Assert.All(file.Nodes, node => Assert.True(Apply(stored, Unusual, node).IsSameAs(stored)));
    }

    [Fact]
    public void Different_files_should_settle_on_what_each_node_says_of_itself()
    {
        uint[] nodes = [1, 2, 3, 4];
        for (int seed = 0; seed < 40; seed++)
        {
            var random = new Random(seed);
            Dictionary<uint, string> files = nodes.ToDictionary(self => self, self => string.Concat(
                nodes.Where(node => node == self || random.Next(4) > 0).Select(node => Node(node, $"h{node}-{random.Next(2)}")
                    + $"weight = {random.Next(1, 4)}\nzone = \"z{random.Next(2)}\"\n")));
            random.Shuffle(nodes);

            ClusterDefinition settled = nodes.Aggregate(Import(Three), (all, node) => Apply(all, files[node], node));

            foreach (uint node in nodes)
            {
                Assert.True(Apply(settled, files[node], node).IsSameAs(settled), $"seed {seed}");
                Assert.Equal(
                    nodes.Order().Select(one => Parse(files[one]).StoragesOf(one)[0]).Select(disk => (disk.Weight, disk.Zone)),
                    View(settled, files[node], node).Storages.Select(disk => (disk.Weight, disk.Zone)));
            }
        }
    }

    [Fact]
    public void Omitted_entries_should_stay_while_their_directories_hold_them()
    {
        ClusterDefinition stored = Import(Three + Disk(7, 1));
        string less = Node(1) + Node(2), noReplica = "[cluster]\nport = 6660\n" + Disk(1, 1) + Disk(7, 1) + Node(2) + Node(3);

        Assert.All([less, noReplica], text => Assert.True(Apply(stored, text, 1).IsSameAs(stored)));
        Assert.Collection(
            Proposal(less, 1).Warnings(stored).Concat(Proposal(noReplica, 1).Warnings(stored)),
            warning => Assert.Contains("disk drain --id 7", warning),
            warning => Assert.Contains("node remove --node 3", warning),
            warning => Assert.Contains("replica remove --node 1", warning));
        Assert.Equal([1u, 7u], Apply(Proposal(Three + Disk(7, 1), 1).Announce(Import(Three)), Three, 1).Find(1)!.Disks);
        Assert.Equal([1u], Proposal(less, 1, holds: false).Apply(stored, _ => false).Find(1)!.Disks);
        Assert.False(Proposal(noReplica, 1, holds: false).Apply(stored, _ => false).Find(1)!.HasReplica);
    }

    [Fact]
    public void Stale_file_should_undo_no_removal()
    {
        ClusterDefinition stored = Import(Three).Remove(3);
        stored = stored.With(stored.Find(2)! with { HasReplica = false });

        Assert.All([1u, 2u, 3u], node => Assert.True(Apply(stored, Three, node).IsSameAs(stored)));
        Assert.Equal([1u, 2u], View(stored, Three + Disk(8, 3), 1).Nodes);
        Assert.Contains("node 3, which was removed", Assert.Single(Proposal(Three, 1).Warnings(stored)));
        Assert.Equal([8u], Apply(stored, Node(1) + Db(3, "h3") + Disk(8, 3), 1).Find(3)!.Disks);
    }

    [Fact]
    public void Host_should_dial_the_address_in_its_file_until_the_node_tells_it_another()
    {
        ClusterDefinition moved = Apply(Import(Three), Node(3, "new"), 3);
        ClusterDefinition forwarded = Apply(Import(Three), Node(3).Replace("9991", "19991"), 3);

        Assert.Equal(("h3", "new"), (View(moved, Three, 1).HostOf(3), View(moved, Three, 1, heard: 3).HostOf(3)));
        Assert.Equal(9991, View(forwarded, Three, 1, heard: 3).DataOf(3).Port);
        Assert.Equal("node-3.invalid", View(Import(Three), Node(1) + Node(4, "h3"), 1).HostOf(3));
    }

    [Fact]
    public void Running_node_should_propose_its_new_disks_but_not_its_new_address_or_paths()
    {
        string edited = Node(1, "new").Replace("disk-1", "moved") + "weight = 2\n" + Disk(7, 1, "new");

        MemberLocation own =
            Proposal(Three, 1).After(FileMembers.Of(Parse(edited))).Apply(Import(Three), _ => false).Find(1)!.Location;

        Assert.Equal("h1", own.Host);
        Assert.Equal([new DiskLayout(2, Path: "disk-1"), new DiskLayout(Path: "disk-7")], own.Layouts!.Values);
    }

    [Fact]
    public void Definition_of_other_hosts_or_of_a_single_server_should_leave_only_its_settings()
    {
        ClusterDefinition stored = Import(Three) with { Settings = new("[s3]", "/etc/s.toml", "r") };
        ClusterDefinition copy = Import(Node(1, "lab"));

        Assert.True(DefinitionImport.Describes(stored, Import(Node(1, "lab") + Node(2)).Members));
        Assert.False(DefinitionImport.Describes(stored, copy.Members));
        Assert.False(DefinitionImport.Describes(stored with { Import = null, IsAlone = true }, stored.Members));
        ClusterDefinition replaced = DefinitionImport.Replace(stored, copy);
        Assert.Equal((copy.Members, stored.Settings, 3u), (replaced.Members, replaced.Settings, replaced.HighestDisk));
    }

    [Fact]
    public void Copy_of_a_node_at_other_addresses_should_forget_the_original_hosts()
    {
        using var temp = new TempFolder();
        var identity = new DiskIdentity(Guid.NewGuid(), IdentityKind.Storage, 1, Guid.NewGuid(), 1, 1);
        IdentityFile.Write(new FileDisk(), Directory.CreateDirectory(temp["node-1/disk-1"]).FullName, identity);

        Assert.Equal(["lab"], Hosts(Import(Three), Node(1, "lab")));
        Assert.Equal(["a", "b", "c"], Hosts(Import(Three), Node(1, "a") + Node(2, "b") + Node(3, "c")));
        Assert.Equal(["new", "h2", "h3"], Hosts(Import(Three), Node(1, "new") + Node(2)));
        Assert.Equal(["new", "j"], Hosts(Joined(Node(1)), Node(1, "new")));

        IEnumerable<string> Hosts(ClusterDefinition saved, string entries)
        {
            saved = saved with { Import = saved.Import! with { Store = identity.ClusterId } };
            FileMemberState.Write(temp["node-1"], new MemberState(1, saved));
            return FileStart.Open(Parse(entries), 1, Sample.FlagsOf(temp.Path)).Definition.Members
                .Select(member => member.Location.Host);
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("[cluster]\nport = 7000\n")]
    public void Recovery_should_know_the_control_port_of_a_joined_host_without_a_replica(string table)
    {
        using var temp = new TempFolder();
        ClusterDefinition joined = Joined(table + Three);
        ClusterMember host = joined.Members[^1] with { HasReplica = false };
        FileMemberState.Write(Directory.CreateDirectory(temp["node-1"]).FullName, new MemberState(1, joined.With(host)));

        ClusterMap all = new FileMember(Parse(table + Three), 1, Sample.FlagsOf(temp.Path)).Complete();

        Assert.Equal(new HostPort("j", PeerPorts.DefaultControl), all.ControlOf(host.Node));
    }

    [Fact]
    public void Removed_host_should_not_bring_its_access_keys_back()
    {
        using var temp = new TempFolder();
        File.WriteAllBytes(temp["key"], new byte[32]);
        ClusterDefinition before = Joined(Node(1) + Node(2));
        var secrets = ClusterSecrets.Create();
        var state = new MemberState(3, before.Remove(1)) { Secrets = secrets.Encrypt(new byte[32]) };
        var member = new LocalMember(new PlainInput(), state, secrets, [temp["key"]]);

        member.Learn([From(2, "current")]);
        MemberReport[] reports = member.Learn([From(1, "revoked")]);

        Assert.Equal("current", Assert.Single(member.Secrets.Accounts!).SecretAccessKey);
        Assert.Null(MemberReport.CommonRoot(reports));

        PeerResponse From(uint node, string secret) => new(Report: new(node, before, false, false, new("admin", secret, ""))
        {
            Accounts = [Parse(Three).Auths[0] with { SecretAccessKey = secret }],
        });
    }

    [Fact]
    public void File_should_override_shared_settings_and_keep_the_paths_of_each()
    {
        var shared = new SharedSettings(
            "[s3]\nstrict_region = true\nslow_request_ms = 5\ncert = \"c\"\nkey = \"k\"\n[metrics]\n"
            + "[backup]\nrepository = \"shared\"\nkeep_last = 1", "/shared/settings.toml", "r");

        SettingValues both = Parse(Three + "[s3]\nport = 443\nslow_request_ms = 9\n[backup]\nrepository = \"own\"").Settings
            .Over(shared.Values());
        BackupTable backup = BackupTable.Of(both)!;

        Assert.Equal(
            (443, true, 9),
            (both.Of(NodeSetting.HttpsPort), both.Of(NodeSetting.StrictRegion), both.Of(NodeSetting.SlowRequestMs)));
        Assert.Equal(("/shared/c", "/etc/own", 0), (both.Of(NodeSetting.Cert), backup.Repository, backup.Keep.Last));
        Assert.True(both.Has(NodeSetting.Metrics));
    }

    [Fact]
    public void Joined_hosts_should_inherit_the_settings_and_the_root_key_from_the_last_file()
    {
        ClusterDefinition mixed = Joined(Node(1)), alone = JoinTerms.Inherit(mixed.Remove(1));
        (AuthEntry[] accounts, RootKey root) = (Offered, new RootKey("new", "new-secret", ""));

        Assert.Same(mixed, JoinTerms.Inherit(mixed));
        Assert.Equal((true, ""), (alone.Settings.Values().Of(NodeSetting.StrictRegion), alone.Import!.Joins!.Toml));
        Assert.Equal(accounts, OfferedAccounts.InForce(accounts, mixed, root));
        Assert.Equal(
            [accounts[0] with { AccessKeyId = "new", SecretAccessKey = "new-secret" }],
            OfferedAccounts.InForce(accounts, alone, root));
    }

    [Fact]
    public void Joined_hosts_should_keep_the_number_of_replicas_odd()
    {
        ClusterDefinition one = Joined("[cluster]\nport = 6660\n" + Node(1) + Disk(2, 2));

        Assert.Equal([true, false, false], one.Members.Select(member => member.HasReplica));
        Assert.Equal([true, false, true, true], one.Add(TestMembers.Host("k")).Members.Select(member => member.HasReplica));
    }

    [Fact]
    public void Only_a_restart_should_outlast_an_unreadable_file()
    {
        using var restart = new CancellationTokenSource();
        using var error = new StringWriter();
        (StartAttempt attempt, ClusterFile running) = (new(restart, error, null), Parse(Three));

        Assert.Throws<StartupException>(() => FileStart.Load("missing.toml", null, 1, attempt));
        Assert.Same(running, FileStart.Load("missing.toml", running, 1, attempt));
        Assert.Contains("missing.toml does not exist", error.ToString());
    }

    [Fact]
    public void Member_file_of_level_5_should_keep_opening()
    {
        byte[] key = new byte[32];
        ClusterDefinition definition = Joined(Unusual + Node(6)).Remove(6);
        ClusterSecrets secrets = ClusterSecrets.Of(definition) with { Accounts = Offered };
        definition = definition.With(definition.Find(2)! with
        {
            IsLeaving = true,
            AcceptsFewer = true,
            IsReplicaRemoved = true,
            LeavingDisks = [9],
        });
        ClusterDefinition server = TestMembers.Cluster("127.0.0.1") with { IsAlone = true, IsSchemeChosen = true };
        server = server.With(server.Members[0] with { Enrollment = "" });

        MemberState state = MemberState.TryDecode(
            Golden("member-level-5", new MemberState(7, definition) { Secrets = secrets.Encrypt(key) }.Encode()))!;

        Assert.Equal(Encoding.UTF8.GetString(definition.Encode()), Encoding.UTF8.GetString(state.Definition.Encode()));
        Assert.Equal(secrets.Seed, ClusterSecrets.Decrypt(state.Secrets, key)!.Seed);
        Assert.Equal(secrets.Accounts, ClusterSecrets.Decrypt(state.Secrets, key)!.Accounts);
        Assert.True(server.IsSameAs(ClusterDefinition.Decode(Golden("definition-level-5", server.Encode()))));
    }

    [Fact]
    public void File_should_take_neither_a_removed_disk_nor_that_of_another_node()
    {
        ClusterDefinition stored = Import(Three) with { Import = new FileImport(Guid.Empty, [], RemovedDisks: [7]) };

        Assert.Equal([1u], Apply(stored, Node(1) + Disk(2, 1) + Disk(7, 1), 1).Find(1)!.Disks);
    }

    [Fact]
    public void Joined_hosts_should_take_access_keys_only_once_all_files_agree()
    {
        AuthEntry[] accounts = Offered;
        var report = new MemberReport(1, Import(Three), true, false, null) { Accounts = accounts };

        Assert.Equal(accounts, OfferedAccounts.Common([report with { Accounts = null }, report, report]));
        Assert.Null(OfferedAccounts.Common([report, report with { Accounts = [accounts[0] with { SecretAccessKey = "new" }] }]));
    }

    private static byte[] Golden(string name, byte[] fresh) => GoldenFile.Read(name, () => fresh);

    private static ClusterDefinition Joined(string entries) => Import(entries).Add(
        TestMembers.Host("j") with { Enrollment = [] }) with
    {
        ImportedCa = "PEM",
        Import = new FileImport(Guid.Empty, [], [], new(1, "main", "[s3]\nstrict_region = true", TransportChoice.Tls, 9992)),
    };

    private static ClusterDefinition Import(string entries) => FileMembers.DefinitionOf(Parse(entries), "id");

    private static AuthEntry[] Offered => [.. Parse(Three).Auths.Select(auth => auth with { Line = 1 })];

    private static ClusterDefinition Apply(ClusterDefinition stored, string entries, uint node)
        => Proposal(entries, node).Apply(stored, _ => false);

    private static ClusterMap View(ClusterDefinition stored, string entries, uint node, uint heard = 0)
        => DefinitionMap.Of(Proposal(entries, node).View(stored, new HashSet<uint> { heard }), "cluster.toml", Parse(entries));

    private static FileProposal Proposal(string entries, uint node, bool holds = true)
    {
        ClusterDefinition listed = Import(entries);
        return new FileProposal(listed.Members, listed.Find(node)!, (_, _) => holds);
    }

    private static ClusterFile Parse(string entries) => ClusterFile.Parse(
        "version = 1\nregion = \"us-east-1\"\n[rs]\ndata = 1\nparity = 0\n[[auth]]\naccess_key_id = \"admin\"\n"
        + $"secret_access_key = \"a-long-secret\"\naccount_id = \"000000000007\"\n{entries}", "/etc/cluster.toml");

    private static string Node(uint node, string? host = null) => Db(node, host ?? $"h{node}") + Disk(node, node, host);

    private static string Db(uint node, string host, int port = 6660)
        => $"[[db]]\nid = {node}\nhost = \"{host}\"\nport = {port}\npath = \"db\"\n";

    private static string Disk(uint id, uint node, string? host = null)
        => $"[[storage]]\nid = {id}\nnode = {node}\nhost = \"{host ?? $"h{node}"}\"\nport = 9991\npath = \"disk-{id}\"\n";
}
