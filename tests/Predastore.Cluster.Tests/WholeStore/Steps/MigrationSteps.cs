using System.Text.Json.Nodes;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.WholeStore.Checks;
using Predastore.Cluster.Tests.WholeStore.Client;
using Predastore.Cluster.Tests.WholeStore.Model;

namespace Predastore.Cluster.Tests.WholeStore.Steps;

/// <summary>Steps that migrate a bucket from the peer, which may lose its data or take access away meanwhile.</summary>
internal static class MigrationSteps
{
    private const string Cors = "<CORSConfiguration><CORSRule><AllowedOrigin>*</AllowedOrigin>"
        + "<AllowedMethod>GET</AllowedMethod></CORSRule></CORSConfiguration>";

    public static readonly Operation[] All =
    [
        new("migration", 2, MigrateAsync, "move/start move/cut move/finish move/limit")
        {
            Seconds = 8, Percent = 100, Fits = one => one.Peer == PeerRole.MigrationSource,
        },
        new("source loses its data", 1, LoseAsync, "move/cancel move/follow")
        {
            Seconds = 12, Percent = 80, NeedsHealth = true, Fits = one => one.Peer == PeerRole.MigrationSource,
        },
        new("source takes access away", 1, RestrictAsync)
        {
            Seconds = 8, Percent = 80, NeedsHealth = true, Fits = one => one.Peer == PeerRole.MigrationSource,
        },
    ];

    public static async Task FinishMigrationsAsync(Run run)
    {
        foreach (Bucket bucket in run.Model.Buckets.Where(one => one.Source == Source.Peer))
        {
            await run.Gateway.AdminAsync($"migrate finish --remote peer --bucket {bucket.Name} --wait --timeout 50");
            bucket.Source = Source.None;
        }
    }

    // Creates a bucket at the source. Null if the model has no room for it.
    private static async Task<string?> CreateAsync(Run run)
    {
        await FinishMigrationsAsync(run);
        if (run.Model.Buckets.Count >= BucketSteps.BucketsMax)
            return null;
        string name = run.Model.NewName("migrated");
        await run.Peer!.MustAsync(new Request("PUT", name));
        if (run.Random.Chance(60))
            await run.Peer.MustAsync(BucketSteps.VersioningOf(new Bucket(name) { Versioning = Versioning.Enabled }));

        // A migration pauses if its source has none of the versions that it has copied, so one key stays as it is.
        await PutAsync(run, name, "0", run.Random.Body(1));
        await WriteAsync(run, name);
        return name;
    }

    private static Task<Response> PutAsync(Run run, string bucket, string key, byte[] body) => run.Peer!.MustAsync(
        new Request("PUT", bucket, key) { Body = body }.With(ObjectVersion.NameHeader, run.Model.Add(body)));

    private static async Task WriteAsync(Run run, string bucket)
    {
        for (int count = run.Random.Of(2, 12); count > 0; count--)
        {
            string key = run.Random.Key();
            await (run.Random.Chance(20)
                ? run.Peer!.MustAsync(new Request("DELETE", bucket, key))
                : PutAsync(run, bucket, key, run.Random.Body()));
        }
    }

    private static async Task StartAsync(Run run, string bucket, string limit)
    {
        await run.Gateway.AdminAsync($"migrate start --remote peer --bucket {bucket} --no-users");
        await run.Gateway.AdminAsync($"migrate limit --remote peer --bytes-per-second {limit}");
    }

    // The bucket joins the model at the cutover, while its data may still be at the source.
    private static async Task CutOverAsync(Run run, string name)
    {
        await run.Gateway.AdminAsync($"migrate cutover --remote peer --bucket {name}");
        run.Model.Buckets.Add(await new Observer(run.Peer!, run.Model).BucketAsync(name) with { Source = Source.Peer });
    }

    private static Task AwaitAsync(Run run, string bucket, string kind, Func<JsonNode, bool> holds)
        => Finding.UnlessWithinAsync(60, kind, async () =>
        {
            string status = await run.Gateway.AdminAsync($"migrate status --bucket {bucket} --json");
            return holds(JsonNode.Parse(status)!["buckets"]![0]!) ? null : status;
        });

