using System.Text;
using CsCheck;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity.Vault;
using Predastore.Http.Protocol;
using Predastore.Http.Tests.Wire;
using Predastore.Shards.Crypto;
using Predastore.Testing;

namespace Predastore.Http.Tests.Encryption;

/// <summary>Objects under keys that Vault has.</summary>
public sealed class VaultSpecs : IAsyncLifetime, IDisposable
{
    private static readonly (string, string)[] Sealed = [("x-amz-server-side-encryption", "aws:kms"), ("x-amz-server-side-encryption-aws-kms-key-id", "vault/reports")];

    private readonly string _token = Path.GetTempFileName();
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private FakeVault _vault = null!;
    private VaultKeyring _keyring = null!;

    private VaultSettings Settings => new(_vault.Address, "transit", _token, null, null);

    public async Task InitializeAsync()
    {
        File.WriteAllText(_token, FakeVault.Token + "\n");
        _vault = await FakeVault.StartAsync();
        _keyring = new VaultKeyring(new VaultClient(Settings), _time);
    }

    public async Task DisposeAsync()
    {
        await _vault.DisposeAsync();
        File.Delete(_token);
    }

    public void Dispose() => _keyring.Dispose();

    [Fact]
    public async Task Object_should_be_sealed_by_a_key_of_vault_and_read_on_another_node()
    {
        await using WireDoor door = await WireDoor.StartAsync(vault: Settings), other = await WireDoor.StartAsync(beside: door, vault: Settings), without = await WireDoor.StartAsync(beside: door);
        Assert.Equal(200, (await door.Call("PUT", "/bucket").SendAsync()).Status);
        for (int i = 0; i < 3; i++)
            Assert.Equal("vault/reports", (await (door.Call("PUT", $"/bucket/{i}", "secret"u8.ToArray()) with { Headers = Sealed }).SendAsync()).Headers["x-amz-server-side-encryption-aws-kms-key-id"]);
        for (int i = 0; i < 3; i++)
            Assert.Equal("secret", (await other.Call("GET", $"/bucket/{i}").SendAsync()).Body);
        Assert.Equal(["/v1/transit/datakey/plaintext/reports", "/v1/transit/decrypt/reports"], _vault.Calls);
        Assert.DoesNotContain(door.Store.Stored, bytes => bytes.AsSpan().IndexOf("secret"u8) >= 0);
        RawAnswer missing = await without.Call("GET", "/bucket/0").SendAsync();
        Assert.Equal("KMS.NotFoundException", missing.Code);
        Assert.Contains("no [vault]", missing.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Vault_that_is_away_should_stop_only_what_needs_it()
    {
        await using WireDoor door = await WireDoor.StartAsync(vault: Settings);
        Assert.Equal(200, (await door.Call("PUT", "/bucket").SendAsync()).Status);
        _vault.Instead = http =>
        {
            http.Response.StatusCode = 503;
            return http.Response.WriteAsync("""{"errors":["Vault is sealed"]}""");
        };
        Assert.Equal("SlowDown", (await (door.Call("PUT", "/bucket/a", "1"u8.ToArray()) with { Headers = Sealed }).SendAsync()).Code);
        Assert.Contains(door.Complaints, line => line.Contains("503 Vault is sealed", StringComparison.Ordinal));
        Assert.Equal(200, (await door.Call("PUT", "/bucket/a", "1"u8.ToArray()).SendAsync()).Status);
        _vault.Instead = null;
        Assert.Equal(200, (await (door.Call("PUT", "/bucket/a", "1"u8.ToArray()) with { Headers = Sealed }).SendAsync()).Status);
    }

    [Fact]
    public async Task Key_that_was_taken_away_should_be_gone_after_some_minutes()
    {
        using InnerKey key = InnerKey.Generate();
        byte[] wrapped = await WrapAsync("vault/reports", key);
        (await _keyring.UnwrapAsync("vault/reports", wrapped, default, CancellationToken.None)).Dispose();
        File.WriteAllText(_token, FakeVault.TokenWithoutRights);
        (await _keyring.UnwrapAsync("vault/reports", wrapped, default, CancellationToken.None)).Dispose();
        _time.Advance(VaultKeyring.KeptFor);
        S3Exception refused = await Assert.ThrowsAsync<S3Exception>(() => _keyring.UnwrapAsync("vault/reports", wrapped, default, CancellationToken.None));
        Assert.Equal("AccessDenied", refused.Error.Code);
        Assert.Contains("transit/decrypt/reports", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Dead_token_should_be_the_fault_of_the_server_until_it_is_replaced()
    {
        await using WireDoor door = await WireDoor.StartAsync(vault: Settings);
        Assert.Equal(200, (await door.Call("PUT", "/bucket").SendAsync()).Status);
        S3Call put = door.Call("PUT", "/bucket/a", "1"u8.ToArray()) with { Headers = Sealed };
        File.WriteAllText(_token, "hvs.expired");
        Assert.Equal(503, (await put.SendAsync()).Status);
        Assert.Contains(door.Complaints, line => line.Contains("has expired or was revoked", StringComparison.Ordinal));
        File.WriteAllText(_token, FakeVault.Token);
        Assert.Equal(200, (await put.SendAsync()).Status);
    }

    [Fact]
    public async Task Token_should_be_renewed_at_half_its_time_and_its_end_be_told()
    {
        using var client = new VaultClient(Settings);
        var log = new FakeLogger();
        var watch = new VaultWatch(client, _time, log);
        Assert.Equal((600, null), await LookAsync(600));
        Assert.Equal((1000, null), await LookAsync(500));
        _vault.SecondsMax = 50;
        Assert.Contains("cannot be renewed", (await LookAsync(50)).Trouble, StringComparison.Ordinal);
        File.WriteAllText(_token, "hvs.expired");
        await LookAsync(0);
        Assert.Contains("has expired", (await LookAsync(0)).Trouble, StringComparison.Ordinal);
        File.WriteAllText(_token, FakeVault.Token);
        Assert.Equal((1000, null), await LookAsync(1000));
        Assert.Equal(["Warning", "Warning", "Information"], log.Collector.GetSnapshot().Select(line => $"{line.Level}"));

        async Task<(int Seconds, string? Trouble)> LookAsync(int secondsLeft)
        {
            _vault.SecondsLeft = secondsLeft;
            await watch.LookAsync();
            return (_vault.SecondsLeft, watch.Trouble);
        }
    }

    [Theory]
    [InlineData(400, "message encryption not supported for key type ed25519", "KMS.KMSInvalidStateException")]
    [InlineData(404, "1 error occurred:\\n\\t* unsupported path\\n\\n", "KMS.NotFoundException")]
    [InlineData(404, "no handler for route", "KMS.NotFoundException")]
    public async Task Lasting_fault_should_not_ask_the_client_to_try_again(int status, string why, string code)
    {
        _vault.Instead = http =>
        {
            http.Response.StatusCode = status;
            return http.Response.WriteAsync($$"""{"errors":["{{why}}"]}""");
        };
        using InnerKey key = InnerKey.Generate();
        S3Error error = (await Assert.ThrowsAsync<S3Exception>(() => WrapAsync("vault/reports", key))).Error;
        Assert.Equal((400, code), (error.Status, error.Code));
    }

    [Fact]
    public async Task Standby_should_lead_to_the_active_server_but_not_in_circles()
    {
        await using FakeVault active = await FakeVault.StartAsync();
        using InnerKey key = InnerKey.Generate();
        _vault.Instead = RedirectTo(active);
        active.Instead = RedirectTo(_vault);
        StoreException circle = await Assert.ThrowsAsync<StoreException>(() => WrapAsync("vault/reports", key));
        Assert.Contains("redirect to each other", circle.Message, StringComparison.Ordinal);
        active.Instead = null;
        Assert.True(VaultKeyring.HasWrapped(await WrapAsync("vault/reports", key)));

        static Func<HttpContext, Task> RedirectTo(FakeVault other) => http =>
        {
            http.Response.Redirect(
                new Uri(other.Address, http.Request.Path.Value).AbsoluteUri, permanent: false, preserveMethod: true);
            return Task.CompletedTask;
        };
    }

    [Theory]
    [InlineData("vault/missing")]
    [InlineData("vault/")]
    [InlineData("vault/..")]
    [InlineData("vault/../../sys/seal")]
    [InlineData("vault/a/b")]
    public async Task Key_that_is_not_there_should_be_named(string name)
    {
        using InnerKey key = InnerKey.Generate();
        Assert.Equal("KMS.NotFoundException", (await Assert.ThrowsAsync<S3Exception>(() => WrapAsync(name, key))).Error.Code);
        Assert.DoesNotContain(_vault.Calls, call => !call.StartsWith("/v1/transit/datakey/plaintext/missing", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("")]
    [InlineData("[]")]
    [InlineData("{\"data\":{}}")]
    [InlineData("{\"data\":{\"ciphertext\":\"vault:v1:a\",\"plaintext\":\"YQ==\"}}")]
    [InlineData("{\"data\":{\"ciphertext\":1,\"plaintext\":\"YQ==\"}}")]
    public async Task Answer_that_is_none_of_vault_should_seal_nothing(string answer)
    {
        _vault.Instead = http => http.Response.WriteAsync(answer);
        using InnerKey key = InnerKey.Generate();
        Assert.Equal(StoreFailure.Unavailable, (await Assert.ThrowsAsync<StoreException>(() => WrapAsync("vault/reports", key))).Failure);
    }

    [Fact]
    public async Task Damaged_key_should_never_open()
    {
        using InnerKey key = InnerKey.Generate();
        byte[] wrapped = await WrapAsync("vault/reports", key);
        int end = Array.IndexOf(wrapped, (byte)'\n');
        Gen.Select(Gen.Int[end, wrapped.Length - 1], Gen.Byte[1, 255]).Seeded().Sample((at, change) =>
        {
            byte[] bent = [.. wrapped];
            bent[at] ^= change;
            Exception error = Assert.ThrowsAnyAsync<Exception>(() => _keyring.UnwrapAsync("vault/reports", bent, default, CancellationToken.None)).GetAwaiter().GetResult();
            Assert.True(error is StoreException or S3Exception or KeyUnwrapException, $"{error}");
        }, iter: 200);
        Assert.Equal(StoreFailure.Damaged, (await Assert.ThrowsAsync<StoreException>(() =>
            _keyring.UnwrapAsync("vault/reports", wrapped, Encoding.UTF8.GetBytes("another context"), CancellationToken.None))).Failure);
    }

    private Task<byte[]> WrapAsync(string name, InnerKey key) => _keyring.WrapAsync(name, key, default, CancellationToken.None);
}
