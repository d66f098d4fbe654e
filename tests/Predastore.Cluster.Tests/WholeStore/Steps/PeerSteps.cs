using System.Text.Json.Nodes;
using Predastore.Cluster.Tests.WholeStore.Checks;
using Predastore.Cluster.Tests.WholeStore.Client;
using Predastore.Cluster.Tests.WholeStore.Model;
using Predastore.Cluster.Tests.WholeStore.Servers;

namespace Predastore.Cluster.Tests.WholeStore.Steps;

/// <summary>Steps with a second store that is a standby site or a replication target.</summary>
internal static class PeerSteps
{
    public static readonly Operation[] All =
    [
        new("peer outage", 2, OutageAsync)
        {
            Seconds = 3, Fits = one => one.Peer is PeerRole.Standby or PeerRole.ReplicationTarget,
        },
        new("compare peer", 1, CompareAsync, "remote/accept remote/set site/join replication")
        {
            Seconds = 5, NeedsHealth = true, Fits = one => one.Peer is PeerRole.Standby or PeerRole.ReplicationTarget,
        },
        new("switchover", 1, SwitchAsync, "site/switch")
        {
            Seconds = 8, NeedsHealth = true, Fits = one => one.Peer == PeerRole.Standby,
        },
        new("failover", 1, FailOverAsync, "site/promote site/rejoin")
        {
            Seconds = 25, NeedsHealth = true, Fits = one => one.Peer == PeerRole.Standby,
        },
        new("revocation during a failover", 1, RevokeAndFailOverAsync)
        {
            Seconds = 25, Percent = 80, NeedsHealth = true, Fits = one => one.Peer == PeerRole.Standby,
        },
        new("replication commands", 2, SteerAsync, "replication/pause replication/resume replication/resend replication/verify")
        {
            Fits = one => one.Peer == PeerRole.ReplicationTarget,
        },
    ];

    public static async Task ConnectAsync(Run run)
    {
        if (run.Peer is not { } peer)
            return;
        PeerRole role = run.Deployment.Peer;
        string trust = TrustOf(run);
        string secret = run.Machines.Hosts.PathOf("peer.secret");
        string account = (string)(await run.Gateway.ReadAdminAsync("usage/list"))["buckets"]![0]!["account"]!;
        JsonNode? issued = role == PeerRole.MigrationSource ? null : JsonNode.Parse(
            await peer.AdminAsync(
                $"remote accept --name main --json {(role == PeerRole.Standby ? "--site" : "--bucket copy --deletes")}"));
        await File.WriteAllTextAsync(secret, (string?)issued?["secret"] ?? Caller.Root.Secret);
        await run.Gateway.AdminAsync(
            $"remote set --name peer --address {peer.Site.Url(peer.Site.Hosts[0])} {trust} --secret-file {secret} "
            + $"--key-id {issued?["key"]!["keyId"] ?? Caller.Root.KeyId}"
            + (role == PeerRole.ReplicationTarget ? $" --allow {account}:copy --deletes" : ""));
        if (role == PeerRole.Standby)
            await run.Gateway.AdminAsync($"site join --remote peer --address {run.Site.Url(run.Site.Hosts[0])} {trust}");
        if (role != PeerRole.ReplicationTarget)
            return;
        var source = new Bucket("source") { Versioning = Versioning.Enabled, IsReplicated = true };
        if (run.Deployment.Minio is null)
            await BucketSteps.CreateAsync(run, source);
        await peer.MustAsync(new Request("PUT", "copy"));
        await peer.MustAsync(BucketSteps.VersioningOf(source with { Name = "copy" }));
        await run.Gateway.MustAsync(new Request("PUT", source.Name).Ask("replication").Sending(
            $"<ReplicationConfiguration><Role>arn:aws:iam::{account}:role/any</Role><Rule><Status>Enabled</Status>"
            + "<Priority>1</Priority><Filter></Filter><DeleteMarkerReplication><Status>Enabled</Status></DeleteMarkerReplication>"
            + "<Destination><Bucket>arn:aws:s3:::peer/copy</Bucket></Destination></Rule></ReplicationConfiguration>"));
    }

