using Predastore.Actors.Metadata;
using Predastore.Http.Policies;

namespace Predastore.Http.Auth;

/// <summary>Who owns buckets and objects.</summary>
/// <param name="Id">Account id: 12 digits; what rows store as the owner.</param>
/// <param name="DisplayName">Shown as the owner's name.</param>
/// <param name="CanonicalId">64 hex digits; shown as the owner's id.</param>
/// <param name="Email">Names the account in grants; null for none.</param>
/// <param name="IsAdmin">True if it may read <c>/_/status</c> and manage the cluster at <c>/_/admin/</c>.</param>
public sealed record Account(string Id, string DisplayName, string CanonicalId, string? Email = null, bool IsAdmin = false);

/// <summary>One access key, with whoever signs by it.</summary>
public sealed record AccessKey(string Id, string Secret, Account Account)
{
    /// <summary>Who it is and what his policies say. Keys of the cluster file are those of their account's root.</summary>
    public PolicyPrincipal Principal { get; init; } = PolicyPrincipal.Root(Account.Id) with { CanonicalId = Account.CanonicalId };

    /// <summary>Log index of the metadata that all of this was read at: what changed later may have revoked the key.</summary>
    public ulong ReadAt { get; init; } = ulong.MaxValue;

    /// <summary>When it ends, in Unix milliseconds; 0 for never.</summary>
    public long ExpiresMs { get; init; }

    /// <summary>How much the user may use with all his keys; null for no limit.</summary>
    public RequestLimits? Limits { get; init; }

    /// <summary>The session that the key is for; null for lasting keys.</summary>
    internal Session? Session { get; init; }

    /// <summary>Names the key and never the secret: records print all members, and they end in logs.</summary>
    public override string ToString() => $"AccessKey {{ {Id}, account {Account.Id} }}";
}

/// <summary>Accounts that were given at start.</summary>
public sealed class FixedAccounts
{
    private readonly Dictionary<string, AccessKey> _keys;
    private readonly Dictionary<string, Account> _accounts = [];
    private readonly bool _allowsRoot;

    public FixedAccounts(IEnumerable<AccessKey> keys, IEnumerable<string>? revoked = null, bool allowsRoot = true)
    {
        _allowsRoot = allowsRoot;
        _keys = keys.ToDictionary(key => key.Id, StringComparer.Ordinal);
        foreach (AccessKey key in _keys.Values)
            _accounts[key.Account.Id] = key.Account;
        string[] closed = [.. _keys.Values.Where(key => RefusesRootOf(key.Account)).Select(key => key.Id)];
        foreach (string id in closed.Concat(revoked ?? []))
            _keys.Remove(id);
    }

    /// <summary>All of them, by id.</summary>
    public IEnumerable<Account> Accounts => _accounts.Values.OrderBy(account => account.Id, StringComparer.Ordinal);

    /// <summary>True if no key may sign as the root user of this account, because root access is switched off.</summary>
    public bool RefusesRootOf(Account account) => !_allowsRoot && account.IsAdmin;

    /// <summary>The key of that id; null if there is none.</summary>
    public AccessKey? FindKey(string accessKeyId) => _keys.GetValueOrDefault(accessKeyId);

    /// <summary>The ID of the first key that signs as this principal; null if there is none.</summary>
    public string? FindKeyIdOf(string arn)
        => _keys.Values.Where(key => key.Principal.Arn == arn).Select(key => key.Id).Min(StringComparer.Ordinal);

    /// <summary>The account of that id; null if there is none.</summary>
    public Account? FindAccount(string accountId) => _accounts.GetValueOrDefault(accountId);

    /// <summary>The account of that canonical id or e-mail address; null if there is none.</summary>
    public Account? FindGrantee(string canonicalIdOrEmail) => _accounts.Values.FirstOrDefault(account =>
        account.CanonicalId == canonicalIdOrEmail || string.Equals(account.Email, canonicalIdOrEmail, StringComparison.OrdinalIgnoreCase));
}
