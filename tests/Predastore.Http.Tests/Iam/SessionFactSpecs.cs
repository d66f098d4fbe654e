using System.Text.Json;
using Microsoft.IdentityModel.JsonWebTokens;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Tests.Wire;
using static Predastore.Http.Tests.Iam.IamCast;

namespace Predastore.Http.Tests.Iam;

/// <summary>Tags and the source identity of sessions, and their tokens beside older nodes.</summary>
public sealed class SessionFactSpecs(IamDoor door) : IClassFixture<IamDoor>
{
    private static readonly string[] Red = ["Tags.member.1.Key=team", "Tags.member.1.Value=red"];

    [Fact]
    public async Task Session_tag_should_replace_the_tag_of_its_role_and_pass_on_only_if_transitive()
    {
        (string name, string role) = await door.RoleAsync(
            null, Statement("Allow", "sts:*"),
            Statement("Allow", "s3:*", "*", "'StringEquals': {'aws:PrincipalTag/team': 'red'}"));
        await door.DoneAsync("TagRole", Form($"RoleName={name}", "Tags.member.1.Key=Team", "Tags.member.1.Value=blue"));
        AccessKey tagged = await door.AssumeAsync(WireDoor.Main, role, Red);
        AccessKey passing = await door.AssumeAsync(WireDoor.Main, role, [.. Red, "TransitiveTagKeys.member.1=TEAM"]);
        AccessKey[] sessions =
        [
            await door.AssumeAsync(WireDoor.Main, role), tagged, await door.AssumeAsync(tagged, role),
            await door.AssumeAsync(await door.AssumeAsync(passing, role), role),
        ];

        Assert.Equal([Denied, "200", Denied, "200"], await Task.WhenAll(sessions.Select(door.ListAsync)));
        Assert.Equal(
            "InvalidParameterValue", await TryAsync(passing, role, "Tags.member.1.Key=Team", "Tags.member.1.Value=green"));
        Assert.Equal("InvalidParameterValue", await TryAsync(WireDoor.Main, role, "TransitiveTagKeys.member.1=other"));
        Assert.Equal("AccessDenied", await TryAsync(passing, (await door.RoleAsync(Trust("sts:AssumeRole"))).Arn));
    }

    [Fact]
    public async Task Source_identity_should_stay_through_a_chain_of_roles()
    {
        (_, string role) = await door.RoleAsync(
            null, Statement("Allow", "*", "*", "'StringEquals': {'aws:SourceIdentity': 'job-7'}"));
        AccessKey first = await door.AssumeAsync(WireDoor.Main, role, "SourceIdentity=job-7");
        IamReply second = await door.SendAsync(first, "AssumeRole", ("RoleArn", role), ("RoleSessionName", "next"));

        Assert.Equal(["job-7", "200"], [second["SourceIdentity"], await door.ListAsync(door.Session(second))]);
        Assert.Equal(Denied, await door.ListAsync(await door.AssumeAsync(WireDoor.Main, role)));
        Assert.Equal("ValidationError", await TryAsync(first, role, "SourceIdentity=job-8"));
    }

    [Theory]
    [InlineData("Tags.member.1.Key=team", "AccessDenied")]
    [InlineData("SourceIdentity=job-7", "AccessDenied")]
    [InlineData("SerialNumber=123456789", "ValidationError")]
    [InlineData("TokenCode=123456", "ValidationError")]
    public async Task Parameter_that_is_not_allowed_or_not_checked_should_be_refused(string parameter, string ofRole)
    {
        Assert.Equal(ofRole, await TryAsync(WireDoor.Main, (await door.RoleAsync(Trust("sts:AssumeRole"))).Arn, parameter));
        Assert.Equal("ValidationError", await door.TryAsync(WireDoor.Main, "AssumeRole", parameter));
        Assert.Equal("ValidationError", await door.TryAsync(WireDoor.Main, "GetSessionToken", parameter));
    }

    [Fact]
    public async Task Only_sessions_should_say_that_they_have_no_MFA()
    {
        (_, AccessKey key) = await door.UserWithAsync(
            Statement("Allow", "*"), Statement("Deny", "s3:*", "*", "'Bool': {'aws:MultiFactorAuthPresent': 'false'}"));
        Assert.Equal(
            ["200", Denied], [await door.ListAsync(key), await door.ListAsync(await door.SessionAsync(key, "GetSessionToken"))]);
    }

    [Fact]
    public async Task Tags_that_do_not_fit_a_header_should_be_refused()
    {
        string[] tags = [.. Enumerable.Range(1, 50).SelectMany(at => new[]
        {
            $"Tags.member.{at}.Key={at}",
            $"Tags.member.{at}.Value={string.Concat(Enumerable.Range(0, 16).Select(_ => NewName()))}",
        })];
        Assert.Equal("PackedPolicyTooLarge", await TryAsync(WireDoor.Main, (await door.RoleAsync()).Arn, tags));
    }

