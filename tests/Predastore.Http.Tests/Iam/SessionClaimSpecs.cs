using System.Text.Json.Nodes;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Tests.Wire;
using static Predastore.Http.Tests.Iam.IamCast;

namespace Predastore.Http.Tests.Iam;

/// <summary>What policies see of the token with which a session was requested.</summary>
public sealed class SessionClaimSpecs : IAsyncLifetime
{
    private const string Interns = "'groups': ['staff', 'interns']", Staff = "'groups': ['staff']", NoGroups = "'name': 'Ann'";

    private static readonly string Large = $"'picture': '{new string('x', 2000)}'";

    private readonly IamDoor _door = new();
    private FakeProvider _provider = null!;
    private ProviderRole _role = null!;

    private string DenyInterns => Statement(
        "Deny", "s3:PutObject", condition: $"'ForAnyValue:StringEquals': {{'{_provider.Name}:groups': 'interns'}}");

    public async Task InitializeAsync()
    {
        await _door.InitializeAsync();
        _provider = await FakeProvider.StartAsync();
        _role = await ProviderRole.MakeAsync(_door, _provider);
        Assert.Equal("200", await _door.S3Async(WireDoor.Main, "PUT", "/home"));
        await SetAsync(Statement("Allow", "s3:*"));
    }

    public async Task DisposeAsync()
    {
        await _provider.DisposeAsync();
        await _door.DisposeAsync();
    }

    [Theory]
    [InlineData(Feature.SessionClaims)]
    [InlineData(Feature.SessionClaims - 1)]
    public async Task Deny_on_a_claim_should_apply_to_exactly_those_who_have_it(uint level)
    {
        _door.Door.Store.FeatureLevel = level;
        await SetAsync(Statement("Allow", "s3:*"), DenyInterns);
        string many = $"'groups': ['{new string('g', 2000)}', 'interns']";

        Assert.Equal(
            [Denied, Denied, "200", "200"],
            await UploadsAsync(await SignInAsync(Interns, many, $"{Staff}, {Large}", $"{NoGroups}, {Large}")));
    }

    [Fact]
    public async Task Deny_that_is_added_later_should_apply_unless_the_session_is_known_to_lack_the_claim()
    {
        AccessKey[] sessions = await SignInAsync(Interns, Staff, NoGroups, $"'groups': ['{new string('g', 2000)}']");

        await SetAsync(Statement("Allow", "s3:*"), DenyInterns);

        Assert.Equal([Denied, "200", "200", Denied], await UploadsAsync(sessions));
        Assert.Contains(_door.Door.News, line => line.Contains("the session has not kept it"));
    }

    [Fact]
    public async Task Claim_should_work_as_a_variable()
    {
        await SetAsync(Statement("Allow", "s3:*", $"arn:aws:s3:::home/${{{_provider.Name}:preferred_username}}/*"));

        Assert.Equal(
            ["200", Denied, Denied],
            await UploadsAsync(await SignInAsync("'preferred_username': 'ann'", "'preferred_username': 'bob'", NoGroups)));
    }

    [Theory]
    [InlineData("IDP:name", null)]
    [InlineData("jwt:name, 'nobody'", null)]
    [InlineData("jwt:name", "The variable ${jwt:name} in statement 1 never has a value")]
    [InlineData("login.example.org:name", "the account has no such OpenID Connect provider")]
    public async Task Variable_without_a_value_should_be_reported(string variable, string? remark)
    {
        string text = PolicyOf(Statement("Deny", "s3:*", "arn:aws:s3:::home/${NAME}/*"))
            .Replace("NAME", variable.Replace("IDP", _provider.Name));

        JsonObject set = await _door.AdminAsync("SetPolicy", ("PolicyName", "homes"), ("PolicyDocument", text));

        Assert.Equal(remark is null ? 0 : 1, set["Remarks"]!.AsArray().Count);
        Assert.All(set["Remarks"]!.AsArray(), one => Assert.Contains(remark!, $"{one}"));
    }

    [Fact]
    public async Task Claim_in_a_policy_of_a_user_should_be_reported()
    {
        await _door.AdminAsync("SetPolicy", ("PolicyName", "no-interns"), ("PolicyDocument", PolicyOf(DenyInterns)));

        JsonObject added = await _door.AdminAsync("AddUser", ("UserName", "ann"), ("Policies.member.1", "no-interns"));

        Assert.Contains("only roles have claims", $"{Assert.Single(added["Remarks"]!.AsArray())}");
    }

    private Task<IamReply> SetAsync(params string[] statements) => _door.DoneAsync(
        "PutRolePolicy", ("RoleName", _role.Role.Split('/')[^1]), ("PolicyName", "own"),
        ("PolicyDocument", PolicyOf(statements)));

    private async Task<AccessKey[]> SignInAsync(params string[] claims)
    {
        List<AccessKey> sessions = [];
        foreach (string more in claims)
        {
            string token = _provider.Token($"'sub': 'job', 'aud': 'build', {more}".Replace('\'', '"'));
            sessions.Add(await _door.SessionAsync(
                WireDoor.Main, "AssumeRoleWithWebIdentity", $"RoleArn={_role.Role}", "RoleSessionName=job",
                $"WebIdentityToken={token}"));
        }

        return [.. sessions];
    }

    private Task<string[]> UploadsAsync(AccessKey[] sessions)
        => Task.WhenAll(sessions.Select(session => _door.S3Async(session, "PUT", "/home/ann/notes")));
}
