using Predastore.Http.Admin;
using Predastore.Http.Policies;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Administrators;

/// <summary>Callers of every kind, each with the routes that must be open to them.</summary>
internal sealed class AdminMatrix(Person root)
{
    public static readonly string[] Everything = [.. AdminRoutes.All.Select(route => route.Key)];

    private static readonly string[] Monitoring =
    [
        "status", "backup/snapshots", "backup/status", "code/show", "events/list", "master-key/list", "move/status",
        "recovery/status", "remote/list", "replica/list", "replication/status", "rewind/status", "site/status", "storage/list",
        "trace/watch", "traffic", "upgrade/status", "usage/list", "usage/noncurrent", "mc GET datausageinfo",
        "mc GET get-bucket-quota", "mc GET info", "mc GET list-remote-targets", "mc GET trace", "compression/status",
        "alert/list", "problem/history", "problem/list", "history", "node/list", "support/cluster", "support/node",
    ];

    private static readonly string[] Operating =
    [
        .. Monitoring, "backup/accept",
        "backup/resume", "census", "code/set", "node/add", "node/maintenance", "node/remove", "replica/add", "replica/promote",
        "replica/remove", "replica/replace", "storage/add", "storage/drain", "storage/remove", "storage/renew", "storage/replace",
        "storage/scrub", "upgrade/finish", "problem/acknowledge", "damage/list", "mc POST service",
    ];

    private readonly Dictionary<string, (Person Caller, string[] Open)> _rows = new()
    {
        ["root"] = (root, Everything),
        ["anonymous"] = (new Person(), []),
    };

    // The callers who are users, and whose key or session has no policy that leaves out the IAM actions on keys.
    private readonly HashSet<string> _users = ["plain", "session", "limited session"];

    public Person this[string name] => _rows[name].Caller;

    public static string Allow(string actions)
        => $$$"""{"Statement": {"Effect": "Allow", "Action": ["{{{actions.Replace(" ", "\", \"")}}}"], "Resource": "*"}}""";

    public void Set(string name, Person caller, params string[] open) => _rows[name] = (caller, open);

    /// <summary>Adds the callers without admin permissions. Every release can create them.</summary>
    public async Task AddOrdinaryAsync(HttpClient node)
    {
        Assert.Equal(200, (await root.SendAsync(node, "PUT", "/data")).Status);
        Assert.Equal(200, (await root.SendAsync(node, "PUT", "/data/object", "confidential")).Status);
        Set("plain", await root.RunAsync(node, "AddUser", "UserName=plain", "MayRead.member.1=data"));
        Set("account root", await root.RunAsync(node, "AddKey"));
        Set("limited root key", await root.RunAsync(node, "AddKey", "MayRead.member.1=data"));
        await AddRootSessionAsync(node);
        await AddUserAsync(node, "star", "AdministratorAccess");
        await root.RunAsync(
            node, "SetPolicy", "PolicyName=not", "PolicyDocument=" + Allow("s3:*").Replace("Action", "NotAction"));
        await AddUserAsync(node, "not-action", "not");
    }

    public async Task AddAdministratorsAsync(HttpClient node)
    {
        await AddUserAsync(node, "monitor", "ClusterMonitoring", Monitoring);
        await AddUserAsync(node, "operator", "ClusterOperator", Operating);
        await AddUserAsync(node, "ann", "ClusterAdministrator", Everything);
        Set("limited key", await root.RunAsync(node, "AddKey", "UserName=ann", "MayRead.member.1=data"));
        await AddOperatorSessionsAsync(node);
    }

    /// <summary>The end of the upgrade to level 6 ends all sessions. Checks that, and replaces them.</summary>
    public async Task SignInAgainAsync(HttpClient node)
    {
        foreach (Person session in _rows.Values.Select(row => row.Caller).Where(caller => caller.Token is not null))
        {
            Assert.Contains("<Code>InvalidToken</Code>", (await session.SendAsync(node, "GET", "/data/object")).Body);
            Assert.Equal(403, (await session.SendAsync(node, "POST", "/_/admin/storage/list", "{}")).Status);
        }

        await AddRootSessionAsync(node);
        if (_rows.ContainsKey("operator"))
            await AddOperatorSessionsAsync(node);
    }

    public async Task AddUserAsync(HttpClient node, string name, string policy, params string[] open)
    {
        _users.Add(name);
        Set(name, await root.RunAsync(node, "AddUser", $"UserName={name}", $"Policies.member.1={policy}"), open);
    }

    /// <summary>The last release tells every administrator that it lacks these routes, instead of denying them.</summary>
    public static string[] AddedRoutes()
    {
        string list = Path.Combine(Checkout.Root, "tests", "Predastore.Host.Tests", "golden", "admin-fields-0.6.0.txt");
        return [.. AdminContracts.All.Select(action => action.Name).Except(File.ReadLines(list))];
    }

    public async Task CheckAsync(HttpClient node, params string[] unknown)
    {
        IEnumerable<string>[] wrong = await Task.WhenAll(_rows.Select(async row =>
        {
            string[] open = await row.Value.Caller.OpenRoutesAsync(node);

            // From version 0.6.0, a user needs no Allow for their own keys. Older nodes of the same cluster refuse those routes.
            IEnumerable<string> own = _users.Contains(row.Key) ? AdminRoutes.OfOwnKeys : [];
            return open.Except(row.Value.Open).Except(own).Except(unknown).Select(route => $"{row.Key} may call {route}")
                .Concat(row.Value.Open.Except(open).Select(route => $"{row.Key} is denied {route}"));
        }));
        Assert.True(wrong.All(lines => !lines.Any()), string.Join('\n', wrong.SelectMany(lines => lines.Take(10))));
    }

    /// <summary>The names of the callers who can read the object.</summary>
    public async Task<string> ReadersAsync(HttpClient node) => string.Join(", ", await _rows.Keys.ToAsyncEnumerable()
        .Where(async (name, _) => (await this[name].SendAsync(node, "GET", "/data/object")).Status == 200).ToListAsync());

    /// <summary>A user with all permissions of the account must not get a key of an administrator.</summary>
    public async Task CheckGuardAsync(HttpClient node) => Assert.Contains(
        AdminRoutes.ManageAdministrators, await this["star"].FormAsync(node, "iam", "Action=CreateAccessKey&UserName=ann"));

    private async Task AddRootSessionAsync(HttpClient node)
        => Set("root session", await root.SessionAsync(node, "&Policy=" + Uri.EscapeDataString(Allow("* admin:*"))));

    private async Task AddOperatorSessionsAsync(HttpClient node)
    {
        Set("session", await this["operator"].SessionAsync(node), Operating);
        string bound = "&Policy=" + Uri.EscapeDataString(Allow("* admin:StorageInfo admin:CreateUser"));
        Set("limited session", await this["operator"].SessionAsync(node, bound), "storage/list");
    }
}
