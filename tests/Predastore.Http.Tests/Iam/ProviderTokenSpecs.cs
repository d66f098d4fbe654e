using System.Text;
using CsCheck;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Microsoft.IdentityModel.Tokens;
using Predastore.Http.Identity;
using Predastore.Http.Identity.Providers;
using Predastore.Http.Tests.Wire;
using Predastore.Testing;

namespace Predastore.Http.Tests.Iam;

/// <summary>The claims of tokens, and the keys that sign them.</summary>
public sealed class ProviderTokenSpecs(IamDoor door) : IClassFixture<IamDoor>, IAsyncLifetime
{
    private const string OfBuild = """ "StringEquals": {"IDP:aud": "build"} """;
    private const string InOps = """ "ForAnyValue:StringEquals": {"IDP:groups": "ops"} """;

    private readonly FakeTimeProvider _time = new();
    private FakeProvider _provider = null!;

    public async Task InitializeAsync() => _provider = await FakeProvider.StartAsync();

    public async Task DisposeAsync() => await _provider.DisposeAsync();

    [Theory]
    [InlineData(OfBuild, """ "aud": "account", "azp": "build" """, "session")]
    [InlineData(OfBuild, """ "aud": ["other", "build"], "azp": "other" """, "403 AccessDenied")]
    [InlineData(OfBuild, """ "aud": "account", "azp": "other" """, "400 InvalidIdentityToken")]
    [InlineData(OfBuild, """ "name": "no audience" """, "400 InvalidIdentityToken")]
    [InlineData(""" "StringEquals": {"IDP:oaud": "account"} """, """ "aud": "account", "azp": "build" """, "session")]
    [InlineData(""" "StringEquals": {"IDP:oaud": "mine"} """, """ "aud": "build", "oaud": "mine" """, "403 AccessDenied")]
    [InlineData(InOps, """ "aud": "build", "groups": ["dev", "ops"] """, "session")]
    [InlineData(InOps, """ "aud": "build", "GROUPS": ["ops"], "groups": ["dev"] """, "403 AccessDenied")]
    [InlineData(""" "StringNotEquals": {"IDP:groups": "guests"} """,
        """ "aud": "build", "groups": ["guests"] """, "403 AccessDenied")]
    [InlineData(""" "Bool": {"IDP:email_verified": "true"} """, """ "aud": "build", "email_verified": true """, "session")]
    [InlineData(""" "StringEquals": {"IDP:access.roles": "a"} """, """ "aud": "build", "access": {"roles": ["a"]} """, "session")]
    [InlineData(""" "StringEquals": {"IDP:https://a.test/team": "x"} """,
        """ "aud": "build", "https://a.test/team": "x" """, "session")]
    public async Task Claims_should_be_the_keys_of_the_trust_policy(string condition, string claims, string outcome)
    {
        ProviderRole role = await ProviderRole.MakeAsync(door, _provider, condition);
        Assert.StartsWith(
            outcome, await role.AssumeAsync(_provider.Token($"\"sub\": \"job-1\", {claims}")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Token_file_should_work_with_its_line_feed()
        => Assert.Equal("session", await (await ProviderRole.MakeAsync(door, _provider)).AssumeAsync(_provider.Token() + "\r\n"));

    [Fact]
    public async Task Damaged_token_should_be_refused_as_invalid()
    {
        ProviderRole role = await ProviderRole.MakeAsync(door, _provider);
        Assert.StartsWith("400 InvalidIdentityToken", await role.AssumeAsync("abcd.efgh.ijkl"), StringComparison.Ordinal);

        // Each look at this clock is after the pause between two fetches.
        _time.AutoAdvanceAmount = ProviderKeys.Pause;
        WebIdentities tokens = Tokens();
        string[] good = _provider.Token().Split('.');
        Gen<string> value = Gen.OneOf(
            "1", "null", "[]", "{}", "[1]", "\"\"", "\"\\ud800\"", "1e400", "\"none\"", $"\"{_provider.Issuer}\"");
        Gen<string> member = Gen.Select(
            Gen.OneOf("iss", "alg", "kid", "exp", "aud", "enc"), value, (name, text) => $"\"{name}\":{text}");
        Gen<string> part = Gen.OneOf(member.Array[0, 4].Select(members => $"{{{string.Join(',', members)}}}"),
                value, Gen.String[0, 9])
            .Select(text => Base64UrlEncoder.Encode(Encoding.UTF8.GetBytes(text)));
        Gen.Select(Gen.OneOf(part, Gen.Const(good[0])), Gen.OneOf(part, Gen.Const(good[1])),
                Gen.OneOf("", ".", ".AAAA", ".a.b.c", ".!"))
            .Seeded().Sample((head, body, rest) => Assert.Equal(
                "InvalidIdentityToken", CodeAsync(tokens, $"{head}.{body}{rest}").GetAwaiter().GetResult()),
                    iter: 300, threads: 1);
    }

    [Fact]
    public async Task New_key_should_work_at_once_and_end_the_withdrawn_one()
    {
        await ProviderRole.MakeAsync(door, _provider);
        WebIdentities tokens = Tokens();
        Assert.Equal("", await CodeAsync(tokens, _provider.Token()));
        for (int round = 0; round < 3; round++)
        {
            string old = _provider.Token();
            _provider.Key = FakeProvider.NewKey();
            _time.Advance(ProviderKeys.Pause);
            Assert.Equal("", await CodeAsync(tokens, _provider.Token()));
            _time.Advance(ProviderKeys.Pause);
            Assert.Equal("InvalidIdentityToken", await CodeAsync(tokens, old));
        }
    }

    [Fact]
    public async Task Withdrawn_key_should_end_within_an_hour_although_no_token_has_a_new_one()
    {
        await ProviderRole.MakeAsync(door, _provider);
        WebIdentities tokens = Tokens();
        string old = _provider.Token();
        Assert.Equal("", await CodeAsync(tokens, old));
        _provider.Key = FakeProvider.NewKey();
        Assert.Equal(("", 1), (await CodeAsync(tokens, old), _provider.Fetches));
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal("InvalidIdentityToken", await CodeAsync(tokens, old));
    }

    [Fact]
    public async Task Tokens_with_unknown_keys_should_wait_for_one_fetch()
    {
        var keys = new ProviderKeys(new() { Url = _provider.Issuer }, _time, NullLogger.Instance);
        await keys.FetchAsync(CancellationToken.None);
        Task[] waiting = [.. Enumerable.Range(0, 50).Select(_ => keys.FetchAsync(CancellationToken.None))];
        _time.Advance(ProviderKeys.Pause);
        await Task.WhenAll(waiting);
        Assert.Equal(2, _provider.Fetches);
    }

    [Theory]
    [InlineData(403, "secret", "returned status 403")]
    [InlineData(200, "<html>secret", "is not the JSON document")]
    [InlineData(200, "", "is not the JSON document")]
    [InlineData(200, "{}", "has no jwks_uri")]
    public async Task Provider_that_gives_no_keys_should_be_named_with_the_cause(int status, string body, string cause)
    {
        _provider.Instead = http =>
        {
            http.Response.StatusCode = status;
            return http.Response.WriteAsync(body);
        };
        string answer = await (await ProviderRole.MakeAsync(door, _provider)).AssumeAsync(_provider.Token());
        Assert.StartsWith("400 IDPCommunicationError", answer, StringComparison.Ordinal);
        Assert.Contains(cause, answer, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", answer, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Tags_of_a_provider_should_be_changed_and_listed()
    {
        ProviderRole role = await ProviderRole.MakeAsync(
            door, _provider, "", ("Tags.member.1.Key", "old"), ("Tags.member.1.Value", "1"));
        (string, string) arn = ("OpenIDConnectProviderArn", role.Provider);
        await door.DoneAsync("TagOpenIDConnectProvider", arn, ("Tags.member.1.Key", "new"), ("Tags.member.1.Value", "2"));
        Assert.Equal(["new", "old"], (await door.DoneAsync("ListOpenIDConnectProviderTags", arn)).All("Key"));
        await door.DoneAsync("UntagOpenIDConnectProvider", arn, ("TagKeys.member.1", "old"));
        Assert.Equal(["new"], (await door.DoneAsync("GetOpenIDConnectProvider", arn)).All("Key"));
    }

    [Fact]
    public async Task Client_ids_beyond_the_limit_should_be_refused_and_not_dropped()
    {
        IamReply reply = await door.SendAsync(WireDoor.Main, "CreateOpenIDConnectProvider",
            [("Url", _provider.Issuer), .. Enumerable.Range(1, 101).Select(at => ($"ClientIDList.member.{at}", $"c{at}"))]);
        Assert.Equal("LimitExceeded", reply["Code"]);
    }

    private WebIdentities Tokens() => new(door.Door.Store, _time, NullLogger.Instance);

    private static async Task<string> CodeAsync(WebIdentities tokens, string token)
    {
        try
        {
            await tokens.VerifyAsync(WireDoor.Main.Account.Id, token, CancellationToken.None).WaitAsync(WaitLimit.Seconds(30));
            return "";
        }
        catch (IamError error)
        {
            return error.Code;
        }
    }
}
