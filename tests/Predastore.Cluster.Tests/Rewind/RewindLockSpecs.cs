using System.Net;
using System.Text;
using Predastore.Cluster.Tests.Harness;
using Predastore.Host.Client;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Rewind;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Rewind;

/// <summary>
/// The root key sends its most destructive requests to a real cluster while a deleted bucket is locked. <c>AdminContractSpecs</c>
/// checks that every change declares its <see cref="AdminContract.UnderLock"/>.
/// </summary>
public sealed class RewindLockSpecs(ITestOutputHelper output)
{
    // Each line has actions, and their request. SELF is the address of the cluster under test.
    private const string RefusedByLock = """
        rewind/purge {"bucket": "photos"}
        rewind/purge {"bucket": "photos", "prefix": "dir"}
        rewind/set {"bucket": "photos", "keepSeconds": 0, "locked": false, "overrideLock": true}
        code/set {"data": 3, "parity": 0, "acceptFewer": true}
        node/remove replica/remove {"node": 3, "acceptFewer": true}
        recovery/release-shards {}
        remote/accept {"name": "other", "site": true}
        site/join {"remote": "other", "address": "SELF"}
        """;

    private const string Harmless = """
        rewind/limit {"bytes": 1}
        rewind/set {"default": true, "keepSeconds": 0, "locked": false}
        rewind/set {"bucket": "photos", "keepSeconds": 1, "locked": false}
        rewind/restore {"bucket": "photos", "deleted": true, "keys": ["dir0/0"]}
        rewind/cancel {"id": 1}
        backup/accept backup/resume backup/restore recovery/accept-clock recovery/resume upgrade/finish {}
        bucket/policy {"bucket": "photos"}
        compression/set {"bucket": "photos", "mode": "off"}
        compression/convert {"bucket": "photos"}
        compression/cancel {}
        quota/set {"bucket": "photos", "bytes": 1}
        public-access/set {"acls": "ignore"}
        public-access/repair {"apply": true}
        identity/change {"action": "DeleteAccount", "parameters": {"AccountId": "123456789012"}}
        identity/import {"items": []}
        ldap/set {"configuration": {"url": "ldap://127.0.0.1:1", "userBases": ["dc=a"], "userFilter": "(uid=%s)"}}
        ldap/sync ldap/remove {}
        events/set {"target": {"name": "hook", "kind": "webhook", "address": "SELF"}, "skipTest": true}
        alert/add {"target": {"name": "hook", "kind": "chat", "address": "SELF"}, "skipTest": true}
        alert/test alert/remove {"name": "hook"}
        problem/acknowledge {"code": "rewind-unlocking", "seconds": 60}
        events/test events/resend events/resume events/skip events/remove {"name": "hook"}
        remote/accept {"name": "other", "buckets": ["*"], "deletes": true}
        remote/set {"name": "other", "address": "SELF", "keyId": "unknown", "secret": "unknown-secret"}
        move/start move/cut move/finish move/follow move/cancel {"remote": "other", "buckets": ["photos"]}
        move/limit {"remote": "other", "bytesPerSecond": 1}
        move/slashes {"bucket": "photos", "drop": true}
        replication/pause replication/resume replication/resend replication/verify replication/remove {"bucket": "photos"}
        replication/share {"bucket": "photos", "remote": "other", "target": "photos"}
        remote/revoke remote/remove {"name": "other"}
        site/switch site/promote site/rejoin site/leave {}
        settings/set {"toml": "[s3]\nallow_rewind_override = true"}
        master-key/use {"key": "0123456789abcdef"}
        master-key/distribute {"envelopes": [{"node": 1, "publicKey": "AAAA", "ciphertext": "AAAA"}]}
        master-key/confirm-saved {"keys": []}
        master-key/passphrase {"at": "2027-01-01T00:00:00Z", "proof": "00"}
        code/set {"data": 3, "parity": 0}
        storage/drain storage/remove storage/renew storage/add storage/scrub {"ids": [1, 2, 3]}
        storage/replace {"old": 1, "by": 2}
        node/maintenance {"node": 3, "seconds": 1}
        node/remove replica/remove replica/replace replica/add replica/promote node/add {"node": 3}
        """;

    [Fact]
    public Task Locked_history_should_survive_every_admin_action_and_yield_only_to_the_start_flag()
        => ServerHosts.RunAsync(ClusterShape.Three, output, async cluster =>
        {
            Administrator admin = cluster.Admin;
            var bucket = new SampleBucket(21);
            await TypeAsync("rewind set --default --keep 24h --lock --yes");
            await bucket.CreateAsync(cluster.Client());
            await bucket.DeleteAsync(cluster.Client());

            foreach ((string action, string body) in Cases(RefusedByLock))
                Assert.Matches("^Conflict.*(is locked|rewind lock)", await CallAsync(cluster, action, body));
            foreach ((string action, string body) in Cases(Harmless))
                Assert.DoesNotContain("body is not valid", await CallAsync(cluster, action, body));

            await TypeAsync("quota remove --bucket photos");
            await TypeAsync("rewind restore --bucket photos --deleted --yes");
            await bucket.VerifyAsync(cluster.Client());

            await TypeAsync("rewind limit --off");
            await cluster.KillAsync(1);
            cluster.StartNode(1, RewindLockGuard.Flag);
            await cluster.WaitReadyAsync();
            await TypeAsync("recovery release-shards --yes");
            await TypeAsync("rewind set --bucket photos --unlock --override-lock --yes");
            Assert.Matches("(?s)Raft journal.*Erased 21 versions", await TypeAsync("rewind purge --bucket photos --yes"));

            Task<string> TypeAsync(string line) => admin.AdminAsync(line.Split(' '));
        });

    private static IEnumerable<(string Action, string Body)> Cases(string table) => table.Split('\n')
        .Select(line => line.Split(" {", 2)).SelectMany(parts => parts[0].Split(' ').Select(action => (action, "{" + parts[1])));

    private async Task<string> CallAsync(ServerHosts cluster, string action, string json)
    {
        Uri node = cluster.Endpoint(1);
        byte[] body = Encoding.UTF8.GetBytes(json.Replace("SELF", node.ToString()));
        AdminContract contract = RewindActions.Set with { Name = action };
        string result = "";
        await Wait.UntilAsync(TryAsync, TimeSpan.FromMinutes(2), $"a response to {action}");
        output.WriteLine($"{action}: {result}");
        return result;

        async Task<bool> TryAsync()
        {
            using HttpRequestMessage request =
                new AdminClient(TimeProvider.System).Sign(cluster.TargetOf(1), node, contract, body);
            using HttpResponseMessage response = await cluster.Http().SendAsync(request);
            Assert.False(response.StatusCode is HttpStatusCode.Forbidden or HttpStatusCode.InternalServerError, action);
            result = $"{response.StatusCode} {AdminClient.MessageOf(await response.Content.ReadAsByteArrayAsync())}";
            return response.StatusCode != HttpStatusCode.ServiceUnavailable;
        }
    }
}
