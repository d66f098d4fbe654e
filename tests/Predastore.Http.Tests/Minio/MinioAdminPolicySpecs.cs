using System.Text;
using System.Text.Json;
using Predastore.Actors.Metadata;
using Predastore.Http.Minio;
using Predastore.Http.Policies;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Tests.Minio;

/// <summary>What the translation of a policy allows an administrator. In the statements, @ is the prefix of an S3 ARN.</summary>
[Trait("Tier", "Full")]
public sealed class MinioAdminPolicySpecs
{
    [Theory]
    [InlineData("'Action':['admin:ListUsers','admin:OBDInfo']", "ListUsers")]
    [InlineData("'Action':'admin:ListUsers','Resource':'@b/*'", "ListUsers")]
    [InlineData("'Action':'admin:ListUsers','Condition':{'StringEquals':{'aws:userid':'eve'}}", "")]
    [InlineData("'Action':'admin:RemoveUserFromGroup'", "")]
    [InlineData("'Action':'admin:AddUserToGroup'", "AddUserToGroup RemoveUserFromGroup")]
    [InlineData("'Action':'*','Resource':'@*'", "")]
    [InlineData("'NotAction':'admin:ListUsers','Resource':'@*'", "")]
    [InlineData("'Action':'kms:*'", "KMSCreateKey KMSKeyStatus KMSListKeys")]
    [InlineData("'Action':'kms:KeyStatus','Resource':'arn:minio:kms:::*'", "KMSKeyStatus")]
    public void Allow_should_grant_only_what_it_names(string allow, string expected)
        => Assert.Equal(expected, string.Join(' ', Allowed($"'Effect':'Allow',{allow}")));

    [Theory]
    [InlineData("'Action':'*','Resource':'@b/*'", "")]
    [InlineData("'Action':'*','NotResource':'@*'", "")]
    [InlineData("'Action':'*','Resource':'@b/*','Condition':{'StringNotEquals':{'s3:prefix':'a'}}", "")]
    [InlineData("'NotAction':'s3:DeleteObjectVersion','Resource':'@*'", "")]
    [InlineData("'NotAction':'admin:ListGroups','Resource':'@*/*'", "ListGroups")]
    public void Deny_should_cover_admin_actions_where_it_did_in_MinIO(string deny, string expected)
        => Assert.Equal(expected, string.Join(' ', AllowedDespite(deny)));

    [Theory]
    [InlineData("'Action':'s3:*','Resource':'@*'")]
    [InlineData("'Action':'s3:PutBucketPolicy','NotResource':'@b/a/*'")]
    [InlineData("'NotAction':'s3:GetObject','Resource':['@b/*','@*-logs/*']")]
    [InlineData("'NotAction':['admin:*','kms:*'],'Resource':'@*'")]
    public void Deny_of_S3_should_leave_admin_actions_alone(string deny)
        => Assert.Equal(AdminRoutes.Actions.Count(), AllowedDespite(deny).Length);

    [Theory]
    [InlineData("admin:ExportIAM", "ExportBackup")]
    [InlineData("admin:CreateUser", "ManageAccounts")]
    [InlineData("admin:AddUserToGroup", "RemoveUserFromGroup")]
    [InlineData("kms:CreateKey", "KMSCreateKey")]
    public void Deny_should_also_cover_the_actions_that_could_get_around_it(string denied, string other)
    {
        string[] allowed = AllowedDespite($"'Action':'{denied}'");

        Assert.Empty(allowed.Intersect([other, "ManageAdministrators"]));
        Assert.Contains("ServerInfo", allowed);
    }

    [Theory]
    [InlineData("'Effect':'Allow','Action':'admin:ListUser'", "No effect in Predastore: admin:ListUser")]
    [InlineData("'Effect':'Allow','Action':'kms:*','Resource':'arn:minio:kms:::app-*'", "some keys. It is left out")]
    [InlineData("'Effect':'Deny','Action':'admin:*','Condition':{'NumericGreaterThan':{'svc:DurationSeconds':9}}", "denies more")]
    public void Statement_that_cannot_carry_over_should_be_reported(string statement, string loss)
    {
        var conversion = new MinioPolicy();
        conversion.Convert(Document(statement));
        Assert.Contains(loss, Assert.Single(conversion.Losses), StringComparison.Ordinal);
    }

    [Fact]
    public void Imported_Deny_of_every_action_should_cover_all_buckets()
    {
        var conversion = new MinioPolicy { IsImport = true };

        string text = conversion.Convert(Document("'Effect':'Deny','Action':'*','Resource':'@b/*'"))!;

        Assert.Contains("\"Resource\":[\"*\"]", text, StringComparison.Ordinal);
        Assert.Contains("write s3:*", Assert.Single(conversion.Losses), StringComparison.Ordinal);
    }

    private static JsonElement Document(string statement) => JsonElement.Parse(
        $"{{'Statement':[{{{statement}}}]}}".Replace('\'', '"').Replace("@", S3Arn.Prefix, StringComparison.Ordinal));

    private static string[] AllowedDespite(string deny)
        => Allowed("'Effect':'Allow','Action':'admin:*'", $"'Effect':'Deny',{deny}");

    // Each statement is a policy of its own.
    private static string[] Allowed(params string[] statements)
    {
        PolicyPrincipal bob = PolicyPrincipal.User("111122223333", "/", "bob", "AIDABOB") with
        {
            Policies = [.. statements.Select(Translate)],
        };
        return [.. AdminRoutes.Actions.Where(action => AdminRights.Decide(bob, action, new RequestKeys(), out _).IsAllowed)
            .Select(action => action.Split(':')[1])];
    }

    private static Policy Translate(string statement)
    {
        var conversion = new MinioPolicy { HasDirectory = true };
        string text = conversion.Convert(Document(statement))!;
        Assert.Empty(conversion.Losses);
        return Policy.Compile(PolicyDocument.Parse(Encoding.UTF8.GetBytes(text), PolicyKind.Identity), "p", ActionScope.Cluster);
    }
}
