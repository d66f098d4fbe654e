using System.IO.Compression;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Manual;
using Predastore.Cluster.Tests.Migration;
using Predastore.Testing;
using Predastore.Testing.Disk;
using Xunit.Abstractions;
using static Predastore.Cluster.Tests.Permissions.LdapCompany;

namespace Predastore.Cluster.Tests.Permissions;

/// <summary>A real MinIO with a real slapd moves to Predastore in every way, and nobody gains a permission.</summary>
public sealed partial class LdapMigrationSpecs(ITestOutputHelper output) : IDisposable
{
    private const string RemoveGone = $"dn: uid=gone,{Slapd.People}\nchangetype: delete";

    private readonly HttpClient _http = OneServer.Http();
    private readonly TemporaryFolder _folder = new();
    private Slapd? _slapd;
    private OtherStore? _minio;
    private List<string> _allowed = [];

    private string Archive => Path.Combine(_folder.Path, "iam.zip");

    private string Volume => Path.Combine(_folder.Path, "volume");

    [SkippableFact]
    public async Task Live_migration_should_keep_the_access_of_directory_users()
    {
        Caller old = await StartMinioAsync();
        await RecordAsync(old);
        await MigrateAsync(old);
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Script_archive_and_volume_should_keep_the_access_of_directory_users()
    {
        Caller old = await StartMinioAsync();
        using OneServer scripted = Create(), imported = Create();
        await scripted.StartAsync(scripted["data"]);
        await SetUpAsync(RootOf(scripted));
        await RecordAsync(old);
        await scripted.TypeAsync("admin ldap sync");
        await RequireAllowedAsync(scripted, _allowed);
        await RequireKeyRulesAsync(RootOf(scripted));

        await ImportArchiveAsync(old);

        List<string> commands = await LdapMatrix.AllowedCommandsAsync(old);
        _minio!.Stop();
        await imported.StartAsync(imported["data"], "--import-minio", Volume);
        await OptInAsync(imported, await imported.TypeAsync("admin migrate report"));
        Assert.Equal(commands, await LdapMatrix.AllowedCommandsAsync(RootOf(imported)));
        Assert.Equal(4, commands.Count);
    }

    public void Dispose()
    {
        _minio?.Dispose();
        _slapd?.Dispose();
        _http.Dispose();
        _folder.Dispose();
    }

    private static async Task RequireKeyRulesAsync(Caller root)
    {
        // mc insists on a terminal for the login.
        string login = $"$MC idp ldap accesskey create-with-login {root.Url} --access-key own-key --secret-key {Secret}";
        await RequireMcAsync(root, $"printf '%s\\n' alice alice-secret | TERM=dumb script -qec \"{login}\" log");
        string info = await RequireMcAsync(
            root.WithKey("own"), "mc --json idp ldap accesskey info store own-key; mc idp ldap accesskey rm store own-key");
        Assert.Contains($"\"parentUser\":\"{Slapd.DnOf("alice")}\"", info);
        Assert.Equal(403, (await root.WithKey("own").SendAsync("GET /files/team")).Status);

        string entities = await RequireMcAsync(root, $"""
            mc idp ldap policy detach store readwrite --user {Slapd.DnOf("gone")} > /dev/null
            mc --json idp ldap policy entities store --policy readwrite --policy guarded --user alice
            """);
        Assert.All([Slapd.DnOf("bob"), Slapd.Developers], dn => Assert.Contains(dn, entities));
        Assert.DoesNotContain("gone", entities);
        Assert.Contains("s3d admin ldap set", (await McAsync(root, "mc idp ldap info store")).Said);
    }

    private static async Task SetUpAsync(Caller root)
    {
        await RequireMcAsync(root, Setup);
        await LdapMatrix.FillAsync(root);
    }

    private async Task<Caller> StartMinioAsync()
    {
        _slapd = await Slapd.StartAsync();
        _slapd.Modify(Entries);
        _minio = await OtherStore.MinioAsync(Volume, kms: false, more: _slapd.Variables);
        var root = new Caller(_http, _minio.Url, _minio.KeyId, _minio.Secret);
        await SetUpAsync(root);
        return root;
    }

    // MinIO accepts the keys of a removed user until its next sync, and Predastore must not.
    private async Task RecordAsync(Caller old)
    {
        _slapd!.Modify(RemoveGone);
        _allowed = (await LdapMatrix.AllowedAsync(old)).FindAll(one => !one.StartsWith("gone-key", StringComparison.Ordinal));
        output.WriteLine($"{_allowed.Count} of {LdapMatrix.Count} requests must be allowed");
        Assert.InRange(_allowed.Count, LdapMatrix.Count / 4, LdapMatrix.Count / 2);
    }

    private async Task MigrateAsync(Caller old)
    {
        string mapping = $"PUT {LdapMatrix.Admin}set-user-or-group-policy?isGroup=false&userOrGroup=guest&policyName=";
        using OneServer server = Create();
        await server.StartAsync(server["data"]);
        await File.WriteAllTextAsync(server["secret"], Secret);
        await File.WriteAllTextAsync(server["policy"], PageRunner.Read("guides/migration.md").Split("```json")[1].Split('`')[0]);
        await RequireMcAsync(
            old, $"mc admin accesskey create store --access-key migrator --secret-key {Secret} --policy {server["policy"]}");
        await server.TypeAsync(
            $"admin remote set --name old --address {old.Url} --key-id migrator --secret-file {server["secret"]} --plain-http");
        await old.RequireAsync(mapping + "readwrite");
        await RequireMcAsync(old, $"mc idp ldap accesskey create store bob --access-key revoked-key --secret-key {Secret}");
        string report = await server.TypeAsync("admin migrate start --remote old");
        Assert.Matches("uid=gone.*has no access", report);

        await old.RequireAsync(mapping);
        await old.RequireAsync($"DELETE {LdapMatrix.Admin}delete-service-account?accessKey=revoked-key");
        Assert.Matches("(?s)uid=guest.*revoked-key", await server.TypeAsync("admin migrate cutover --remote old"));
        await OptInAsync(server, report);

        string again = await server.TypeAsync("admin migrate start --remote old --replace");
        Assert.Matches("consoleAdmin: .*already enabled.*cn=admins", again);
        Assert.DoesNotContain("Replaced", again);
    }

    private async Task ImportArchiveAsync(Caller old)
    {
        using OneServer server = Create();
        await Task.WhenAll(
            server.StartAsync(server["data"]), RequireMcAsync(old, $"mc admin cluster iam export store; mv *.zip {Archive}"));
        await LdapMatrix.FillAsync(RootOf(server));
        BackdateExpiry();
        string report = await RequireMcAsync(RootOf(server), $"mc admin cluster iam import store {Archive}");
        Assert.Contains("expiring-key (It expired", report);
        await OptInAsync(server, report, without: "expiring-key");
        Assert.Contains("already enabled", await server.TypeAsync($"admin import minio --iam {Archive} --dry-run"));
    }

    // A key of MinIO lasts at least 15 minutes.
    private void BackdateExpiry()
    {
        using ZipArchive zip = ZipFile.Open(Archive, ZipArchiveMode.Update);
        using Stream file = zip.GetEntry("iam-assets/svcaccts.json")!.Open();
        JsonNode keys = JsonNode.Parse(file)!;
        keys["expiring-key"]!["expiration"] = "2020-01-01T00:00:00Z";
        file.SetLength(0);
        using var writer = new StreamWriter(file);
        writer.Write(keys.ToJsonString());
    }

    private async Task OptInAsync(OneServer server, string report, string? without = null)
    {
        output.WriteLine(report);
        Assert.Contains($"all members of group ldap:cn=admins,{Slapd.Groups}", report);
        List<string> expected = _allowed.FindAll(one => one.Split(':')[0] != without);
        await RequireAllowedAsync(server, expected.FindAll(one => !one.Contains(LdapMatrix.Admin, StringComparison.Ordinal)));
        await Task.WhenAll(OptIn().Matches(report).Select(command => server.TypeAsync(command.Groups[1].Value)));
        await RequireAllowedAsync(server, expected);
    }

    private async Task RequireAllowedAsync(OneServer server, List<string> expected)
    {
        List<string> allowed = await LdapMatrix.AllowedAsync(RootOf(server));
        Assert.True(
            allowed.SequenceEqual(expected),
            string.Join('\n', ["Gained:", .. allowed.Except(expected), "Lost:", .. expected.Except(allowed)]));
    }

    private OneServer Create()
    {
        var server = new OneServer();
        foreach ((string name, string value) in _slapd!.Variables)
            server.Variables[name] = value;
        return server;
    }

    private Caller RootOf(OneServer server) => new(_http, server.Url, OneServer.User, OneServer.Password);

    [GeneratedRegex("'s3d (admin policy enable-admin [^']+)'")]
    private static partial Regex OptIn();
}
