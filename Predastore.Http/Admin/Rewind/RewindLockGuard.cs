using Predastore.Actors.Objects;
using Predastore.Http.Admin.Codes;
using Predastore.Http.Admin.Nodes;
using Predastore.Http.Admin.Recovery;
using Predastore.Http.Admin.Remotes;
using Predastore.Http.Admin.Replicas;
using Predastore.Http.Admin.Sites;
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

    private const string Reducing = "Reducing the redundancy", Pairing = "Pairing with another site";

    private static readonly Rule[] Rules =
    [
        When(CodeActions.Set, change => change.AcceptFewer, Reducing),
        When(NodeActions.Remove, target => target.AcceptFewer, Reducing),
        When(ReplicaActions.Remove, target => target.AcceptFewer, Reducing),

        // The held shards and metadata copies may be all that is left of the newest history.
        When(RecoveryActions.ReleaseShards, _ => true, "Releasing shards"),

        // After a switchover, the other site can replace the SSE-KMS keys of this one.
        When(SiteActions.Join, _ => true, Pairing),
        When(RemoteActions.Accept, acceptance => acceptance.Site, Pairing),
    ];

    public static IEnumerable<AdminAction> Protect(IEnumerable<AdminAction> actions, IObjectStore store)
        => actions.Select(action => Array.Find(Rules, one => one.Action == action.Contract.Name) is { } rule
            ? action.GuardedBy((body, cancel) => CheckAsync(rule, body, store, cancel))
            : action);

    private static async Task CheckAsync(Rule rule, ReadOnlyMemory<byte> body, IObjectStore store, CancellationToken cancel)
    {
        if (rule.Applies(body) && await RewindBuckets.ListAsync(store, cancel)
            .FirstOrDefaultAsync(bucket => bucket.Row.Setting.Locked, cancel) is { } locked)
        {
            throw new AdminException(
                AdminFault.Refused,
                $"{rule.Risk} is refused, because the rewind history of bucket {locked.Row.Name} is locked. {Advice}");
        }
    }

    private static Rule When<T, TAnswer>(AdminContract<T, TAnswer> action, Func<T, bool> applies, string risk)
        => new(action.Name, body => applies(action.Parse(body)), risk);

    private sealed record Rule(string Action, Func<ReadOnlyMemory<byte>, bool> Applies, string Risk);
}
