namespace Predastore.Http.Identity;

/// <summary>
/// Lets one call of a node change an account at a time. A change counts only if the account is as the call has read it, so many calls at once would
/// undo each other's attempts. Accounts share a fixed number of turns. Thread-safe.
/// </summary>
internal sealed class AccountTurns
{
    private readonly SemaphoreSlim[] _turns = [.. Enumerable.Range(0, 64).Select(_ => new SemaphoreSlim(1))];

    public SemaphoreSlim Of(string account) => _turns[(uint)account.GetHashCode(StringComparison.Ordinal) % _turns.Length];
}
