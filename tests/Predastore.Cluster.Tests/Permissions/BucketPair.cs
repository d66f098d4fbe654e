using System.Text.Json.Nodes;

namespace Predastore.Cluster.Tests.Permissions;

/// <summary>The same buckets in both stores, and the ways in which they get a policy.</summary>
/// <param name="stores">The stores.</param>
/// <param name="name">What the names of the buckets begin with.</param>
/// <param name="kinds">What the names of those end with that get policies.</param>
internal sealed class BucketPair(StorePair stores, string name, string[] kinds)
{
    private static readonly (string Named, string Added)[] OldAdditions =
    [
        ("s3:GetObject", "s3:GetObjectVersion"), ("s3:DeleteObject", "s3:DeleteObjectVersion"),
        ("s3:ListBucket", "s3:ListBucketVersions"),
    ];

    public string Name => name;

    public ProbeTarget Old { get; } = new(stores.Old, name, isMinio: true);

    public ProbeTarget New { get; } = new(stores.New, name, isMinio: false);

    public Task PrepareAsync() => Task.WhenAll(Old.PrepareAsync(), New.PrepareAsync());

    /// <summary>Runs <c>mc anonymous set</c>. A step is an access, and perhaps a prefix: <c>download /in/</c>.</summary>
    public async Task SetAsync(string alias, string step, string? only = null)
    {
        string[] words = step.Split(' ');
        foreach (string kind in only is null ? kinds : [only])
            await stores.McAsync($"anonymous set {words[0]} {alias}/{name}-{kind}{words.ElementAtOrDefault(1)}");
    }

    /// <summary>What <c>mc anonymous get</c> says of the first bucket.</summary>
    public async Task<string> GetAsync(string alias)
        => (string)JsonNode.Parse(await stores.McAsync($"anonymous get --json {alias}/{name}-{kinds[0]}"))!["permission"]!;

    /// <summary>Takes the steps in MinIO, and imports the resulting policies.</summary>
    public async Task ImportAsync(params string[] steps)
        => await stores.ImportAsync(
            "--buckets", [.. (await PoliciesAsync(steps)).Select(one => ($"{one.Bucket}/policy.json", one.Text))]);

    /// <summary>Takes a step in MinIO, and stores the policies here with the actions that version 0.3.0 added.</summary>
    public async Task InstallAsOldVersionAsync(string step)
    {
        foreach ((string bucket, string text) in await PoliciesAsync([step]))
        {
            JsonNode policy = JsonNode.Parse(text)!;
            foreach (JsonArray actions in policy["Statement"]!.AsArray().Select(statement => statement!["Action"]!.AsArray()))
            {
                foreach ((_, string added) in OldAdditions.Where(pair => actions.GetValues<string>().Contains(pair.Named)))
                    actions.Add((JsonNode)added);
            }

            await stores.New.RequireAsync($"PUT /{bucket}?policy", policy.ToJsonString());
        }
    }

    /// <summary>Makes the first bucket public: here with the text that version 0.3.0 gave a default bucket.</summary>
    public async Task InstallOldDefaultAsync()
    {
        string bucket = $"{name}-{kinds[0]}";
        await SetAsync("old", "public", kinds[0]);
        await stores.New.RequireAsync($"PUT /{bucket}?policy", $$"""
            {"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":["s3:GetObject","s3:ListBucket",
            "s3:PutObject","s3:DeleteObject","s3:AbortMultipartUpload","s3:ListMultipartUploadParts","s3:GetBucketLocation"],
            "Resource":["arn:aws:s3:::{{bucket}}","arn:aws:s3:::{{bucket}}/*"]}]}
            """.ReplaceLineEndings(""));
    }

    private async Task<List<(string Bucket, string Text)>> PoliciesAsync(string[] steps)
    {
        foreach (string step in steps)
            await SetAsync("old", step);
        List<(string, string)> policies = [];
        foreach (string bucket in kinds.Select(kind => $"{name}-{kind}"))
            policies.Add((bucket, (await stores.Old.RequireAsync($"GET /{bucket}?policy")).Body));
        return policies;
    }
}
