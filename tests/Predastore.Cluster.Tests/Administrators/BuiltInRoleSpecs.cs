using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Administrators;

/// <summary>Tries each cell of the table of built-in policies in SECURITY.md.</summary>
public sealed class BuiltInRoleSpecs
{
    [Fact]
    public async Task Each_built_in_policy_should_allow_exactly_what_its_row_says()
    {
        using var server = new OneServer();
        await server.StartAsync(server["data"]);
        using HttpClient node = OneServer.Http();
        node.BaseAddress = new Uri(server.Url);
        var root = new Person(OneServer.User, OneServer.Password);
        Assert.Equal(200, (await root.SendAsync(node, "PUT", "/data")).Status);
        Assert.Equal(200, (await root.SendAsync(node, "PUT", "/data/object", "text")).Status);
        await root.RunAsync(node, "AddUser", "UserName=ann", "Policies.member.1=ClusterAdministrator");
        await root.RunAsync(node, "AddUser", "UserName=bob", "MayWrite.member.1=data");
        Dictionary<string, Func<Person, Task<bool>>> columns = new()
        {
            ["Read objects"] = one => SendsAsync(one, "GET", "/data/object"),
            ["Write objects"] = one => SendsAsync(one, "PUT", "/data/other", "text"),
            ["List users"] = async one => (await one.FormAsync(node, "iam", "Action=ListUsers")).Contains("<UserName>bob"),
            ["Create keys of users"] = one => CreatesKeyAsync(one, "bob"),
            ["Status and traces"] = async one
                => await SendsAsync(one, "GET", "/_/status") && await SendsAsync(one, "POST", "/_/admin/traffic", "{}"),
            ["Disks and nodes"] = one => SendsAsync(one, "POST", "/_/admin/storage/scrub", "{}"),
            ["Download backups"] = one => SendsAsync(one, "POST", "/_/admin/backup/metadata", "{}"),
            ["Create keys of administrators"] = one => CreatesKeyAsync(one, "ann"),
        };

        string[][] table = [.. File.ReadLines(Path.Combine(AppContext.BaseDirectory, "SECURITY.md"))
            .SkipWhile(line => !line.StartsWith("| Built-in policy")).TakeWhile(line => line.StartsWith('|'))
            .Select(line => line.Trim('|').Split('|', StringSplitOptions.TrimEntries))];
        Assert.Equal(columns.Keys, table[0][1..]);
        Assert.Equal(8, table[2..].Length);
        foreach (string[] row in table[2..])
        {
            string policy = row[0].Trim('`');
            Person holder = await root.RunAsync(node, "AddUser", $"UserName={policy}", $"Policies.member.1={policy}");
            List<string> seen = [row[0]];
            foreach (Func<Person, Task<bool>> attempt in columns.Values)
                seen.Add(await attempt(holder) ? "yes" : "");
            Assert.Equal(string.Join('|', row), string.Join('|', seen));
        }

        async Task<bool> SendsAsync(Person caller, string method, string path, string body = "")
        {
            (int status, string response) = await caller.SendAsync(node, method, path, body);
            Assert.True(status is 200 or 403, $"{path}: {status} {response}");
            return status == 200;
        }

        async Task<bool> CreatesKeyAsync(Person caller, string user)
            => (await caller.TryAsync(node, "AddKey", $"UserName={user}")).Status == 200
                || (await caller.FormAsync(node, "iam", $"Action=CreateAccessKey&UserName={user}")).Contains("<Secret");
    }
}
