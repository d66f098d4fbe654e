using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Auth;
using Predastore.Http.Policies;
using Predastore.Http.Protocol;
using Predastore.Http.Settings;
using Predastore.Shards;
using Predastore.Shards.Caching;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Identity;

/// <summary>
/// Everybody who may sign requests: the root keys of the cluster file, and users of the metadata group. Keys are kept once they were used.
/// Every answer of the metadata group says when identities last changed, and <see cref="HeedAsync"/> then reads a key again: a key or right that
/// was taken away is gone for every request that begins later, on every node.
/// </summary>
/// <param name="file">Accounts of the cluster file.</param>
/// <param name="store">Where the others are.</param>
/// <param name="masters">They wrap secrets.</param>
/// <param name="time">For keys that expire.</param>
public sealed class Identities(FixedAccounts file, IObjectStore store, MasterKeys masters, TimeProvider time)
{
    // What any key takes. Its policies count too, because it keeps them alive after their cache has dropped them.
    private const int KeyBytes = 2 << 10;
    private const int WaitingMax = 10_000;
    private const int AskedMax = 20;

    private readonly BoundedCache<string, AccessKey> _keys = new(MachineLimits.Current.RuleCacheBytes);
    private readonly Lock _lock = new();
    private Dictionary<string, TaskCompletionSource<AccessKey?>> _waiting = new(StringComparer.Ordinal);
    private bool _isAsking;
    private Task _readingAccounts = Task.CompletedTask;
    private volatile AccountList _accounts = new(0, 0, []);

    /// <summary>Accounts of the cluster file.</summary>
    public FixedAccounts File => file;

    /// <summary>Changes whenever this node hears of a change of identities.</summary>
    public ulong HeededAt => _accounts.ReadAt;

    /// <summary>The account of that id; null if there is none (any more).</summary>
    public Account? FindAccount(string accountId) => file.FindAccount(accountId) ?? _accounts.All.GetValueOrDefault(accountId);

    /// <summary>The account of that canonical id or e-mail address; null if there is none.</summary>
    public Account? FindGrantee(string canonicalIdOrEmail) => file.FindGrantee(canonicalIdOrEmail) ?? _accounts.All.Values.FirstOrDefault(account =>
        account.CanonicalId == canonicalIdOrEmail || string.Equals(account.Email, canonicalIdOrEmail, StringComparison.OrdinalIgnoreCase));

    /// <summary>True while the store ignores public ACLs in all buckets.</summary>
    public bool IgnoresPublicAcls => PublicAccessOf(StoreSettings.Id).IgnoresAcls;

    /// <summary>Which public access an account rules out in all its buckets.</summary>
    public PublicAccess PublicAccessOf(string accountId) => _accounts.Blocked.GetValueOrDefault(accountId);

    /// <summary>How much all users of an account may use together; null for no limit.</summary>
    public RequestLimits? LimitsOf(string accountId) => _accounts.Limits is { Count: > 0 } limits ? limits.GetValueOrDefault(accountId) : null;

    /// <summary>The key that a request names, as it was last read; null if there is none, or if it is one of the cluster file.</summary>
    /// <exception cref="S3Exception">ExpiredToken, InvalidToken.</exception>
    /// <exception cref="StoreException">The metadata group does not answer.</exception>
    public ValueTask<AccessKey?> FindCallerAsync(RawTarget target, IHeaderDictionary headers, CancellationToken cancel)
        => FindCallerAsync(Authenticator.KeyNamed(target, headers), TokenOf(target, headers), cancel);

    /// <summary>The same for a request that names its key otherwise.</summary>
    /// <param name="id">Id of the key; null for none.</param>
    /// <param name="token">Token of the key's session; null for none.</param>
    /// <param name="cancel">Ends the wait.</param>
    /// <exception cref="S3Exception">ExpiredToken, InvalidToken.</exception>
    /// <exception cref="StoreException">The metadata group does not answer.</exception>
    public async ValueTask<AccessKey?> FindCallerAsync(string? id, string? token, CancellationToken cancel)
    {
        if (id is null || store.FeatureLevel < Feature.Identities)
            return null;
        if (token is null && file.FindKey(id) is not null)
            return null;
        AccessKey? key = _keys.TryGet(token ?? id, out AccessKey? known) && !HasLostItsKey(known.Session)
            ? known
            : token is null ? await ReadAsync(id, cancel)
            : await ReadSessionAsync(token, id, cancel);
        if (key is null || !IsOver(key.ExpiresMs))
            return key;
        return token is null ? null : throw new S3Exception(S3Error.ExpiredToken);
    }

