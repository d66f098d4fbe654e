using Predastore.Http.Auth;
using Predastore.Http.Policies;
using Predastore.Http.Tests.Wire;
using static Predastore.Http.Tests.Iam.IamCast;

namespace Predastore.Http.Tests.Iam;

/// <summary>The condition keys of calls of IAM and STS.</summary>
public sealed class IamConditionSpecs(IamDoor door) : IClassFixture<IamDoor>
{
    private const string Tag = "Tags.member.1.Key=Team&Tags.member.1.Value=red";
    private const string Assume = "RoleArn=ROLE_ARN&RoleSessionName=work";

    // Key, its value, an action that has it, and the parameters. The user, role and policy have the tag owner=ann, and the policy
    // as boundary.
    private static readonly (string Key, string Value, string Action, string Form)[] Cases =
    [
        ("iam:PolicyARN", Everything, "AttachUserPolicy", $"UserName=USER&PolicyArn={Everything}"),
        ("iam:PolicyARN", "POLICY", "AttachRolePolicy", "RoleName=ROLE&PolicyArn=POLICY"),
        ("iam:PermissionsBoundary", "POLICY", "CreateUser", "UserName=NEW&PermissionsBoundary=POLICY"),
        ("iam:PermissionsBoundary", Everything, "PutRolePermissionsBoundary", $"RoleName=ROLE&PermissionsBoundary={Everything}"),
        ("iam:PermissionsBoundary", "POLICY", "AttachUserPolicy",
            $"UserName=USER&PolicyArn={Everything}&PermissionsBoundary={Everything}"),
        ("iam:PermissionsBoundary", "POLICY", "DeleteUserPermissionsBoundary", "UserName=USER"),
        ("iam:ResourceTag/owner", "ann", "CreateAccessKey", "UserName=USER"),
        ("iam:ResourceTag/Owner", "ann", "AssumeRole", Assume),
        ("aws:ResourceTag/owner", "ann", "GetPolicy", "PolicyArn=POLICY"),
        ("aws:ResourceTag/owner", "ann", "UpdateUser", "UserName=USER&NewPath=/a/"),
        ("aws:ResourceAccount", "111111111111", "ListUsers", "MaxItems=1"),
        ("aws:RequestTag/team", "red", "CreateUser", $"UserName=NEW&{Tag}"),
        ("aws:RequestTag/team", "red", "TagPolicy", $"PolicyArn=POLICY&{Tag}"),
        ("aws:RequestTag/team", "red", "AssumeRole", $"{Assume}&{Tag}"),
        ("aws:TagKeys", "Team", "TagRole", $"RoleName=ROLE&{Tag}"),
        ("aws:TagKeys", "owner", "UntagUser", "UserName=USER&TagKeys.member.1=owner"),
        ("aws:TagKeys", "Team", "AssumeRole", $"{Assume}&{Tag}"),
        ("sts:ExternalId", "secret", "AssumeRole", $"{Assume}&ExternalId=secret"),
        ("sts:RoleSessionName", "work", "AssumeRole", Assume),
        ("sts:SourceIdentity", "job-7", "AssumeRole", $"{Assume}&SourceIdentity=job-7"),
        ("sts:TransitiveTagKeys", "Team", "AssumeRole", $"{Assume}&{Tag}&TransitiveTagKeys.member.1=Team"),
        ("sts:DurationSeconds", "3600", "AssumeRole", Assume),
        ("sts:DurationSeconds", "1000", "GetSessionToken", "DurationSeconds=1000"),
    ];

    public static TheoryData<string, string, string, string> All()
    {
        var all = new TheoryData<string, string, string, string>();
        Array.ForEach(Cases, one => all.Add(one.Key, one.Value, one.Action, one.Form));
        return all;
    }

    [Fact]
    public void Every_listed_key_should_have_a_case()
    {
        ConditionKey[] keys = [.. Cases.Select(one => ConditionKey.Parse(one.Key)).Where(IamConditionKeys.CanHaveValue)];
        Assert.Equal(
            IamConditionKeys.Names.Select(name => name.TrimEnd('/')).Order(), keys.Select(key => key.Name).Distinct().Order());
        Assert.All(["iam:PassedToService", "iam:ResourceTag", "iam:PolicyARN/x"],
            key => Assert.False(IamConditionKeys.CanHaveValue(ConditionKey.Parse(key))));
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task Key_should_have_its_value(string key, string value, string action, string form)
    {
        string name = NewName();
        string[] owned = ["Tags.member.1.Key=owner", "Tags.member.1.Value=ann"];
        string text = PolicyOf(Statement("Allow", "s3:*"));
        string policy =
            (await door.DoneAsync("CreatePolicy", Form([$"PolicyName={name}", $"PolicyDocument={text}", .. owned])))["Arn"];
        owned = [.. owned, $"PermissionsBoundary={policy}"];
        await door.DoneAsync("CreateUser", Form([$"UserName={name}", .. owned]));
        string role = (await door.DoneAsync(
            "CreateRole", Form([$"RoleName={name}", $"AssumeRolePolicyDocument={Trust()}", .. owned])))["Arn"];
        string condition = $"'ForAnyValue:StringEquals': {{'{key}': '{Fill(value)}'}}";

        (_, AccessKey denied) = await door.UserWithAsync(Statement("Allow", "*"), Statement("Deny", "*", "*", condition));
        (_, AccessKey allowed) = await door.UserWithAsync(Statement("Allow", "*", "*", condition));
        Assert.Equal("AccessDenied", await door.TryAsync(denied, action, Fill(form).Split('&')));
        Assert.Equal("ok", await door.TryAsync(allowed, action, Fill(form).Split('&')));

        string Fill(string template) => new System.Text.StringBuilder(template)
            .Replace("ROLE_ARN", role).Replace("ROLE", name).Replace("USER", name).Replace("POLICY", policy)
            .Replace("NEW", name + "2").ToString();
    }

    [Theory]
    [InlineData("aws:RequestTag/team", "red", Tag)]
    [InlineData("iam:PolicyARN", Everything, $"PolicyArn={Everything}")]
    [InlineData("iam:PermissionsBoundary", Everything, $"PermissionsBoundary={Everything}")]
    public async Task Parameter_that_an_action_does_not_read_should_give_no_value(string key, string value, string form)
    {
        (string name, AccessKey caller) = await door.UserWithAsync(
            Statement("Allow", "*", "*", $"'StringEquals': {{'{key}': '{value}'}}"));
        Assert.Equal("AccessDenied",
            await door.TryAsync(caller, "DeleteUserPolicy", [$"UserName={name}", "PolicyName=own", .. form.Split('&')]));
    }

    [Fact]
    public async Task Tags_of_something_new_should_need_the_right_to_tag()
    {
        (_, AccessKey caller) = await door.UserWithAsync(Statement("Allow", "iam:CreateUser"));
        Assert.Equal("AccessDenied", await door.TryAsync(caller, "CreateUser", [$"UserName={NewName()}", .. Tag.Split('&')]));
        Assert.Equal("ok", await door.TryAsync(caller, "CreateUser", $"UserName={NewName()}"));
        Assert.Equal("ok", await door.TryAsync(WireDoor.Main, "CreateUser", [$"UserName={NewName()}", .. Tag.Split('&')]));
    }
}
