using System.Text;
using System.Text.Json.Nodes;
using Predastore.Cluster.Tests.WholeStore.Checks;
using Predastore.Cluster.Tests.WholeStore.Client;
using Predastore.Cluster.Tests.WholeStore.Model;
using Predastore.Cluster.Tests.WholeStore.Servers;

namespace Predastore.Cluster.Tests.WholeStore.Steps;

/// <summary>Steps that create and revoke users, keys and sessions. Later steps use them all, also the revoked ones.</summary>
internal static class AccessSteps
{
    public static readonly Operation[] All =
    [
        new("users", 4, GrantAsync, "identity/change") { Percent = 60, RunsBeforeUpgrade = true },
        new("sessions", 2, SessionAsync) { RunsBeforeUpgrade = true },
        new("revocation", 3, RevokeAsync) { RunsBeforeUpgrade = true },
        new("leaked keys", 2, LeakAsync) { Fits = deployment => !deployment.Upgrades || deployment.Peer == PeerRole.None },
        new("KMS keys", 2, KmsKeyAsync) { Percent = 60, RunsBeforeUpgrade = true },
    ];

    /// <summary>A token that the store can no longer open is a bad request, as in AWS.</summary>
    public static int[] Denied(Caller caller) => caller.Token is null ? [403] : [400, 403];

    public static Caller AnyCaller(Run run) => run.Random.Chance(65) ? Caller.Root : run.Random.Any(
        [Caller.Root, Caller.Anonymous, .. run.Model.Users.Where(user => !user.IsAdministrator).SelectMany(CallersOf)])!;

    public static IEnumerable<Caller> CallersOf(User user) => user.Sessions.Select(session => session.Caller).Prepend(user.Key);

    /// <summary>Requests temporary credentials. Returns null if the expected status is a refusal.</summary>
    public static async Task<Caller?> NewSessionAsync(Run run, Caller caller, int status)
    {
        Request request = new Request("POST", "") { Caller = caller, Service = "sts" }
            .Sending("Action=GetSessionToken&Version=2011-06-15").With("content-type", "application/x-www-form-urlencoded");
        Response response = Finding.Expect(request, await run.Gateway.SettleAsync(request, run.Random), status);
        return response.IsSuccess
            ? new(response.Field("AccessKeyId"), response.Field("SecretAccessKey")!, response.Field("SessionToken"))
            : null;
    }

    public static Request Identity(string action, params (string Name, string Value)[] parameters)
    {
        var call = new JsonObject
        {
            ["action"] = action,
            ["parameters"] = new JsonObject(parameters.Select(one => KeyValuePair.Create(one.Name, (JsonNode?)one.Value))),
        };
        return new Request("POST", "_", "admin/identity/change") { Body = Encoding.UTF8.GetBytes(call.ToJsonString()) };
    }

    public static async Task ChangeAsync(Run run, Gateway gateway, string action, params (string, string)[] parameters)
    {
        run.Log($"{action} {string.Join(' ', parameters)}");
        Request request = Identity(action, parameters);
        Func<bool> wasCalm = gateway.Site.Trouble.Watch();
        Response response = await gateway.SettleAsync(request, run.Random);
        // The repetition of a request that did take effect finds its work done.
        Finding.Expect(request, response, wasCalm() ? [200] : [200, 404, 409]);
    }

    private static async Task<bool> GrantAsync(Run run)
    {
        User? user = run.Random.Chance(60) ? run.Random.Any(run.Model.Users.Where(one => !one.IsRemoved)) : null;
        if (user is null)
        {
            string name = run.Model.NewName("user");
            user = new User(name, new($"key-{name}", $"secret-of-{name}")) { IsAdministrator = run.Random.Chance(25) };
            (string, string)[] policy = user.IsAdministrator ? [("Policies.member.1", "ClusterAdministrator")] : [];
            await ChangeAsync(
                run, run.Gateway, "SetUser",
                [("UserName", name), ("AccessKeyId", user.Key.KeyId!), ("SecretAccessKey", user.Key.Secret), .. policy]);
            run.Model.Users.Add(user);
        }

        var grant = new Grant(run.AnyBucket()!.Name, run.Random.Of("", "", "a/"), run.Random.Chance(70));
        await ChangeAsync(run, run.Gateway, "GrantRights", ("UserName", user.Name),
            ($"May{(grant.Writes ? "Write" : "Read")}.member.1", grant.Bucket + (grant.Prefix == "" ? "" : "/" + grant.Prefix)));
        user.Grants.Add(grant);
        return true;
    }

