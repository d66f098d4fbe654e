using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Users;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Minio.Mc;
using Predastore.Http.Policies;
using Predastore.Http.Requests.Rights;
using static Predastore.Http.Tests.Iam.IamCast;

namespace Predastore.Http.Tests.Admin;

public sealed class AdminRouteSpecs
{
    private const string All = "{'Effect': 'Allow', 'Action': 'admin:*'},";

    [Fact]
    public void Every_route_should_declare_its_action()
    {
        string[] served =
        [
            AdminRoutes.Status,
            .. AdminContracts.All.Select(contract => contract.Name).Except(AdminRoutes.OfIdentityCalls),
            .. IamActions.All.Keys.Concat(IdentityAdmin.AdminOnlyActions).Select(AdminRoutes.OfIdentity),
            .. new McDoor(null!, AdminActions.None, null!, null!).Actions.Keys.Select(AdminRoutes.OfMc),
        ];
        string[] declared = [.. AdminRoutes.All.Select(route => route.Key)];

        Assert.Empty(served.Except(declared));
        Assert.Empty(declared.Except(served));
    }

    [Fact]
    public void Built_in_admin_policies_should_need_their_feature_level() => Assert.All(BuiltInPolicies.All, policy
        => Assert.Equal(policy.Scope != default, new IdentityRow { Policies = { policy.Arn } }.ClusterPolicies.Any()));

    [Theory]
    [InlineData("{'Effect': 'Allow', 'Action': 'ADMIN:he*'}", true)]
    [InlineData("{'Effect': 'Allow', 'Action': 'admin:Heal', 'Resource': 'arn:aws:s3:::*'}", true)]
    [InlineData("{'Effect': 'Allow', 'Action': 'admin:Heal', 'Resource': 'arn:aws:s3:::one'}", false)]
    [InlineData("{'Effect': 'Allow', 'Action': 'admin:Heal', 'NotResource': 'arn:aws:s3:::one'}", false)]
    [InlineData("{'Effect': 'Allow', 'Action': ['*', '*:*', 'a*:Heal', 'admin:ServerInfo'], 'Resource': '*'}", false)]
    [InlineData("{'Effect': 'Allow', 'NotAction': 'admin:ServerInfo', 'Resource': '*'}", false)]
    [InlineData("{'Effect': 'Allow', 'Action': 'admin:*', 'Condition': {'IpAddress': {'aws:SourceIp': '10.0.0.0/8'}}}", false)]
    [InlineData(All + "{'Effect': 'Deny', 'Action': '*', 'Resource': '*'}", false)]
    [InlineData(All + "{'Effect': 'Deny', 'Action': '*', 'Resource': 'arn:*:*:*:*:*'}", false)]
    [InlineData(All + "{'Effect': 'Deny', 'Action': '*', 'NotResource': 'arn:aws:s3:::one'}", false)]
    [InlineData(All + "{'Effect': 'Deny', 'Action': 'admin:Heal', 'Resource': 'arn:aws:s3:::one'}", false)]
    [InlineData(All + "{'Effect': 'Deny', 'Action': '*', 'Resource': 'arn:aws:s3:::one'}", true)]
    public void Admin_action_should_need_its_name_and_an_enabled_policy(string statements, bool expected)
    {
        PolicyDocument document = PolicyDocument.Parse(Encoding.UTF8.GetBytes(PolicyOf(statements)), PolicyKind.Identity);

        Assert.Equal([false, false, expected], Enum.GetValues<ActionScope>().Select(scope => AdminRights.Decide(
            PolicyPrincipal.User(MainAccount, "/", "ann", "AIDA") with { Policies = [Policy.Compile(document, "p", scope)] },
            "admin:Heal", new RequestKeys(), out _).IsAllowed));
    }
}
