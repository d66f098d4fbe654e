using System.Text.Json.Nodes;
using Predastore.Actors.Metadata;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Identity.Vault;
using Predastore.Http.Settings;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Minio.Mc;

/// <summary><c>mc admin kms key</c>: the cluster's own keys for SSE-KMS. No call deletes, imports or reveals a key.</summary>
internal static class McEncryptionKeys
{
    public static readonly (string Route, McAction Action)[] All =
    [
        ("POST kms/key/create", new(EncryptionKeyActions.Create, CreateAsync)),
        ("GET kms/key/status", new("GetEncryptionKey", StatusAsync)),
        ("GET kms/key/list", new("ListEncryptionKeys", ListAsync)),
    ];

    // A key outlives 'terraform destroy', so the next apply must be able to adopt it.
    private static async Task<JsonNode?> CreateAsync(IamCall call, McCall asked)
    {
        string name = asked.Parameter("key-id");
        if (await FindAsync(call, name) is null)
        {
            await new IamApi(call.Gate).RunAsync(
                call.Caller with { Account = "" }, call.Action,
                new Dictionary<string, string> { [EncryptionKeyActions.Name] = name },
                EncryptionKeyActions.All[EncryptionKeyActions.Create], call.Cancel);
        }

        return null;
    }

    private static async Task<JsonNode?> StatusAsync(IamCall call, McCall asked)
    {
        string name = asked.Parameters("key-id").FirstOrDefault(KeyName.Default);
        IdentityRow? key = await FindAsync(call, name);

        if (key is null && !call.Gate.ImplicitKmsKeys.Contains(name))
            throw new IamError("kms:KeyNotFound", 404, $"The key {name} does not exist.");
        var status = new JsonObject { ["key-id"] = name };
        if (key is { Inactive: true })
            status["encryption-error"] = "The key is disabled. Use 's3d admin encryption-key enable'.";
        try
        {
            if (key is not null)
                Array.Clear(call.Gate.Masters.Unwrap(KeyPurpose.StoredSecret, key.Secret.Span));
        }
        catch (KeyUnwrapException error)
        {
            (status["encryption-error"], status["decryption-error"]) = (error.Message, error.Message);
        }

        return status;
    }

    private static async Task<JsonNode?> ListAsync(IamCall call, McCall asked)
    {
        string prefix = (asked.Target["pattern"] ?? "").TrimEnd('*');
        List<IdentityRow> keys = await call.In("").ReferringAsync(IdentityType.IdentityEncryptionKey, "");
        return new JsonArray([.. keys.Where(key => key.Name.StartsWith(prefix, StringComparison.Ordinal))
            .Select(key => new JsonObject { ["name"] = key.Name, ["createdAt"] = McCall.Time(key.CreatedMs) })]);
    }

    private static async Task<IdentityRow?> FindAsync(IamCall call, string name)
    {
        return name.StartsWith(VaultKeyring.Prefix, StringComparison.Ordinal)
            ? throw IamError.Invalid($"A name that begins with {VaultKeyring.Prefix} means a key in Vault. Manage it in Vault.")
            : (await call.In("").FindAsync(IdentityType.IdentityEncryptionKey, [name])).FirstOrDefault();
    }
}