    /// <summary>Gives the source of a migration its access key, or one that it does not know.</summary>
    public static Task SetRemoteAsync(Run run, bool isUsable) => run.Gateway.AdminAsync(
        $"remote set --name peer --address {run.Peer!.Site.Url(run.Peer.Site.Hosts[0])} {TrustOf(run)} --skip-test "
        + $"--secret-file {run.Machines.Hosts.PathOf("peer.secret")} --key-id {(isUsable ? Caller.Root.KeyId : "nobody")}");

    public static async Task<Gateway> HealthyAsync(Run run)
    {
        await run.Peer!.HealAsync();
        return run.Peer!;
    }

    /// <summary>Waits until a standby or a replication target holds what the model does.</summary>
    public static async Task<bool> CompareAsync(Run run)
    {
        if (run.Deployment.Peer is not (PeerRole.Standby or PeerRole.ReplicationTarget))
            return false;
        var observer = new Observer(await HealthyAsync(run), run.Model) { IsFollowing = true, LacksUnconverted = true };
        Bucket? source = run.Model.Buckets.Find(bucket => bucket.IsReplicated);
        if (source is not null)
            await run.Gateway.AdminAsync($"replication resume --bucket {source.Name}");
        // Failed versions are retried at least every five minutes.
        await Finding.UnlessWithinAsync(330, "the peer does not catch up", ()
            => source is null ? observer.DifferenceAsync(run.Model.Buckets)
                : observer.DifferenceAsync(source, "copy", comparesSettings: false));
        if (source is not { Keys.IsEmpty: false, IsMigrating: false })
            return true;

        // The comparison skips the versions whose arrival the source has not recorded yet.
        DateTime now = DateTime.UtcNow;
        await Finding.UnlessWithinAsync(330, "the peer does not catch up", async ()
            => (await run.Gateway.ReadAdminAsync("replication/status"))["outgoing"]![0]! is var link
                && (DateTimeOffset?)link["completeUntil"] > now ? null : link.ToJsonString());
        await run.Gateway.AdminAsync($"replication verify --bucket {source.Name} --deep --wait --timeout 55");
        return true;
    }

    private static string TrustOf(Run run) => run.Machines.CaFile is { } file ? $"--ca {file}" : "--plain-http";

    private static async Task<bool> OutageAsync(Run run)
    {
        Site site = run.Peer!.Site;
        if (site.Trouble.Fault is not null)
            return await HealthyAsync(run) is not null;
        await HealthyAsync(run);
        (Member host, bool kills) = (site.Hosts[0], run.Random.Chance(50));
        run.Log($"host {host.Number} of the peer is {(kills ? "killed" : "paused")}");
        site.Trouble.Disturb();
        await (kills ? site.StopAsync(host, isOrderly: false) : Task.Run(site[host].Freeze));
        site.Trouble.Fault = new Fault(host, Service.Whole, () => kills ? site.StartAsync(host) : Task.Run(site[host].Thaw));
        return true;
    }

    // Open uploads, rewind history, backups and MinIO's files belong to one site.
    private static async Task LeaveSiteAsync(Run run)
    {
        await run.QuiesceAsync();
        await TakeoverSteps.FinishAsync(run);
        await GrowthSteps.FinishUpgradeAsync(run, await HealthyAsync(run));
        foreach (Bucket bucket in run.Model.Buckets)
            await MultipartSteps.AbortAllAsync(run, bucket.Name);
        run.Model.Moments.Clear();
        run.Model.Backup = null;
        run.Model.Users.ForEach(user => user.Sessions.Clear());
    }

    private static async Task<bool> SwitchAsync(Run run)
    {
        await LeaveSiteAsync(run);
        await CompareAsync(run);
        await run.Gateway.AdminAsync("site switchover --force");
        run.SwapSites();
        await run.VerifyAsync();
        return true;
    }

    // The former primary stays down until a step needs the peer.
    private static async Task<bool> FailOverAsync(Run run)
    {
        await LeaveSiteAsync(run);
        await AwaitStandbyAsync(run);
        await BackupSteps.KillAllAsync(run.Site);
        await PromoteAsync(run);
        return true;
    }

