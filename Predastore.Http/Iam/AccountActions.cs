using System.Globalization;
using System.Security.Cryptography;
using System.Xml.Linq;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Identity;
using Predastore.Http.PolicyRows;
using Predastore.Http.Requests;
using Predastore.Http.Settings;

namespace Predastore.Http.Iam;

/// <summary>What only administrators of the cluster may do: accounts, keys that come from elsewhere, keys that may do less than their user.</summary>
internal static class AccountActions
{
    private const int IdDigits = 12;

    public static readonly IReadOnlyDictionary<string, IamAction> All = new Dictionary<string, IamAction>
    {
        ["CreateAccount"] = CreateAsync,
        ["ListAccounts"] = ListAsync,
        ["DeleteAccount"] = DeleteAsync,
        ["SetPublicAccess"] = SetPublicAccessAsync,
        ["ImportAccessKey"] = ImportKeyAsync,
        ["FindAccessKey"] = FindKeyAsync,
        ["EndSessions"] = EndSessionsAsync,
        ["ListKeysToReview"] = KeyReview.ListAsync,
    };

    private static async Task<object?[]> CreateAsync(IamCall call)
    {
        string name = call.NeededName("AccountName");
        await Named.RequireFreeAsync(call, IdentityType.IdentityAccount, name);
        IdentityRow account = call.New(IdentityType.IdentityAccount, name, path: "");
        account.Id = RandomNumberGenerator.GetString("0123456789", IdDigits);
        (account.CanonicalId, account.Email) = (CanonicalIds.Of(account.Id), call["Email"] ?? "");
        if (call.Gate.Identities.FindAccount(account.Id) is not null || (account.Email.Length > 0 && call.Gate.Identities.FindGrantee(account.Email) is not null))
            throw IamError.Exists($"An account with the email address {account.Email}");
        call.Put(account);
        return [new XElement("Account", Content(account))];
    }

    private static async Task<object?[]> ListAsync(IamCall call)
    {
        IEnumerable<object?[]> ofFile = call.Gate.Identities.File.Accounts.Select(account => new object?[]
        {
            new XElement("AccountId", account.Id), new XElement("AccountName", account.DisplayName), IamXml.Text("Email", account.Email),
            new XElement("CanonicalId", account.CanonicalId), new XElement("Source", "cluster file"),
        });
        return [IamXml.List("Accounts", ofFile.Concat((await call.ReferringAsync(IdentityType.IdentityAccount, "")).Select(Content)), content => content)];
    }

    private static async Task<object?[]> DeleteAsync(IamCall call)
    {
        string id = call.Needed("AccountId");
        IdentityRow account = (await call.FindAsync(IdentityType.IdentityAccount, [id])).FirstOrDefault() ?? throw IamError.NoSuchEntity($"The account {id}");
        foreach (IdentityType kind in (IdentityType[])[IdentityType.IdentityUser, IdentityType.IdentityRole, IdentityType.IdentityGroup, IdentityType.IdentityPolicy])
        {
            var query = new Query { ListIdentities = new ListIdentities { Account = id, Kind = kind, Limit = 1 } };
            if ((await call.Gate.Store.QueryAsync(query, call.Cancel)).Identities.Count > 0)
                throw IamError.DeleteConflict($"The account {id} still has a {Arns.NameOf(kind)}. Delete users, roles, groups and policies first.");
        }

        var buckets = new Query { ListBuckets = new ListBuckets { Owner = id, Limit = 1 } };
        if ((await call.Gate.Store.QueryAsync(buckets, call.Cancel)).Buckets.Count > 0)
            throw IamError.DeleteConflict($"The account {id} still has buckets. Delete them first.");
        if (await RewindBuckets.ListAsync(call.Gate.Store, call.Cancel)
            .FirstOrDefaultAsync(bucket => bucket.Owner == id, call.Cancel) is { Row: var deleted })
        {
            throw IamError.DeleteConflict($"The account {id} still has the deleted bucket {deleted.Name} in the rewind history. "
                + $"Wait until it expires, or erase it with 's3d admin rewind purge --bucket-id {deleted.BucketId:x}'.");
        }

        await IamApi.ChangeAsync(call, id, async inside =>
        {
            (inside.Target, inside.RouteAllowsEffects) = ($"keys and providers of account {id}", true);
            foreach (IdentityType kind in (IdentityType[])[IdentityType.IdentityKey, IdentityType.IdentityProvider])
                (await inside.ReferringAsync(kind, "")).ForEach(inside.Delete);
        });
        (await call.FindAsync(IdentityType.IdentitySettings, [id])).ForEach(call.Delete);
        call.Delete(account);
        return [];
    }