    [Fact]
    public async Task Token_should_hold_nothing_new_while_older_nodes_may_read_it()
    {
        (_, string role) = await door.RoleAsync();
        AccessKey limited = await door.KeyAsync($"PolicyDocument={PolicyOf(Statement("Allow", "s3:GetObject"))}");
        IamReply reply = await door.AtLevelTwoAsync(() => door.DoneAsync("GetSessionToken"));
        Session session = SessionTokens.Open(door.Door.Gate.Masters, Feature.SessionFacts, reply["SessionToken"])!;

        Assert.Equal(1, Convert.FromBase64String(reply["SessionToken"])[0]);
        Assert.Equal(
            ["Id", "Secret", "Account", "Kind", "Principal", "Name", "IssuedMs", "ExpiresMs", "PolicyIds"],
            JsonSerializer.SerializeToElement(session, SessionJson.Default.Session).EnumerateObject()
                .Select(member => member.Name));
        Assert.Equal("200", await door.AtLevelTwoAsync(() => door.ListAsync(door.Session(reply))));
        Assert.Equal("NotImplemented", await door.AtLevelTwoAsync(() => TryAsync(WireDoor.Main, role, Red)));
        Assert.Equal("NotImplemented", await door.AtLevelTwoAsync(() => door.TryAsync(limited, "GetSessionToken")));
        Assert.Equal(2, Convert.FromBase64String((await door.DoneAsync("GetSessionToken"))["SessionToken"])[0]);
    }

    [Theory]
    [InlineData("'TAGS': {'principal_tags': {'team': ['red'], 'x': 'y'}, 'transitive_tag_keys': ['team']}", "team=red! x=y")]
    [InlineData("'TAGS/principal_tags/team': 'red', 'TAGS/transitive_tag_keys': ['team']", "team=red!")]
    [InlineData("'https://aws.amazon.com/source_identity': 'job-7'", "job-7")]
    [InlineData("'TAGS': {'principal_tags': {'team': ['red', 'blue']}}", "InvalidIdentityToken")]
    [InlineData("'TAGS': 7", "InvalidIdentityToken")]
    public void Web_identity_token_should_give_the_tags_of_its_claims(string claims, string expected)
    {
        string payload = $"{{{claims}}}".Replace('\'', '"')
            .Replace("TAGS", "https://aws.amazon.com/tags", StringComparison.Ordinal);
        string found;
        try
        {
            SessionLabels labels = SessionLabels.Of(new JsonWebToken(new JsonWebTokenHandler().CreateToken(payload)));
            found = string.Join(
                ' ', labels.Tags.Select(tag => $"{tag.Key}={tag.Value}{(tag.IsTransitive ? "!" : "")}")) + labels.SourceIdentity;
        }
        catch (IamError error)
        {
            found = error.Code;
        }

        Assert.Equal(expected, found);
    }

    [Fact]
    public async Task Session_of_a_web_identity_should_keep_its_provider_its_subject_and_its_tags()
    {
        await using FakeProvider server = await FakeProvider.StartAsync();
        ProviderRole untagged = await ProviderRole.MakeAsync(door, server);
        string facts =
            $"'aws:FederatedProvider': '{untagged.Provider}', '{server.Name}:sub': 'job-1', 'aws:PrincipalTag/team': 'red'";
        (_, string role) = await door.RoleAsync(
            PolicyOf($"{{'Effect': 'Allow', 'Principal': {{'Federated': '{untagged.Provider}'}}, 'Action': 'sts:*'}}"),
            Statement("Allow", "s3:*", "*", $"'StringEquals': {{{facts}}}"));

        Assert.Equal(["200", Denied], [await ListAsync("job-1"), await ListAsync("job-2")]);
        Assert.Contains("sts:TagSession", await untagged.AssumeAsync(TokenOf("job-1")), StringComparison.Ordinal);

        string TokenOf(string subject) => server.Token(
            $"'sub': '{subject}', 'aud': 'build', 'https://aws.amazon.com/tags/principal_tags/team': 'red'".Replace('\'', '"'));

        async Task<string> ListAsync(string subject) => await door.ListAsync(await door.SessionAsync(
            WireDoor.Main, "AssumeRoleWithWebIdentity", $"RoleArn={role}", "RoleSessionName=job",
            $"WebIdentityToken={TokenOf(subject)}"));
    }

    private Task<string> TryAsync(AccessKey caller, string role, params string[] pairs)
        => door.TryAsync(caller, "AssumeRole", [$"RoleArn={role}", "RoleSessionName=work", .. pairs]);
}
