using System.Text.Json.Nodes;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Users;
using Predastore.Http.Iam;
using Predastore.Http.Identity;

namespace Predastore.Http.Minio.Mc;

/// <summary><c>mc admin cluster iam|bucket import</c>: the same as <c>s3d admin import minio --replace</c>.</summary>
internal sealed class McImports(AdminActions admin)
{
    private const int ItemsAtOnce = 100;

    private static readonly (string Kind, string Field)[] Kinds =
        [("policy", "policies"), ("user", "users"), ("group", "groups"), ("key", "serviceAccounts")];

    public (string Route, McAction Action)[] All =>
    [
        ("PUT import-iam-v2", new("ImportIdentities", IdentitiesAsync) { IsBodyRaw = true }),
        ("PUT import-bucket-metadata", new("ImportBuckets", BucketsAsync) { IsBodyRaw = true }),
    ];

    private async Task<JsonNode?> IdentitiesAsync(IamCall call, McCall asked)
    {
        MinioImport import = Read(call, ArchiveKind.Iam, asked);
        List<ImportResult> results = [.. import.Losses, .. await ImportAsync(call, import.Items)];

        // To MinIO, the key with a user's name is the user.
        HashSet<string> users = [.. import.Items.OfType<ImportedUser>().Select(user => user.Name)];
        JsonObject added = [], failed = [];
        foreach ((string kind, string field) in Kinds)
        {
            ILookup<bool, ImportResult> byLoss = results.Where(one => one.Kind == kind).ToLookup(IsLost);
            added[field] = McCall.List(byLoss[false].Select(one => one.Note is null ? one.Name : $"{one.Name} ({one.Note})")
                .Except(kind == "key" ? users : []));
            failed[field] = new JsonArray([.. byLoss[true].Select(DescribeLoss)]);
        }

        return new JsonObject { ["added"] = added, ["failed"] = failed };
    }

    private async Task<JsonNode?> BucketsAsync(IamCall call, McCall asked)
    {
        MinioImport import = Read(call, ArchiveKind.Buckets, asked);
        string? only = asked.Parameters("bucket").FirstOrDefault();
        ImportedItem[] items = [.. import.Items.Where(item => item.Name == (only ?? item.Name))];
        if (only is not null && items.Length == 0)
            throw IamError.Invalid($"The archive has no bucket {only}. Import it under the name that it was exported with.");
        ILookup<string, string?> losses = import.Losses.Concat(await ImportAsync(call, items)).Where(IsLost)
            .ToLookup(one => one.Name, one => one.Reason);
        var buckets = new JsonObject();
        foreach (ImportedItem item in items)
            buckets[item.Name] = new JsonObject { ["error"] = string.Join(' ', losses[item.Name]) };
        return new JsonObject { ["buckets"] = buckets };
    }

    private async Task<List<ImportResult>> ImportAsync(IamCall call, IEnumerable<ImportedItem> items)
    {
        List<ImportResult> results = [];
        foreach (ImportedItem[] batch in items.Chunk(ItemsAtOnce))
        {
            var request = new ImportRequest { Account = call.Account, Replace = true, Items = batch };
            results.AddRange((await admin.RunAsync(call, IdentityActions.Import, request)).Results);
        }

        return results;
    }

    private static MinioImport Read(IamCall call, ArchiveKind kind, McCall asked)
    {
        return MinioImport.Read(kind, asked.Raw, McKeyOwners.RootNameOf(call), call.Gate.Time.GetUtcNow());
    }

    // mc cannot parse the field "error", and prints only the name.
    private static JsonObject DescribeLoss(ImportResult loss) => new() { ["name"] = $"{loss.Name} ({loss.Reason})" };

    private static bool IsLost(ImportResult result) => result.Outcome == ImportOutcome.Lost;
}
