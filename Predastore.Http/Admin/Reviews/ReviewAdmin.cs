using Predastore.Http.Requests;

namespace Predastore.Http.Admin.Reviews;

/// <summary>The actions that review access.</summary>
/// <param name="gate">The services of the node.</param>
/// <param name="firstAccount">The account that is meant if a request names none.</param>
public sealed class ReviewAdmin(Gate gate, string firstAccount)
{
    /// <summary>A page ends after this time, so that a large store needs more requests, and no longer ones.</summary>
    public TimeSpan PageTime { get; init; } = TimeSpan.FromSeconds(2);

    public IEnumerable<AdminAction> Actions() =>
    [
        ReviewActions.Bucket.By((asked, cancel) => new BucketReviewer(gate, PageTime).ReviewAsync(asked, cancel)),
        ReviewActions.User.By((asked, cancel) => new UserReviewer(gate, PageTime).ReviewAsync(
            asked with { Account = asked.Account ?? firstAccount }, cancel)),
    ];
}
