using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Sites;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;
using Predastore.Http.Settings;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Sites;

/// <summary>
/// <see cref="RejoinedSettings"/> for one identity, in one attempt. One that the former primary has removed is disabled, so that
/// an administrator can undo it.
/// </summary>
internal sealed class IdentityRestrictions(IamCall call, RejoinedSetting change)
{
    // A policy needs a statement, and every caller may do this.
    private static readonly ByteString AllowsNothing = ByteString.CopyFromUtf8(
        """{"Statement": [{"Sid": "EmptiedByRejoin", "Effect": "Allow", "Action": "sts:GetCallerIdentity", "Resource": "*"}]}""");

    private readonly IdentityRow _theirs = change.Setting.Identity;
    private readonly bool _isRemoved = change.Setting.Gone;
    private readonly List<string> _done = [];

    /// <summary>True if a further instance must run once the changes of this one are stored.</summary>
    public bool HasMore { get; private set; }

    /// <summary>Returns a sentence for each change.</summary>
    public async Task<List<string>> ApplyAsync()
    {
        call.Target = _theirs.Name;
        IdentityRow? ours = (await call.FindAsync(_theirs.Kind, [_theirs.Id])).FirstOrDefault() ?? await NewSettingsAsync();
        if (_theirs.Kind == IdentityType.IdentityEncryptionKey && !_isRemoved && (ours is null || !HasSameSecret(ours)))
            return await TwinKeys.KeepAsync(call, _theirs) is { } name ? [$"Its secret is kept as {name}, for its objects."] : [];
        if (ours is null)
            return [];

        switch (ours.Kind)
        {
            case IdentityType.IdentityKey:
                await RestrictKeyAsync(ours);
                break;
            case IdentityType.IdentityUser or IdentityType.IdentityGroup or IdentityType.IdentityRole:
                await RestrictHolderAsync(ours);
                break;
            case IdentityType.IdentityPolicy when !_isRemoved:
                RestrictPolicy(ours);
                break;
            case IdentityType.IdentityProvider when _isRemoved:
                call.Delete(ours);
                return ["It is removed here too."];
            case IdentityType.IdentityProvider:
                RestrictProvider(ours);
                break;
            case IdentityType.IdentitySettings:
                RestrictSettings(ours);
                break;
            case IdentityType.IdentityEncryptionKey when _theirs.Inactive:
                Disable(ours);
                break;
            default:
                break;
        }

        if (_theirs.SessionsFromMs > ours.SessionsFromMs)
        {
            ours.SessionsFromMs = _theirs.SessionsFromMs;
            _done.Add("Its earlier sessions are revoked.");
        }

        if (_done.Count > 0)
            call.Put(ours);
        return _done;
    }

    private static ByteString TextOf(IdentityRow policy) => PolicyTexts.Default(policy).Text;

    // An account has a row of settings only once it has changed one.
    private async Task<IdentityRow?> NewSettingsAsync()
    {
        if (_theirs.Kind != IdentityType.IdentitySettings || _isRemoved)
            return null;
        bool exists = _theirs.Id == StoreSettings.Id || call.Gate.Identities.File.FindAccount(_theirs.Id) is not null
            || (await call.FindAsync(IdentityType.IdentityAccount, [_theirs.Id])).Count > 0;
        return exists ? new() { Kind = _theirs.Kind, Id = _theirs.Id, Name = _theirs.Name, CreatedMs = call.NowMs } : null;
    }

    // During a rotation of the master key, one secret has two wrapped forms.
    private bool HasSameSecret(IdentityRow ours)
    {
        if (ours.Secret == _theirs.Secret)
            return true;
        byte[][] secrets =
            [.. new[] { ours, _theirs }.Select(row => call.Gate.Masters.Unwrap(KeyPurpose.StoredSecret, row.Secret.Span))];
        bool isSame = CryptographicOperations.FixedTimeEquals(secrets[0], secrets[1]);
        Array.ForEach(secrets, secret => CryptographicOperations.ZeroMemory(secret));
        return isSame;
    }

    // Null if the text allows no more than the former primary's.
    private ByteString? Narrow(ByteString ours, ByteString theirs, string what, PolicyKind kind = PolicyKind.Identity)
    {
        ByteString common = CommonPolicy.Of(ours, theirs, kind);
        if (common == ours || (common.IsEmpty && ours == AllowsNothing))
            return null;
        _done.Add($"{what} now allows only what it allowed at both sites.");
        return common;
    }