    private static async Task<bool> MigrateAsync(Run run)
    {
        if (await CreateAsync(run) is not { } name)
            return false;
        await StartAsync(run, name, run.Random.Of("1MB", "none"));
        await WriteAsync(run, name);
        await CutOverAsync(run, name);
        return true;
    }

    private static async Task<bool> LoseAsync(Run run)
    {
        if (await CreateAsync(run) is not { } name)
            return false;
        Gateway source = run.Peer!;
        await StartAsync(run, name, "none");
        Bucket copy = await new Observer(source, run.Model).BucketAsync(name);
        await AwaitAsync(run, name, "a migration does not copy", one => (bool)one["listed"]! && (long)one["versionsLeft"]! == 0);

        // No scan may see the bucket half empty, which would be its clients' own deletion. So the source is out of reach.
        await PeerSteps.SetRemoteAsync(run, isUsable: false);
        await AwaitAsync(run, name, "a migration does not report its source", one => one["error"] is not null);
        foreach ((string key, ObjectVersion version) in copy.Keys.SelectMany(key => key.Value, (key, one) => (key.Key, one)))
            await source.MustAsync(new Request("DELETE", name, key).Ask("versionId", version.Id));
        if (run.Random.Chance(50))
        {
            await source.MustAsync(new Request("DELETE", name));
            await source.MustAsync(new Request("PUT", name));
            if (copy.Versioning == Versioning.Enabled)
                await source.MustAsync(BucketSteps.VersioningOf(copy));
        }

        if (run.Random.Chance(50))
            await PutAsync(run, name, "after the loss", run.Random.Body());
        await PeerSteps.SetRemoteAsync(run, isUsable: true);

        CommandResult cutover =
            await run.Gateway.TryCommandAsync("admin", "migrate", "cutover", "--remote", "peer", "--bucket", name);
        string? difference = await run.Observer.DifferenceAsync(copy);
        Finding.Unless(difference is null, "a migration deleted the only copy", () => difference!);
        Finding.Unless(cutover.ExitCode == Gateway.Refused, "a cutover ignored the loss of its source", () => $"{cutover}");
        if (run.Random.Chance(50))
        {
            await run.Gateway.AdminAsync($"migrate follow --remote peer --bucket {name} --yes");
            await CutOverAsync(run, name);
            return true;
        }

        await run.Gateway.AdminAsync($"migrate cancel --remote peer --bucket {name}");
        await AwaitAsync(run, name, "a cancelled migration does not end", one => one["ended"] is not null);
        run.Model.Buckets.Add(copy);
        return true;
    }

    // The peer is no MinIO, so its users and policies are not migrated. These two settings let web pages read, and delete data.
    private static async Task<bool> RestrictAsync(Run run)
    {
        if (await CreateAsync(run) is not { } name)
            return false;
        (string setting, string document) = run.Random.Of(("cors", Cors), ("lifecycle", BucketSteps.IdleRules(name, 1)));
        Request read = new Request("GET", name).Ask(setting);
        await run.Peer!.MustAsync(read.Sending(document) with { Method = "PUT" });
        await StartAsync(run, name, "none");
        await run.Gateway.MustAsync(read);
        await run.Peer.MustAsync(read with { Method = "DELETE" });
        if (run.Random.Chance(50))
            await run.Gateway.AdminAsync($"migrate start --remote peer --bucket {name} --no-users --replace");
        await CutOverAsync(run, name);
        Response response = await run.Gateway.SettleAsync(read);
        Finding.Unless(response.Status == 404, "what the source has taken away came back", () => $"{read} got {response.Text}");

        // From now on, rewind must work for the bucket although its migration has not ended.
        await AwaitAsync(run, name, "a migration does not copy", one => !(bool)one["verifying"]!
            && (long)one["versionsLeft"]! + (long)one["unchecked"]! == 0);
        run.Model.Buckets[^1].IsCopied = true;
        return true;
    }
}