    // The primary takes access away while its standby is down, and then fails. The bucket and the user are not in the model.
    private static async Task<bool> RevokeAndFailOverAsync(Run run)
    {
        await LeaveSiteAsync(run);
        (string bucket, string user) = (await BucketSteps.CreateScratchAsync(run), run.Model.NewName("revoked"));
        (Request listing, Func<Task> revoke) = await GrantAsync(run, bucket, user);
        await run.Gateway.MustAsync(listing);
        await AwaitStandbyAsync(run);
        await BackupSteps.KillAllAsync(run.Peer!.Site);
        await revoke();
        await BackupSteps.KillAllAsync(run.Site);
        await StartAsync(run.Peer);
        await PromoteAsync(run);

        await HealthyAsync(run);
        await AwaitStandbyAsync(run);
        foreach (Gateway site in new[] { run.Gateway, run.Peer })
        {
            Response response = await site.SettleAsync(listing);
            Finding.Unless(response.Status == 403, "a rejoin brought revoked access back", () => $"{listing} got {response}");
        }

        await BucketSteps.RemoveAsync(run, bucket);
        return true;
    }

    // Returns a request that is allowed now, and what takes that away.
    private static async Task<(Request Listing, Func<Task> Revoke)> GrantAsync(Run run, string bucket, string user)
    {
        if (run.Random.Chance(30))
        {
            Request policy = new Request("PUT", bucket).Ask("policy").Sending($$"""
                {"Statement": {"Effect": "Allow", "Principal": "*", "Action": "s3:ListBucket",
                 "Resource": "arn:aws:s3:::{{bucket}}"} }
                """);
            await run.Gateway.MustAsync(policy);
            return (new("GET", bucket) { Caller = Caller.Anonymous },
                () => run.Gateway.MustAsync(new Request("DELETE", bucket).Ask("policy")));
        }

        const string Policy = "AmazonS3ReadOnlyAccess";
        var key = new Caller($"key-{user}", $"secret-of-{user}");
        (string, string) name = ("UserName", user), id = ("AccessKeyId", key.KeyId!);
        await AccessSteps.ChangeAsync(
            run, run.Gateway, "SetUser", name, id, ("SecretAccessKey", key.Secret), ("Policies.member.1", Policy));
        (string action, (string, string)[] parameters) = run.Random.Of<(string, (string, string)[])>(
            ("RemoveUser", [name]), ("SetKeyStatus", [id, ("Status", "Inactive")]),
            ("DetachUserPolicy", [name, ("PolicyArn", $"arn:aws:iam::aws:policy/{Policy}")]));
        return (new("GET", bucket) { Caller = key }, () => AccessSteps.ChangeAsync(run, run.Gateway, action, parameters));
    }

    /// <summary>Waits until the recovery point of the standby has passed the present.</summary>
    public static Task AwaitStandbyAsync(Run run, int seconds = 330, string failure = "the peer does not catch up")
    {
        DateTime lastWrite = DateTime.UtcNow;
        return Finding.UnlessWithinAsync(seconds, failure, async ()
            => await run.Peer!.ReadAdminAsync("site/status") is var status && (DateTimeOffset?)status["completeUntil"] > lastWrite
                ? null : status.ToJsonString());
    }

    private static async Task StartAsync(Gateway gateway)
    {
        foreach (Member host in gateway.Site.Hosts)
            await gateway.Site.StartAsync(host);
        await gateway.ReadyAsync();
    }

    private static async Task PromoteAsync(Run run)
    {
        Gateway former = run.Gateway;
        run.SwapSites();
        await run.Gateway.AdminAsync("site failover --yes");
        await run.VerifyAsync();
        former.Site.Trouble.Fault = new Fault(null, Service.None, async () =>
        {
            await StartAsync(former);
            await run.Gateway.HealAsync();
            await run.Gateway.AdminAsync("site rejoin --timeout 55");
        });
    }

    private static Task<bool> SteerAsync(Run run)
        => run.Gateway.OfferAsync($"replication {run.Random.Of("pause", "resume", "resend", "verify")} --bucket source");
}