    private void Disable(IdentityRow ours)
    {
        bool signs = ours.Kind is IdentityType.IdentityKey or IdentityType.IdentityUser;
        if (signs)
            call.Revoked.Add(ours);
        if (ours.Inactive)
            return;
        ours.Inactive = true;
        if (signs && call.Gate.Store.FeatureLevel >= Feature.SessionFacts)
            SessionGrounds.End(ours, Math.Max(call.NowMs, _theirs.SessionsFromMs));
        _done.Add("It is disabled here too.");
    }

    // The scope of a new version follows from the stored ones, so a lower scope is a change of its own.
    private void RestrictPolicy(IdentityRow ours)
    {
        PolicyScope scope = PolicyTexts.Default(_theirs).Scope;
        if (scope < PolicyTexts.Default(ours).Scope)
        {
            foreach (PolicyVersion version in ours.Versions.Where(version => version.Scope > scope))
                version.Scope = scope;
            _done.Add("Its admin actions are off, as at the former primary.");
            HasMore = true;
        }
        else if (Narrow(TextOf(ours), TextOf(_theirs), "Its text") is { } text)
        {
            PolicyActions.Renew(ours, text.IsEmpty ? AllowsNothing : text, call.NowMs);
        }
    }

    // A script may have created the same user and key at both sites, and each has given the user an ID of its own.
    private async Task<bool> HasSameOwnerAsync(IdentityRow ours) => _theirs.Owner == ours.Owner
        || (await call.FindAsync(IdentityType.IdentityUser, [ours.Owner]) is [var user] && change.Others.Any(other
            => other is { Gone: false, Identity: { Inactive: false } row }
                && (row.Id, row.Account, row.Folded) == (_theirs.Owner, user.Account, user.Folded)));

    private async Task RestrictKeyAsync(IdentityRow ours)
    {
        if (_isRemoved || _theirs.Inactive || !HasSameSecret(ours) || !await HasSameOwnerAsync(ours))
            Disable(ours);
        if (_theirs.ExpiresMs > 0 && (ours.ExpiresMs == 0 || ours.ExpiresMs > _theirs.ExpiresMs))
        {
            ours.ExpiresMs = _theirs.ExpiresMs;
            _done.Add("It has the earlier expiry.");
        }

        // Without a policy, a key may do all that its user may.
        if (!_theirs.Document.IsEmpty && ours.Document.IsEmpty)
        {
            ours.Document = _theirs.Document;
            _done.Add("It has the former primary's policy.");
        }
        else if (!_theirs.Document.IsEmpty && Narrow(ours.Document, _theirs.Document, "Its policy") is { } text)
        {
            ours.Document = text.IsEmpty ? AllowsNothing : text;
        }
    }

    private async Task RestrictHolderAsync(IdentityRow ours)
    {
        // A group is removed after its members have left it, and disabling it would disable those who have joined it here.
        bool isUser = ours.Kind == IdentityType.IdentityUser;
        if ((_theirs.Inactive || (_isRemoved && isUser)) && call.Gate.Store.FeatureLevel >= Feature.DisabledUsers)
            Disable(ours);
        if (_isRemoved && isUser)
            return;

        if (ours.Kind == IdentityType.IdentityRole
            && Narrow(ours.Document, _theirs.Document, "Its trust policy", PolicyKind.Trust) is { } trust)
        {
            ours.Document = trust.IsEmpty ? CommonPolicy.DenyAll(PolicyKind.Trust) : trust;
            ours.Principals = PolicyPrincipals.Union(ours.Principals, _theirs.Principals);
        }

        if (ours.Kind == IdentityType.IdentityRole && _isRemoved && _done.Count > 0)
            SessionGrounds.End(ours, call.NowMs);
        _done.AddRange(await new AttachmentRestrictions(call, change, ours).ApplyAsync());
    }

    private void RestrictProvider(IdentityRow ours)
    {
        foreach (string audience in ours.Audiences.Except(_theirs.Audiences).ToList())
        {
            ours.Audiences.Remove(audience);
            _done.Add($"It no longer accepts the client ID {audience}.");
        }

        if (ours.Ldap is { } ldap && _theirs.Ldap is { } other
            && !ldap.UserFilter.Contains(other.UserFilter, StringComparison.Ordinal))
        {
            ldap.UserFilter = $"(&{ldap.UserFilter}{other.UserFilter})";
            _done.Add("Users must match the filters of both sites.");
        }
    }

    private void RestrictSettings(IdentityRow ours)
    {
        PublicAccess blocked = PublicAccess.Of(ours).Or(PublicAccess.Of(_theirs));
        if (blocked == PublicAccess.Of(ours))
            return;
        ours.Documents[PublicAccess.Document] = ByteString.CopyFrom(RightsDocuments.BytesOf(blocked));
        _done.Add("Public access is blocked as at the former primary.");
    }
}
