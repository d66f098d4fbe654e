using System.Text.Json.Nodes;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Reviews;
using Predastore.Http.Auth;
using Predastore.Http.Tests.Admin;
using Predastore.Http.Tests.Exposure;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Reviews;

/// <summary>A new store for each test, and the admin actions that review access.</summary>
public abstract class ReviewDoor : ExposureDoor
{
    protected TimeSpan PageTime { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>A permission as "yes", "no", "depends", "only PREFIX" or "PREFIX and depends".</summary>
    protected static string Word(Permission one) => one.OnlyPrefixes ? $"only {string.Join(' ', one.Prefixes)}"
        : one.Prefixes.Count > 0 ? $"{string.Join(' ', one.Prefixes)} and {one.Allowed}"
        : one.Allowed;

    protected static string Words(BucketPermissions may)
        => string.Join(", ", new[] { may.List, may.Read, may.Write, may.Delete, may.SetPolicy }.Select(Word));

    /// <summary>A policy of these statements, which have single quotes and "s3:::" for the start of an ARN.</summary>
    protected static string Policy(string statements) => $"{{'Version': '2012-10-17', 'Statement': [{statements}]}}"
        .Replace('\'', '"').Replace("s3:::", "arn:aws:s3:::", StringComparison.Ordinal);

    protected static AccessKey KeyOf(JsonObject made)
        => new((string)made["AccessKeyId"]!, (string)made["SecretAccessKey"]!, WireDoor.Main.Account);

    protected Task<TAnswer> ReviewAsync<TRequest, TAnswer>(AdminContract<TRequest, TAnswer> action, TRequest request)
        => new ReviewAdmin(Door.Gate, WireDoor.Main.Account.Id) { PageTime = PageTime }.Actions().AskAsync(action, request);

    /// <summary>The callers of all pages.</summary>
    protected async Task<List<CallerAccess>> CallersAsync(string bucket)
    {
        List<CallerAccess> callers = [];
        string? after = null;
        do
        {
            BucketReview page = await ReviewAsync(ReviewActions.Bucket, new(bucket, after));
            callers.AddRange(page.Callers);
            after = page.Next;
        }
        while (after is not null);
        return callers;
    }
}