    /// <summary>As <see cref="FindCallerAsync"/>, as the key is now.</summary>
    public async Task<AccessKey?> ReadCallerAsync(RawTarget target, IHeaderDictionary headers, CancellationToken cancel)
        => await FindCallerAsync(target, headers, cancel) is { } key ? await ReadAgainAsync(key, cancel) : null;

    /// <summary>A key that was read before, as it is now; null if it is gone.</summary>
    public Task<AccessKey?> ReadAgainAsync(AccessKey key, CancellationToken cancel)
        => key.Session is { } session ? ReadAsync(session, cancel) : ReadAsync(key.Id, cancel);

    /// <summary>The key as it is now.</summary>
    /// <exception cref="StoreException">The metadata group does not answer.</exception>
    public Task<AccessKey?> ReadAsync(string id, CancellationToken cancel)
    {
        TaskCompletionSource<AccessKey?>? answer;
        lock (_lock)
        {
            // A query that is under way may be older than the change that the caller has heard of: this one begins later.
            if (!_waiting.TryGetValue(id, out answer))
            {
                if (_waiting.Count >= WaitingMax)
                    throw S3Error.SlowDown.Because("Too many requests with unknown access keys. Retry in a second.");
                answer = new TaskCompletionSource<AccessKey?>(TaskCreationOptions.RunContinuationsAsynchronously);
                _waiting.Add(id, answer);
            }

            if (!_isAsking)
            {
                _isAsking = true;
                _ = Task.Run(AskAsync, CancellationToken.None);
            }
        }

        return answer.Task.WaitAsync(cancel);
    }

    /// <summary>What a caller is after a change of identities that the metadata group has told of.</summary>
    /// <param name="caller">Who signed; null for nobody.</param>
    /// <param name="changed">Log index of the newest change.</param>
    /// <param name="cancel">Ends the wait.</param>
    /// <exception cref="S3Exception">The key is gone, or has another secret.</exception>
    public async ValueTask<AccessKey?> HeedAsync(AccessKey? caller, ulong changed, CancellationToken cancel)
    {
        if (_accounts.ReadAt < changed)
            await ReadAccountsAsync(changed, cancel);
        if (caller is null || caller.ReadAt >= changed)
            return caller;
        AccessKey? now = _keys.TryGet(caller.Session?.Token ?? caller.Id, out AccessKey? known) && known.ReadAt >= changed ? known : await ReadAgainAsync(caller, cancel);
        if (now is null)
            throw S3Error.InvalidAccessKeyId.With("AWSAccessKeyId", caller.Id);

        // The signature was checked with the secret that this node knew.
        return now.Secret == caller.Secret ? now : throw new S3Exception(S3Error.SignatureDoesNotMatch);
    }

    // Presigned URLs of version 2 have the name in lower case.
    private static string? TokenOf(RawTarget target, IHeaderDictionary headers)
        => headers["x-amz-security-token"].ToString() is { Length: > 0 } token ? token
            : target["X-Amz-Security-Token"] ?? target["x-amz-security-token"];

    private async Task<Session?> OpenAsync(string token, CancellationToken cancel)
    {
        Session? session = SessionTokens.Open(masters, store.FeatureLevel, token);
        using (KeyWrap? ofSites = session is null ? await SessionKeys.ForOpeningAsync(store, masters, cancel) : null)
            session = ofSites is null ? session : SessionTokens.Open(masters, store.FeatureLevel, token, ofSites);
        return session;
    }

    private async Task<AccessKey?> ReadSessionAsync(string token, string id, CancellationToken cancel)
    {
        if (await OpenAsync(token, cancel) is not { } session || session.Id != id)
            throw new S3Exception(S3Error.InvalidToken);

        // A revocation compares times, so it would miss such a session.
        if (session.IssuedMs > (time.GetUtcNow() + Authenticator.SkewMax).ToUnixTimeMilliseconds())
            throw S3Error.InvalidToken.Because("The token was issued in the future. Check the clocks of the nodes.");
        return IsOver(session.ExpiresMs) ? throw new S3Exception(S3Error.ExpiredToken) : await ReadAsync(session, cancel);
    }