    private static async Task<bool> SessionAsync(Run run)
    {
        if (run.Random.Any(run.Model.Users.Where(one => !one.IsAdministrator)) is not { } user
            || await NewSessionAsync(run, user.Key, run.Model.Holder(user.Key) is null ? 403 : 200) is not { } session)
            return false;
        user.Sessions.Add((session, true));
        return true;
    }

    private static async Task<bool> RevokeAsync(Run run)
    {
        if (run.Random.Any(run.Model.Users.Where(one => !one.IsRemoved)) is not { } user)
            return false;

        // Requests that run beside the revocation must not leave the old permissions in a cache.
        Grant grant = user.Grants[0];
        Request ListingOf(Caller caller) => new Request("GET", grant.Bucket) { Caller = caller }.Ask("prefix", grant.Prefix);
        using var revoked = new CancellationTokenSource();
        Task load = Task.WhenAll(run.Site.Healthy.SelectMany(_ => CallersOf(user), async (host, caller) =>
        {
            while (!revoked.IsCancellationRequested && !(await run.Gateway.SendAsync(ListingOf(caller), host)).IsUnknown)
                await Task.Yield();
        }));
        try
        {
            await WithdrawAsync(run, user);
        }
        finally
        {
            await revoked.CancelAsync();
        }

        foreach (Caller caller in CallersOf(user).Where(caller => run.Model.Holder(caller) is null or { IsDenied: true }))
        {
            foreach (Member host in run.Site.Healthy)
            {
                if (await run.Gateway.SendAsync(ListingOf(caller), host) is { IsUnknown: false } response
                    && run.Model.Buckets.Exists(bucket => bucket.Name == grant.Bucket))
                    Finding.Expect(ListingOf(caller), response, Denied(caller));
            }
        }

        await load;
        return true;
    }

    private static async Task WithdrawAsync(Run run, User user)
    {
        user.Changes++;
        switch (run.Random.Next(6))
        {
            case 2 when !user.IsAdministrator:
                const string DenyAll = """{"Statement": {"Effect": "Deny", "Action": "s3:*", "Resource": "*"}}""";
                (string, string)[] policy = [("UserName", user.Name), ("PolicyName", "none")];
                await (user.IsDenied ? ChangeAsync(run, run.Gateway, "DeleteUserPolicy", policy)
                    : ChangeAsync(run, run.Gateway, "PutUserPolicy", [.. policy, ("PolicyDocument", DenyAll)]));
                user.IsDenied = !user.IsDenied;
                break;
            case 0:
                await ChangeAsync(run, run.Gateway, "RemoveUser", ("UserName", user.Name));
                user.IsRemoved = true;
                break;
            case 1:
                await ChangeAsync(run, run.Gateway, "EndSessions", ("UserName", user.Name));
                user.EndSessions();
                break;
            default:
                user.IsEnabled = !user.IsEnabled;
                user.EndSessions();
                await ChangeAsync(
                    run, run.Gateway, "SetKeyStatus", ("AccessKeyId", user.Key.KeyId!),
                    ("Status", user.IsEnabled ? "Active" : "Inactive"));
                break;
        }
    }

    // Whoever has stolen a key makes another one with it. The revocation must end both.
    private static async Task<bool> LeakAsync(Run run)
    {
        if (run.Random.Any(run.Model.Users.Where(one => run.Model.Holder(one.Key) is not null)) is not { } user)
            return false;
        Request create = new Request("POST", "") { Caller = user.Key, Service = "iam" }
            .Sending("Action=CreateAccessKey&Version=2010-05-08").With("content-type", "application/x-www-form-urlencoded");
        Response made = Finding.Expect(create, await run.Gateway.SettleAsync(create, run.Random), 200);
        var thief = new Caller(made.Field("AccessKeyId"), made.Field("SecretAccessKey")!);

        user.Changes++;
        user.IsEnabled = false;
        user.EndSessions();
        await ChangeAsync(run, run.Gateway, "SetKeyStatus", ("AccessKeyId", user.Key.KeyId!), ("Status", "Inactive"));

        var listing = new Request("GET", "") { Caller = thief };
        Finding.Expect(listing, await run.Gateway.SettleAsync(listing, run.Random), 403);
        return true;
    }

    private static async Task<bool> KmsKeyAsync(Run run)
    {
        if (run.Model.KmsKeys.Count >= 2)
            return false;
        string name = run.Model.NewName("kms");
        if (run.Deployment.Peer == PeerRole.ReplicationTarget)
            await ChangeAsync(run, await PeerSteps.HealthyAsync(run), "CreateEncryptionKey", ("KeyName", name));
        await ChangeAsync(run, run.Gateway, "CreateEncryptionKey", ("KeyName", name));
        run.Model.KmsKeys.Add(name);
        return true;
    }
}
