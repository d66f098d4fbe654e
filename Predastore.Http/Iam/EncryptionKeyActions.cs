using System.Security.Cryptography;
using System.Xml.Linq;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;
using Predastore.Http.Settings;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Iam;

/// <summary>What administrators of the cluster do with the keyring. No key is ever deleted, because nobody could read its objects any more.</summary>
internal static class EncryptionKeyActions
{
    /// <summary>The action that makes a key.</summary>
    public const string Create = "CreateEncryptionKey";

    /// <summary>The parameter that names a key.</summary>
    public const string Name = "KeyName";

    public static readonly IReadOnlyDictionary<string, IamAction> All = new Dictionary<string, IamAction>
    {
        [Create] = CreateAsync,
        ["ListEncryptionKeys"] = ListAsync,
        ["SetEncryptionKeyStatus"] = SetStatusAsync,
    };

    private static async Task<object?[]> CreateAsync(IamCall call)
    {
        string name = call.Needed(Name);
        call.Target = name;
        if (!KeyName.IsValid(name))
            throw IamError.Invalid($"{Name} must have 1 to 128 letters, digits or characters of -_/. and must not begin with key/ or alias/.");
        await Named.RequireFreeAsync(call, IdentityType.IdentityEncryptionKey, name);
        IdentityRow key = call.New(IdentityType.IdentityEncryptionKey, name, path: "");
        key.Id = name;
        byte[] secret = RandomNumberGenerator.GetBytes(InnerKey.SizeBytes);
        key.Secret = call.Gate.Masters.WrapSecret(secret);
        CryptographicOperations.ZeroMemory(secret);
        call.Put(key);
        return [new XElement(Name, name)];
    }

    private static async Task<object?[]> ListAsync(IamCall call)
    {
        return [IamXml.List("Keys", await call.ReferringAsync(IdentityType.IdentityEncryptionKey, ""), key => new object?[]
        {
            new XElement(Name, key.Name), new XElement("Status", key.Inactive ? "Disabled" : "Enabled"),
            IamXml.Time("Created", key.CreatedMs),
        })];
    }

    private static async Task<object?[]> SetStatusAsync(IamCall call)
    {
        string name = call.Needed(Name);
        call.Target = name;
        IdentityRow key = (await call.FindAsync(IdentityType.IdentityEncryptionKey, [name])).FirstOrDefault()
            ?? throw IamError.NoSuchEntity($"The encryption key {name}");
        key.Inactive = call.Needed("Status") switch
        {
            "Disabled" => true,
            "Enabled" => false,
            _ => throw IamError.Invalid("Status must be Enabled or Disabled."),
        };
        call.Put(key);
        return [];
    }
}
