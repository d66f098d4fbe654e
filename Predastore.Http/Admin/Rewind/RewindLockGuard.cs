using Predastore.Actors.Objects;
using Predastore.Http.Requests;

namespace Predastore.Http.Admin.Rewind;

/// <summary>
/// The state machine protects the rows of a locked history. This guard refuses the admin actions that endanger what those rows
/// depend on: redundancy, shards and encryption keys. Only a start flag lifts it, so a stolen root key is not enough.
/// </summary>
public static class RewindLockGuard
{
    /// <summary>It must never become a setting, because administrators can change the shared settings through the API.</summary>
    public const string Flag = "--allow-rewind-override";

    internal const string Advice = $"Restart one node with {Flag}, and send the command to that node with --endpoint.";

    /// <summary>Applies the <see cref="AdminContract.UnderLock"/> of each action.</summary>
    public static IEnumerable<AdminAction> Protect(IEnumerable<AdminAction> actions, IObjectStore store)
        => actions.Select(action => action.Contract.UnderLock is { Risk: not null } rule
            ? action.GuardedBy((body, cancel) => CheckAsync(rule, action.Contract.Validate(body), store, cancel))
            : action);

    private static async Task CheckAsync(LockRule rule, object request, IObjectStore store, CancellationToken cancel)
    {
        if (rule.Applies(request) && await RewindBuckets.ListAsync(store, cancel)
            .FirstOrDefaultAsync(bucket => bucket.Row.Setting.Locked, cancel) is { } locked)
        {
            throw new AdminException(
                AdminFault.Refused,
                $"{rule.Risk} is refused, because the rewind history of bucket {locked.Row.Name} is locked. {Advice}");
        }
    }
}
