using Predastore.Cluster.Tests.Events;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Cluster.Tests.Sites;
using Predastore.Cluster.Tests.Upgrades;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Administrators;

public sealed class AdminMatrixSpecs(ITestOutputHelper output)
{
    private const string Readers = "root, plain, account root, limited root key, root session, star";

    private static readonly Person Root = new(ClusterFolder.AccessKeyId, ClusterFolder.SecretAccessKey);
    private static readonly string[] Grant = ["UserName=plain", "Policies.member.1=ClusterMonitoring"];

    [Fact]
    public async Task Permissions_should_hold_on_a_server_and_after_a_restore()
    {
        using var server = new OneServer();
        await server.StartAsync(server["data"]);
        using HttpClient node = OneServer.Http(), restored = OneServer.Http();
        node.BaseAddress = new Uri(server.Url);
        var matrix = new AdminMatrix(new Person(OneServer.User, OneServer.Password));
        await matrix.AddOrdinaryAsync(node);
        await matrix.AddAdministratorsAsync(node);
        await matrix.CheckAsync(node);
        IReadOnlyList<string> ofOwnKeys = Http.Policies.AdminRoutes.OfOwnKeys;
        Assert.Equal(ofOwnKeys.Order(), (await matrix["plain"].OpenRoutesAsync(node)).Order());
        Assert.Equal(
            ofOwnKeys.Except(["mc DELETE delete-service-account"]).Append("storage/list").Order(),
            (await matrix["limited session"].OpenRoutesAsync(node)).Order());

        Assert.Contains("user/monitor may not perform admin:Heal", await TypeAsync("monitor", "admin disk scrub", 5));
        Assert.Contains("user/plain may not perform admin:ServerInfo", await TypeAsync("plain", "status", 5));
        Assert.Contains("may not perform admin:ListUsers", await TypeAsync("operator", "admin user list", 5));
        await matrix["root"].RunAsync(node, "SetPolicy", "PolicyName=r", "PolicyDocument=" + AdminMatrix.Allow("admin:Recover"));
        Person rescuer = await matrix["root"].RunAsync(node, "AddUser", "UserName=rescuer", "Policies.member.1=r");
        Assert.Contains("admin:ManageAdministrators",
            (await rescuer.SendAsync(node, "POST", "/_/admin/recovery/accept-clock", """{"resetTimestamps": true}""")).Body);
        Assert.Contains("ClusterOperator", await TypeAsync("ann", "admin access administrators"));
        Assert.Contains("yes:", await TypeAsync("ann", "admin access explain --user operator --action admin:Heal"));
        await TypeAsync("ann", "admin quota set --bucket data --bytes 1GiB");
        Assert.Contains("administrator arn:aws:iam::123456789012:user/ann", await TypeAsync("ann", "admin audit --json"));
        (int status, string refusal) = await matrix["ann"].SendAsync(
            node, "POST", "/_/admin/settings/set", """{"toml": "[backup]\nrepository = \"/mnt/backups\"\nevery = \"1d\""}""");
        Assert.True(status == 409 && refusal.Contains("host"), refusal);

        await TypeAsync(
            "ann", "admin events set --name hook --kind webhook --address http://127.0.0.1:1/secret-path --skip-test");
        Assert.Contains("\"http://127.0.0.1:1\"", await TypeAsync("session", "admin events list --json"));

        await server.Hosts.ConfirmKeyAsync();
        await TypeAsync("ann", $"admin backup --out {server["backup"]}");
        Assert.All(Directory.GetFiles(server["backup"]).Select(File.ReadAllText), text => Assert.DoesNotContain(
            ["confidential", OneServer.Password, matrix["ann"].Secret], secret => text.Contains(secret)));
        await server.Process.KillAsync();
        string[] words = [server["new"], "--encryption-key-file", server["data/_predastore/master.key"]];
        await server.RunAsync(["restore", "server", .. words, "--from", server["backup"], "--accept-loss"]);
        await server.StartAsync(words);
        restored.BaseAddress = new Uri(server.Url);
        await matrix.CheckAsync(restored);
        await matrix.CheckGuardAsync(restored);
        Assert.Equal(Readers + ", ann, limited key", await matrix.ReadersAsync(restored));

        async Task<string> TypeAsync(string who, string line, int exit = 0)
        {
            CommandResult result = await S3dProcess.RunAsync(line.Split(' '), new Dictionary<string, string>
            {
                ["AWS_ENDPOINT_URL"] = server.Url,
                ["AWS_ACCESS_KEY_ID"] = matrix[who].Id!,
                ["AWS_SECRET_ACCESS_KEY"] = matrix[who].Secret,
                ["AWS_SESSION_TOKEN"] = matrix[who].Token ?? "of another tool",
            });
            Assert.True(result.ExitCode == exit, $"{line}: {result}");
            return result.Output + result.Error;
        }
    }