    /// <summary>A session as it is now; null if it was revoked. It may have expired.</summary>
    internal async Task<AccessKey?> ReadAsync(Session session, CancellationToken cancel)
    {
        QueryResult found = await store.QueryAsync(new Query { FindIdentities = SessionGrounds.QueryOf(session) }, cancel);
        var rows = new PrincipalBuilder(found.Identities);
        AccessKey? maker = session.Key is { Id: var id } ? file.FindKey(id) ?? Make(id, rows, found.ReadIndex) : null;
        SessionKey? mark = maker is null ? null : session.IsRecord ? new(maker.Id, "") : SessionGrounds.Of(maker, rows);
        if (HasLostItsKey(session) || SessionKeys.HasLostItsKey(session, rows, masters) || session.Key != mark
            || AccountOf(session.Account, rows) is not { } account
            || rows.Session(session, maker?.Principal) is not { } principal)
        {
            _keys.Remove(session.Token);
            return null;
        }

        var key = new AccessKey(session.Id, session.Secret, account)
        {
            Principal = principal with { CanonicalId = account.CanonicalId }, ReadAt = found.ReadIndex, Session = session,
            ExpiresMs = maker is { ExpiresMs: > 0 } ? Math.Min(maker.ExpiresMs, session.ExpiresMs) : session.ExpiresMs,
            Limits = rows.Find(session.Kind, session.Principal) is { } row ? Settings.LimitsOf.Find(row.Documents) : null,
        };

        // A request with an empty token would find a record, and could sign with its empty secret.
        if (!session.IsRecord)
            Keep(session.Token, key, rows.CompiledBytes + session.Token.Length);
        return key;
    }

    private async Task AskAsync()
    {
        while (true)
        {
            Dictionary<string, TaskCompletionSource<AccessKey?>> asked;
            lock (_lock)
            {
                if (_waiting.Count == 0)
                {
                    _isAsking = false;
                    return;
                }

                asked = _waiting.Take(AskedMax).ToDictionary(StringComparer.Ordinal);
                _waiting = _waiting.Skip(AskedMax).ToDictionary(StringComparer.Ordinal);
            }

            try
            {
                var query = new FindIdentities { WithReferences = true };
                query.Names.AddRange(asked.Keys.Select(id => new IdentityName { Kind = IdentityType.IdentityKey, Id = id }));
                QueryResult found = await FindWithAccountsAsync(query);
                var rows = new PrincipalBuilder(found.Identities);
                foreach ((string id, TaskCompletionSource<AccessKey?> answer) in asked)
                    Answer(id, answer, rows, found.ReadIndex);
            }
            catch (Exception error)
            {
                foreach (TaskCompletionSource<AccessKey?> answer in asked.Values)
                    answer.TrySetException(error);
            }
        }
    }

    // The references of a root's key do not lead to its account, because its owner has the same id.
    private async Task<QueryResult> FindWithAccountsAsync(FindIdentities query)
    {
        QueryResult found = await store.QueryAsync(new Query { FindIdentities = query }, CancellationToken.None);
        string[] missing = [.. found.Identities
            .Where(row => row.Kind == IdentityType.IdentityKey && file.FindAccount(row.Account) is null)
            .Select(row => row.Account)
            .Except(found.Identities.Where(row => row.Kind == IdentityType.IdentityAccount).Select(row => row.Id))];
        if (missing.Length == 0)
            return found;
        var accounts = new FindIdentities
        {
            Names = { missing.Select(id => new IdentityName { Kind = IdentityType.IdentityAccount, Id = id }) },
        };
        QueryResult all = found.Clone();
        all.Identities.AddRange(await store.FindIdentitiesAsync(accounts, CancellationToken.None));
        return all;
    }

    private void Answer(string id, TaskCompletionSource<AccessKey?> answer, PrincipalBuilder rows, ulong readAt)
    {
        try
        {
            long before = rows.CompiledBytes;
            AccessKey? key = Make(id, rows, readAt);
            if (key is null)
                _keys.Remove(id);
            else
                Keep(id, key, rows.CompiledBytes - before + (rows.Find(IdentityType.IdentityKey, id)?.Document.Length ?? 0));

            answer.SetResult(key);
        }
        catch (KeyUnwrapException error)
        {
            answer.SetException(error);
        }
    }

    private void Keep(string name, AccessKey key, long policyBytes)
        => _keys.Set(name, key, (int)Math.Min(KeyBytes + (CompiledPolicies.Expansion * policyBytes), int.MaxValue));

