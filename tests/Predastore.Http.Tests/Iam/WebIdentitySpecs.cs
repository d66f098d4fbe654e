using System.Security.Cryptography;
using Microsoft.IdentityModel.Tokens;
using Predastore.Http.Auth;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Iam;

/// <summary>Programs that have a token of a login server instead of an access key.</summary>
public sealed class WebIdentitySpecs(IamDoor door) : IClassFixture<IamDoor>, IAsyncLifetime
{
    private readonly RSA _rsa = RSA.Create(2048);
    private FakeProvider _provider = null!;
    private string _role = "";

    public async Task InitializeAsync()
    {
        _provider = await FakeProvider.StartAsync();
        _provider.Key = new RsaSecurityKey(_rsa) { KeyId = "k1" };
        _role = (await ProviderRole.MakeAsync(door, _provider, """ "StringEquals": {"IDP:sub": "job-1"} """)).Role;
        await door.DoneAsync(
            "AttachRolePolicy", ("RoleName", _role.Split('/')[^1]), ("PolicyArn", "arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess"));
    }

    public async Task DisposeAsync()
    {
        await _provider.DisposeAsync();
        _rsa.Dispose();
    }

    [Fact]
    public async Task Token_should_give_the_rights_of_the_role()
    {
        AccessKey session = door.Session(await AssumeAsync(Token("job-1", "build")));
        Assert.Equal(["200", "403 AccessDenied"], [await door.S3Async(session, "GET", "/"), await door.S3Async(session, "PUT", "/new-one")]);
    }

    [Theory]
    [InlineData("job-2", "build", 60, "AccessDenied")]
    [InlineData("job-1", "other", 60, "InvalidIdentityToken")]
    [InlineData("job-1", "build", -3600, "ExpiredTokenException")]
    public async Task Token_for_somebody_else_should_be_refused(string subject, string audience, int seconds, string code)
        => Assert.Equal(code, (await AssumeAsync(Token(subject, audience, seconds)))["Code"]);

    [Fact]
    public async Task Token_that_another_key_signed_should_be_refused()
    {
        using var rsa = RSA.Create(2048);
        Assert.Equal("InvalidIdentityToken", (await AssumeAsync(Token("job-1", "build", key: new RsaSecurityKey(rsa) { KeyId = "k1" })))["Code"]);
        Assert.Equal("InvalidIdentityToken", (await AssumeAsync("nonsense"))["Code"]);
    }

    private string Token(string subject, string audience, int seconds = 60, RsaSecurityKey? key = null)
        => _provider.Token($""" "sub": "{subject}", "aud": "{audience}" """, seconds, key);

    private Task<IamReply> AssumeAsync(string token) => door.SendAsync(
        WireDoor.Main, "AssumeRoleWithWebIdentity", ("RoleArn", _role), ("RoleSessionName", "job"), ("WebIdentityToken", token));
}
