using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Permissions;

/// <summary>The real <c>mc anonymous set</c> against a real MinIO and Predastore, wherever the policy came from.</summary>
public sealed class AnonymousAccessSpecs(ITestOutputHelper output)
{
    private const string Stranger = "stranger";

    // The bucket with settings stays private, so that no probe changes a policy. MinIO takes no unsigned form, so a form is
    // measured against a PUT.
    private static readonly Probe[] Probes =
    [
        .. Probe.All.Where(probe => !probe.Has("{config}") && !probe.Has("GET /?"))
            .Select(probe => probe.Has("FORM") ? probe with { StandIn = "PUT /{plain}/in/new" } : probe),
    ];

    private static readonly string[] Published = ["plain", "locked"];

    // Policies that mc does not write. B stands for the ARN of the bucket.
    private static readonly string[] Custom =
    [
        "Allow s3:Get* B/in/*; Allow s3:ListBucket B", "Allow s3:*Object B/*; Deny s3:GetObjectVersion B/in/*",
        "Allow s3:GetObject,s3:PutObject B/*; Allow s3:ListBucket B; Deny s3:* B/in/*", "Allow s3:ListBucket B; Deny s3:* B/*",
        "Allow s3:GetObjectVersion,s3:DeleteObjectVersion,s3:PutObjectVersionTagging B/*",
        "Allow s3:DeleteObject,s3:DeleteObjectVersion,s3:GetObjectTagging B/*", "Allow s3:* B/in/*",
    ];

    private readonly ConcurrentQueue<string> _faults = new();
    private int _comparisons, _allowed, _versionsDenied;

    [SkippableFact]
    public async Task Anonymous_access_should_follow_mc_as_in_MinIO()
    {
        using StorePair stores = await StorePair.CreateAsync();
        stores.Server.Variables["MINIO_DEFAULT_BUCKETS"] = "public-plain:public,download-plain:download,upload-plain:upload";
        await stores.Server.StartAsync(stores.Server["data"]);
        foreach (string alias in (string[])["old", "new"])
            await stores.McAsync($"admin user add {alias} {Stranger} {StorePair.UserSecret}");

        await Task.WhenAll(
            RunAsync(stores, "fresh", _ => Task.CompletedTask,
                "download", "upload", "public", "none", "download /in/", "upload /out", "none /in/", "private /out"),
            RunAsync(stores, "moved", pair => pair.ImportAsync("public"), "download", "private"),
            RunAsync(stores, "prefix", pair => pair.ImportAsync("download /in/", "public /out"), "none /in/", "none /out"),
            RunAsync(stores, "upgraded", pair => pair.InstallAsOldVersionAsync("public"), "private"),
            RunAsync(stores, "halves", pair => pair.InstallAsOldVersionAsync("public /in/"), "none /in/"),
            RunAsync(stores, "former", pair => pair.InstallOldDefaultAsync(), "download", "none"),
            RunAsync(stores, "public", pair => pair.SetAsync("old", "public", "plain"), "upload", "none"),
            RunAsync(stores, "download", pair => pair.SetAsync("old", "download", "plain"), "none"),
            RunAsync(stores, "upload", pair => pair.SetAsync("old", "upload", "plain"), "none"),
            RunCustomAsync(stores));

        output.WriteLine(
            $"{_comparisons} comparisons of {Probes.Length} requests: {_allowed} allowed, {_versionsDenied} for versions denied");
        Assert.True(_faults.IsEmpty, string.Join('\n', _faults));
        Assert.InRange(_allowed, _comparisons * 3, _comparisons * Probes.Length / 2);
        Assert.True(_versionsDenied > 0, StricterCases.AnonymousVersions);
    }

    private async Task RunAsync(StorePair stores, string name, Func<BucketPair, Task> begin, params string[] steps)
    {
        var pair = new BucketPair(stores, name, Published);
        await pair.PrepareAsync();
        await begin(pair);
        await CompareAsync(stores, pair, "at first", isExact: true);
        foreach (string step in steps)
        {
            await Task.WhenAll(pair.SetAsync("old", step), pair.SetAsync("new", step));
            await CompareAsync(stores, pair, step, isExact: true);
        }

        Assert.Empty(await pair.New.AllowedAsync(stores.New with { KeyId = null }, Probes));
    }

    private async Task RunCustomAsync(StorePair stores)
    {
        var pair = new BucketPair(stores, "custom", Published);
        await pair.PrepareAsync();
        foreach (string policy in Custom)
        {
            foreach (string bucket in Published.Select(kind => $"custom-{kind}"))
            {
                IEnumerable<string[]> sentences = policy.Split("; ").Select(statement => statement.Split(' '));
                JsonNode[] statements = [.. sentences.Select(words => new JsonObject
                {
                    ["Effect"] = words[0],
                    ["Principal"] = "*",
                    ["Action"] = new JsonArray([.. words[1].Split(',').Select(action => JsonValue.Create(action))]),
                    ["Resource"] = $"arn:aws:s3:::{bucket}{words[2][1..]}",
                })];
                var document = new JsonObject { ["Version"] = "2012-10-17", ["Statement"] = new JsonArray(statements) };
                await stores.Old.RequireAsync($"PUT /{bucket}?policy", document.ToJsonString());
            }

            await pair.ImportAsync();
            await CompareAsync(stores, pair, policy, isExact: false);
            await Task.WhenAll(pair.SetAsync("old", "none"), pair.SetAsync("new", "none"));
            await CompareAsync(stores, pair, $"{policy}, then none", isExact: false);
        }
    }

    // With an exact comparison, only the cases in the manual may be stricter, and mc must report the same access.
    private async Task CompareAsync(StorePair stores, BucketPair pair, string step, bool isExact)
    {
        HashSet<string> there = await pair.Old.AllowedAsync(stores.Old with { KeyId = null }, Probes);
        HashSet<string> here = await pair.New.AllowedAsync(stores.New with { KeyId = null }, Probes);
        HashSet<string> signed = await pair.New.AllowedAsync(
            stores.New with { KeyId = Stranger, Secret = StorePair.UserSecret }, Probes);
        Probe[] stricter = [.. Probes.Where(probe => there.Contains(probe.Name) && !here.Contains(probe.Name))];
        Probe[] ofVersions = [.. stricter.Where(probe => probe.Name.Contains("version", StringComparison.OrdinalIgnoreCase))];
        string[] wrong =
        [
            .. here.Except(there).Select(name => $"allowed only here: {name}"),
            .. signed.Except(there).Except(here).Select(name => $"allowed to a user without permissions: {name}"),
            .. stricter.Except(ofVersions).Where(probe => isExact && !StricterCases.SetsMore(probe))
                // Version 0.3.0 did not let anybody list the uploads of a default bucket.
                .Where(probe => (pair.Name, step, probe.Line) != ("former", "at first", "GET /{plain}?uploads"))
                .Select(probe => $"denied only here: {probe.Name}"),
        ];
        foreach (string fault in wrong)
            _faults.Enqueue($"{pair.Name}, {step}: {fault}");
        if (isExact && (await pair.GetAsync("old"), await pair.GetAsync("new")) is var said && said.Item1 != said.Item2)
            _faults.Enqueue($"{pair.Name}, {step}: mc anonymous get says {said}");
        Interlocked.Increment(ref _comparisons);
        Interlocked.Add(ref _allowed, here.Count);
        Interlocked.Add(ref _versionsDenied, ofVersions.Length);
    }
}