    private AccessKey? Make(string id, PrincipalBuilder rows, ulong readAt)
    {
        if (rows.Find(IdentityType.IdentityKey, id) is not { Inactive: false } key || IsOver(key.ExpiresMs))
            return null;
        if (AccountOf(key.Account, rows) is not { } account || (key.Owner == key.Account && file.RefusesRootOf(account)))
            return null;
        PolicyPrincipal principal;
        if (key.Owner == key.Account)
            principal = PolicyPrincipal.Root(account.Id);
        else if (rows.Find(IdentityType.IdentityUser, key.Owner) is { } user && !rows.IsDisabled(user))
            principal = rows.User(user);
        else
            return null;
        byte[] secret = masters.Unwrap(KeyPurpose.StoredSecret, key.Secret.Span);
        try
        {
            return new AccessKey(id, Encoding.UTF8.GetString(secret), account)
            {
                Principal = principal with
                {
                    CanonicalId = account.CanonicalId,
                    SessionPolicies = key.Document.IsEmpty ? null
                        : [PrincipalBuilder.CompileBound(key.Document.Span, $"the policy of access key {id}")],
                    AdminBar = key.Delegated
                        ? $"no administrator has issued the access key {id} for this user. Ask one for a new key."
                        : null,
                },
                ReadAt = readAt,
                ExpiresMs = key.ExpiresMs,
                Limits = rows.Find(IdentityType.IdentityUser, key.Owner) is { } owner ? Settings.LimitsOf.Find(owner.Documents) : null,
            };
        }
        finally
        {
            CryptographicOperations.ZeroMemory(secret);
        }
    }

    private bool HasLostItsKey(Session? session) => SessionTokens.HasLostItsKey(masters, store.FeatureLevel, session);

    private bool IsOver(long expiresMs) => expiresMs > 0 && expiresMs <= time.GetUtcNow().ToUnixTimeMilliseconds();

    private Account? AccountOf(string id, PrincipalBuilder rows)
        => file.FindAccount(id) ?? (rows.Find(IdentityType.IdentityAccount, id) is { } row ? AccountOf(row) : null);

    private static Account AccountOf(IdentityRow row) => new(row.Id, row.Name, row.CanonicalId, row.Email.Length > 0 ? row.Email : null);

    private async Task ReadAccountsAsync(ulong changed, CancellationToken cancel)
    {
        while (_accounts.ReadAt < changed)
        {
            Task reading;
            lock (_lock)
            {
                if (_readingAccounts.IsCompleted)
                    _readingAccounts = ReadAccountsAsync();
                reading = _readingAccounts;
            }

            await reading.WaitAsync(cancel);
        }
    }

    private async Task ReadAccountsAsync()
    {
        QueryResult now = await store.QueryAsync(new Query { FindIdentities = new FindIdentities() }, CancellationToken.None);
        if (now.IdentitiesChanged == _accounts.ChangedAt)
        {
            _accounts = _accounts with { ReadAt = now.ReadIndex };
            return;
        }

        var all = new Dictionary<string, Account>(StringComparer.Ordinal);
        await foreach (IdentityRow row in store.ListIdentitiesAsync(new ListIdentities { Kind = IdentityType.IdentityAccount }, CancellationToken.None))
            all[row.Id] = AccountOf(row);
        var blocked = new Dictionary<string, PublicAccess>(StringComparer.Ordinal);
        var limits = new Dictionary<string, RequestLimits>(StringComparer.Ordinal);
        await foreach (IdentityRow row in store.ListIdentitiesAsync(new ListIdentities { Kind = IdentityType.IdentitySettings }, CancellationToken.None))
        {
            if (row.Documents.TryGetValue(BucketSettings.PublicAccessBlock.Document, out ByteString? document))
                blocked[row.Id] = RightsDocuments.ReadPublicAccess(document.ToByteArray());
            if (Settings.LimitsOf.Find(row.Documents) is { } found)
                limits[row.Id] = found;
        }

        _accounts = new AccountList(now.ReadIndex, now.IdentitiesChanged, all) { Blocked = blocked, Limits = limits };
    }

    private sealed record AccountList(ulong ReadAt, ulong ChangedAt, Dictionary<string, Account> All)
    {
        public Dictionary<string, PublicAccess> Blocked { get; init; } = [];

        public Dictionary<string, RequestLimits> Limits { get; init; } = [];
    }
}