    private static async Task<object?[]> SetPublicAccessAsync(IamCall call)
    {
        string id = call.Needed("AccountId");
        PublicAccess blocked = call.Needed("Block") switch
        {
            "all" => PublicAccess.Blocked,
            "none" => default,
            _ => throw IamError.Invalid("Public access is blocked for all buckets or for none: specify all or none."),
        };
        IdentityRow settings = await SettingsAsync(call, id);
        settings.Documents[BucketSettings.PublicAccessBlock.Document] = ByteString.CopyFrom(RightsDocuments.BytesOf(blocked));
        call.Put(settings);
        return [];
    }

    /// <summary>The settings of an account, which may be new.</summary>
    /// <exception cref="IamError">NoSuchEntity.</exception>
    public static async Task<IdentityRow> SettingsAsync(IamCall call, string id)
    {
        if (call.Gate.Identities.File.FindAccount(id) is null && (await call.FindAsync(IdentityType.IdentityAccount, [id])).Count == 0)
            throw IamError.NoSuchEntity($"The account {id}");
        return (await call.FindAsync(IdentityType.IdentitySettings, [id])).FirstOrDefault()
            ?? new IdentityRow { Kind = IdentityType.IdentitySettings, Id = id, Name = id, CreatedMs = call.NowMs };
    }

    // For programs that cannot get another key, and for keys of another store.
    private static async Task<object?[]> ImportKeyAsync(IamCall call)
    {
        (string id, string secret) = GivenKey(call);
        IdentityRow owner = await OwnerAsync(call);
        (IdentityRow key, _) = KeyActions.New(call, owner, id, secret);
        key.Inactive = call["Status"] == "Inactive";
        key.Description = call.Description();
        key.ExpiresMs = call["Expires"] is not { } text ? 0
            : DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset expires) ? expires.ToUnixTimeMilliseconds()
            : throw IamError.Invalid("Expires must be a time such as 2027-01-31T00:00:00Z.");
        if (call["PolicyDocument"] is { } policy)
            key.Document = PolicyActions.Checked(policy, Policies.PolicyKind.Identity);
        await KeyActions.PutAsync(call, key);
        return [];
    }

    /// <summary>An access key that was made elsewhere.</summary>
    /// <exception cref="IamError">ValidationError; EntityAlreadyExists for a key of the cluster file.</exception>
    public static (string Id, string Secret) GivenKey(IamCall call)
    {
        string id = call.Needed("AccessKeyId"), secret = call.Needed("SecretAccessKey");
        KeyActions.CheckImported(call, id, secret);
        return (id, secret);
    }

    private static async Task<object?[]> FindKeyAsync(IamCall call)
    {
        string id = call.Needed("AccessKeyId");
        IdentityRow key = (await call.FindAsync(IdentityType.IdentityKey, [id])).FirstOrDefault() ?? throw IamError.NoSuchEntity($"The access key {id}");
        IdentityRow? user = (await call.FindAsync(IdentityType.IdentityUser, [key.Owner])).FirstOrDefault();
        return [new XElement("AccountId", key.Account), IamXml.Text("UserName", user?.Name), IamXml.Text("Description", key.Description)];
    }

    private static async Task<object?[]> EndSessionsAsync(IamCall call)
    {
        bool isRoot = call["Root"] == "true";
        if (new[] { call["UserName"] is not null, call["RoleName"] is not null, isRoot }.Count(given => given) != 1)
            throw IamError.Invalid("Specify whose sessions to revoke: those of one user, of one role, or of the account root.");
        if (!isRoot)
        {
            End(call, call["RoleName"] is { } role
                ? await call.FindAsync(IdentityType.IdentityRole, role)
                : await call.FindAsync(IdentityType.IdentityUser, call.Needed("UserName")));
            return [];
        }

        string root = Arns.Of(IdentityType.IdentityAccount, call.Account, "", call.Account);
        call.Require(root);
        call.RequireLevel(Feature.SessionFacts, "Revoking the sessions of an account root");
        await IamApi.ChangeAsync(call, "", async accounts =>
        {
            accounts.Target = root;
            End(accounts, await SettingsAsync(accounts, call.Account));
        });
        return [];

        static void End(IamCall call, IdentityRow row)
        {
            SessionGrounds.End(row, call.NowMs);
            call.Put(row);
        }
    }

    private static async Task<IdentityRow> OwnerAsync(IamCall call)
        => call["UserName"] is { } name
            ? await call.FindAsync(IdentityType.IdentityUser, name)
            : new IdentityRow { Kind = IdentityType.IdentityAccount, Id = call.Account };

    private static object?[] Content(IdentityRow account) =>
    [
        new XElement("AccountId", account.Id), new XElement("AccountName", account.Name), IamXml.Text("Email", account.Email),
        new XElement("CanonicalId", account.CanonicalId), IamXml.Time("CreateDate", account.CreatedMs),
    ];
}
