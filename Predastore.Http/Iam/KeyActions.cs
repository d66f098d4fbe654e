using System.Security.Cryptography;
using System.Text;
using System.Xml.Linq;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;
using Predastore.Http.PolicyRows;

namespace Predastore.Http.Iam;

/// <summary>Access keys of users, and of the root of an account.</summary>
internal static class KeyActions
{
    /// <summary>Keys that a user may have. AWS allows two.</summary>
    public const int KeysMax = 100;

    /// <summary>The length of a generated secret.</summary>
    public const int SecretCharacters = 40;

    private const string SecretAlphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

    public static readonly IReadOnlyDictionary<string, IamAction> All = new Dictionary<string, IamAction>
    {
        ["CreateAccessKey"] = CreateAsync,
        ["ListAccessKeys"] = async call =>
        {
            IdentityRow owner = await OwnKeys.OwnerAsync(call);
            return Paging.List(call, "AccessKeyMetadata", await call.KeysOfAsync(owner.Id), key => Content(key, owner));
        },
        ["UpdateAccessKey"] = Named.Change(FindAsync, SetStatus),
        ["GetAccessKeyLastUsed"] = async call =>
        {
            string id = call.Needed("AccessKeyId");
            IdentityRow? key = (await call.FindAsync(IdentityType.IdentityKey, [id])).Find(row => row.Account == call.Account);
            IdentityRow? user = key is null
                ? null
                : (await call.FindAsync(IdentityType.IdentityUser, [key.Owner])).FirstOrDefault();
            await call.RequireAsync(
                user is null ? Arns.Of(IdentityType.IdentityAccount, call.Account, "", call.Account) : Arns.Of(user), user);
            if (key is null)
                throw IamError.NoSuchEntity($"The Access Key with id {id}");
            return
            [
                IamXml.Text("UserName", user?.Name),
                new XElement("AccessKeyLastUsed", key.UsedMs > 0 ? IamXml.Time("LastUsedDate", key.UsedMs) : null,
                    new XElement("ServiceName", key.UsedMs > 0 ? "s3" : "N/A"), new XElement("Region", "N/A")),
            ];
        },
        ["DeleteAccessKey"] = Named.Delete(FindAsync),
    };

    /// <summary>A new key of an owner. Its secret is wrapped in the row, and nobody can read it later.</summary>
    public static (IdentityRow Key, string Secret) New(IamCall call, IdentityRow owner, string? id = null, string? secret = null)
    {
        secret ??= RandomNumberGenerator.GetString(SecretAlphabet, SecretCharacters);
        if (id is not null)
            call.ChosenKeyIds.Add(id);
        id ??= IamCall.NewId("AKIA");
        byte[] bytes = Encoding.UTF8.GetBytes(secret);
        var key = new IdentityRow
        {
            Kind = IdentityType.IdentityKey, Id = id, Account = call.Account, Name = id, Owner = owner.Id, CreatedMs = call.NowMs,
            Secret = call.Gate.Masters.WrapSecret(bytes),
        };
        CryptographicOperations.ZeroMemory(bytes);
        return (key, secret);
    }

    /// <summary>
    /// Disables or enables a key, as <c>Status</c> says. The sessions of a disabled key do not come back with it.
    /// </summary>
    /// <exception cref="IamError">ValidationError.</exception>
    public static void SetStatus(IamCall call, IdentityRow key)
        => SetStatus(call, key, (call.OneOf("Status", "Active", "Inactive") ?? call.Needed("Status")) == "Inactive");

    /// <summary>Disables a key and revokes its sessions, or enables it.</summary>
    public static void SetStatus(IamCall call, IdentityRow key, bool isInactive)
    {
        (key.Inactive, key.DisabledWith) = (isInactive, "");
        if (isInactive)
            call.Revoked.Add(key);
        if (key.Inactive && call.Gate.Store.FeatureLevel >= Feature.SessionFacts)
            SessionGrounds.End(key, call.NowMs);
        call.Put(key);
    }

    /// <summary>Refuses a key of another store that could not work here.</summary>
    /// <exception cref="IamError">ValidationError, EntityAlreadyExists.</exception>
    public static void CheckImported(IamCall call, string id, string secret)
    {
        if (id.Length is < 3 or > 128 || id.Any(one => one is <= ' ' or >= (char)127 or '/' or '=' or ','))
            throw IamError.Invalid("AccessKeyId must have 3 to 128 visible ASCII characters without / = and ,");
        if (secret.Length is < 8 or > 512)
            throw IamError.Invalid("SecretAccessKey must have 8 to 512 characters.");
        if (call.Gate.Identities.File.FindKey(id) is not null)
            throw IamError.Exists($"The access key {id} of the cluster file");
    }

    /// <summary>Adds a key from <see cref="New"/>, or replaces the one with its ID.</summary>
    /// <exception cref="IamError">LimitExceeded.</exception>
    public static async Task PutAsync(IamCall call, IdentityRow key)
    {
        if ((await call.KeysOfAsync(key.Owner)).Count(other => other.Id != key.Id) >= KeysMax)
            throw IamError.Limit($"Cannot exceed quota for AccessKeysPerUser: {KeysMax}. Remove a key first.");
        call.Put(key);
    }

    private static object?[] Content(IdentityRow key, IdentityRow owner) =>
    [
        owner.Kind == IdentityType.IdentityUser ? new XElement("UserName", owner.Name) : null, new XElement("AccessKeyId", key.Id),
        new XElement("Status", key.Inactive ? "Inactive" : "Active"), IamXml.Time("CreateDate", key.CreatedMs),
        IamXml.Text("Description", key.Description), key.UsedMs > 0 ? IamXml.Time("LastUsed", key.UsedMs) : null,
    ];

    private static async Task<object?[]> CreateAsync(IamCall call)
    {
        IdentityRow owner = await OwnKeys.OwnerAsync(call);
        (IdentityRow key, string secret) = New(call, owner);
        await PutAsync(call, key);
        return [new XElement("AccessKey", Content(key, owner), new XElement("SecretAccessKey", secret))];
    }

    private static async Task<IdentityRow> FindAsync(IamCall call)
    {
        IdentityRow owner = await OwnKeys.OwnerAsync(call);
        string id = call.Needed("AccessKeyId");
        return (await call.FindAsync(IdentityType.IdentityKey, [id])).Find(key => key.Owner == owner.Id)
            ?? throw IamError.NoSuchEntity($"The Access Key with id {id}");
    }
}