    [SkippableFact]
    public async Task Rolling_upgrade_should_change_no_decision()
    {
        ClusterShape shape = ClusterShape.Three with { Program = OlderPrograms.Require(OlderPrograms.Last) };
        await ServerHosts.RunAsync(shape, output, async cluster =>
        {
            await cluster.WaitLevelAsync();
            var matrix = new AdminMatrix(Root);
            await matrix.AddOrdinaryAsync(cluster.Http());
            await matrix.AddAdministratorsAsync(cluster.Http());
            foreach (int node in cluster.Nodes)
            {
                await UpgradeSpecs.StepAsync(cluster, new UpgradeStep(node, Stop.Orderly, IsNew: true));
                await matrix.CheckAsync(cluster.Http(node));
            }

            // The sessions of the last release stay valid.
            await new ClusterAdmin(cluster).FinishUpgradeAsync();
            await matrix.CheckAsync(cluster.Http(1));
            Assert.Equal(Readers + ", ann, limited key", await matrix.ReadersAsync(cluster.Http(2)));

            // Without a quorum, nobody can tell whether a key was revoked.
            await cluster.KillAsync(1, 3);
            Assert.Equal(503, (await matrix["ann"].SendAsync(cluster.Http(2), "GET", "/_/status")).Status);
            Assert.Equal(200, (await Root.SendAsync(cluster.Http(2), "GET", "/_/status")).Status);
        });
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Upgrade_from_level_4_should_make_nobody_an_administrator()
    {
        ClusterShape shape = ClusterShape.ThreeOfFile with { Program = OlderPrograms.Require(OlderPrograms.LevelFour) };
        await ServerHosts.RunAsync(shape, output, async cluster =>
        {
            var matrix = new AdminMatrix(Root);
            await matrix.AddOrdinaryAsync(cluster.Http());
            string document = "PolicyDocument=" + AdminMatrix.Allow("admin:* rewind:* rewind:Restore s3:*");
            await Root.RunAsync(cluster.Http(), "SetPolicy", "PolicyName=old", document);
            await matrix.AddUserAsync(cluster.Http(), "old", "old");
            foreach (int node in cluster.Nodes)
            {
                await CheckAsync(node);
                await UpgradeSpecs.StepAsync(cluster, new UpgradeStep(node, Stop.Orderly, IsNew: true));
                Assert.Contains("upgrade finish", (await Root.TryAsync(cluster.Http(node), "GrantRights", Grant)).Body);
                await CheckAsync(node);
            }

            await new ClusterAdmin(cluster).FinishUpgradeAsync();
            await matrix.SignInAgainAsync(cluster.Http(1));
            await CheckAsync(1);
            await cluster.Admin.AdminAsync("policy", "enable-admin", "--name", "old");
            matrix.Set("old", matrix["old"], AdminMatrix.Everything);
            await matrix.AddAdministratorsAsync(cluster.Http(1));
            await matrix.CheckAsync(cluster.Http(2));
            await Root.RunAsync(cluster.Http(1), "DisableAdminPolicy", "PolicyName=old");
            Assert.Equal(403, (await matrix["old"].SendAsync(cluster.Http(2), "GET", "/_/status")).Status);

            async Task CheckAsync(int node)
            {
                await matrix.CheckAsync(cluster.Http(node));
                Assert.Equal(Readers + ", old", await matrix.ReadersAsync(cluster.Http(node)));
            }
        });
    }

    [SkippableFact]
    public Task Sites_of_this_program_and_the_last_release_should_follow_each_other()
        => TwoSites.RunAsync(OneNodeOf(OlderPrograms.Require(OlderPrograms.Last)), output, async sites =>
        {
            (Site newer, Site older) = (sites.Here, sites.There);
            await sites.JoinAsync();
            await UpgradeAsync(newer.Cluster);
            var matrix = new AdminMatrix(Root);
            await matrix.AddOrdinaryAsync(newer.Cluster.Http());
            await matrix.AddAdministratorsAsync(newer.Cluster.Http());
            await newer.BucketAsync("mixed");
            await ReplicateAsync(newer, older, "to the older standby");
            await matrix.CheckAsync(older.Cluster.Http(), AdminMatrix.AddedRoutes());

            await newer.AdminAsync("site switchover");
            await Root.RunAsync(
                older.Cluster.Http(), "SetPolicy", "PolicyName=late", "PolicyDocument=" + AdminMatrix.Allow("s3:*"));
            await matrix.AddUserAsync(older.Cluster.Http(), "late", "late");
            await ReplicateAsync(older, newer, "to the newer standby");

            await older.KillAsync();
            HttpClient standby = newer.Cluster.Http();
            Assert.Equal(200, (await matrix["ann"].SendAsync(standby, "POST", "/_/admin/site/promote", "{}")).Status);
            await matrix.CheckAsync(standby);
            Assert.Contains("late", await matrix.ReadersAsync(standby));
            await matrix.CheckGuardAsync(standby);
            await matrix["ann"].RunAsync(standby, "GrantRights", Grant);
        });

    [SkippableFact]
    [Trait("Tier", "Long")]
    public Task Standby_should_get_administrators_only_once_it_enforces_their_permissions()
        => TwoSites.RunAsync(OneNodeOf(OlderPrograms.Require(OlderPrograms.LevelFour)), output, async sites =>
        {
            (HttpClient primary, HttpClient standby) = (sites.Here.Cluster.Http(), sites.There.Cluster.Http());
            await sites.JoinAsync();
            await UpgradeAsync(sites.Here.Cluster);
            var matrix = new AdminMatrix(Root);
            await matrix.AddOrdinaryAsync(primary);
            Assert.Contains("at both sites", (await Root.TryAsync(primary, "GrantRights", Grant)).Body);
            Assert.Contains("<Secret", await matrix["star"].FormAsync(primary, "iam", "Action=CreateAccessKey&UserName=plain"));
            await TwoSites.CaughtUpAsync(sites.There);
            Assert.Equal(Readers, await matrix.ReadersAsync(standby));

            await UpgradeAsync(sites.There.Cluster);
            await Wait.UntilAsync(
                async () => (await Root.TryAsync(primary, "EnableAdminPolicy", "PolicyName=not")).Status == 200,
                Site.Limit, "the primary knows the level of the standby");
            await matrix.AddAdministratorsAsync(primary);
            await TwoSites.CaughtUpAsync(sites.There);
            await matrix.CheckAsync(standby);
        });

    private static ClusterShape OneNodeOf(string program) => new(1, 1, 0) { Program = program, HasFile = true };

    private static async Task ReplicateAsync(Site primary, Site standby, string key)
    {
        await primary.S3.WriteAsync("mixed", key, new string('x', 200_000));
        await primary.S3.WriteAsync("mixed", key, key);
        await primary.S3.PutObjectTaggingAsync(
            new() { BucketName = "mixed", Key = key, Tagging = new() { TagSet = [new() { Key = "sent", Value = "yes" }] } });
        await primary.S3.DeleteObjectAsync("mixed", key);
        await TwoSites.CaughtUpAsync(standby);
        Assert.Equal(await PictureAsync(primary), await PictureAsync(standby));

        static async Task<string[]> PictureAsync(Site site)
            => [.. (await ClusterPicture.TakeAsync(site.S3)).Where(line => line.Contains(" mixed/"))];
    }

    private static async Task UpgradeAsync(ServerHosts cluster)
    {
        await UpgradeSpecs.StepAsync(cluster, new UpgradeStep(1, Stop.Orderly, IsNew: true));
        await new ClusterAdmin(cluster).FinishUpgradeAsync();
    }
}
