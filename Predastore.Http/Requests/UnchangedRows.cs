using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Http.Requests;

/// <summary>
/// Confirms a change that has found nothing to do. A request that has failed may be about to do the opposite, and only a commit
/// fences it. These commands raise a revision, and write no audit row. A standby refuses them, and has no such requests.
/// </summary>
internal static class UnchangedRows
{
    /// <summary>False if the identities of the account have changed since that revision.</summary>
    public static Task<bool> ConfirmAsync(IObjectStore store, string account, ulong revision, CancellationToken cancel)
        => CommitAsync(store, new Command { ChangeIdentities = new() { Account = account, Expected = revision } }, cancel);

    /// <summary>False if the bucket has changed since it was read.</summary>
    public static async Task<bool> ConfirmAsync(IObjectStore store, BucketRow bucket, CancellationToken cancel)
    {
        var nothing = new UpdateBucket { Name = bucket.Name, BucketId = bucket.Id, IfGeneration = bucket.Generation };
        return store.FeatureLevel < Feature.Fencing || await CommitAsync(store, new Command { UpdateBucket = nothing }, cancel);
    }

    private static async Task<bool> CommitAsync(IObjectStore store, Command nothing, CancellationToken cancel)
        => (await ChangeScope.OutsideAsync(() => store.ExecuteAsync(nothing, cancel))).Code != ResultCode.ResultConflict;
}
