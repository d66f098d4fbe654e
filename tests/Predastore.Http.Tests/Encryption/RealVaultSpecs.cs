using System.Text.Json.Nodes;
using Predastore.Http.Identity.Vault;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Encryption;

/// <summary>What <see cref="VaultSpecs"/> assumes of Vault, held against the real program.</summary>
public sealed class RealVaultSpecs
{
    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Door_should_keep_its_token_alive_and_tell_the_faults_of_vault_apart()
    {
        using RealVault vault = await RealVault.StartAsync();
        string rules = """
            path "transit/*" { capabilities = ["update"] }
            path "transit/datakey/plaintext/theirs" { capabilities = ["deny"] }
            """;
        await vault.WriteAsync("sys/policy/store", new JsonObject { ["policy"] = rules }.ToJsonString());
        foreach (string key in (string[])["first", "later", "last", "theirs"])
            await vault.WriteAsync("transit/keys/" + key);
        await vault.WriteAsync("transit/keys/derived", """{"derived": true}""");
        await vault.WriteAsync("transit/keys/signing", """{"type": "ed25519"}""");
        string token = await vault.NewTokenAsync("""{"policies": ["store"], "period": "12s"}""");
        await using WireDoor door = await WireDoor.StartAsync(
            vault: new VaultSettings(vault.Address, "transit", vault.TokenFile, null, null));
        await door.Call("PUT", "/bucket").SendAsync();

        Assert.Equal("200 ", await PutAsync("first"));
        Assert.Equal("403 AccessDenied", await PutAsync("theirs"));
        Assert.Equal("400 KMS.KMSInvalidStateException", await PutAsync("derived"));
        Assert.Equal("400 KMS.KMSInvalidStateException", await PutAsync("signing"));
        Assert.Equal("400 KMS.NotFoundException", await PutAsync("ends-"));
        await vault.WriteAsync("transit/keys/first/rotate");
        await vault.WriteAsync("transit/keys/first/config", """{"min_decryption_version": 2}""");
        Assert.Equal("400 KMS.KMSInvalidStateException", $"{await door.Call("GET", "/bucket/first").SendAsync()}");

        // Vault has its own clock, and only time that passes can show that the token outlives its period.
        await Task.Delay(TimeSpan.FromSeconds(26));
        Assert.Equal("200 ", await PutAsync("later"));

        await vault.WriteAsync("auth/token/revoke", $$"""{"token": "{{token}}"}""");
        Assert.Equal("503 SlowDown", await PutAsync("last"));
        Assert.Contains(door.Complaints, line => line.Contains("has expired or was revoked", StringComparison.Ordinal));
        await vault.NewTokenAsync("""{"policies": ["store"], "no_default_policy": true}""");
        Assert.Equal("200 ", await PutAsync("last"));

        async Task<string> PutAsync(string key) => (await (door.Call("PUT", "/bucket/" + key, [1]) with
        {
            Headers =
                [("x-amz-server-side-encryption", "aws:kms"), ("x-amz-server-side-encryption-aws-kms-key-id", "vault/" + key)],
        }).SendAsync()).ToString();
    }
}
