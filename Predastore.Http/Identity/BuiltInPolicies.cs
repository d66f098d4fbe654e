using System.Collections.Frozen;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;

namespace Predastore.Http.Identity;

/// <summary>A policy that every cluster has under the ARN that AWS gives it.</summary>
internal sealed record BuiltInPolicy(string Name, string Description, string Text, PolicyScope Scope)
{
    public string Arn => Arns.BuiltInPolicy + Name;

    public Policy Policy { get; } = Policy.Compile(
        PolicyDocument.Parse(Encoding.UTF8.GetBytes(Text), PolicyKind.Identity), Arns.BuiltInPolicy + Name, (ActionScope)Scope);
}

/// <summary>The policies that people attach by name.</summary>
internal static class BuiltInPolicies
{
    public static readonly IReadOnlyList<BuiltInPolicy> All =
    [
        Make("AdministratorAccess", "Everything in the account.", "*"),
        Make("AmazonS3FullAccess", "Everything in all buckets of the account.", "s3:*"),
        Make("AmazonS3ReadOnlyAccess", "List and read all buckets of the account.", "s3:Get*", "s3:List*"),
        Make("AmazonSNSReadOnlyAccess", "No effect in Predastore; tools written for AWS attach it.", "sns:Get*", "sns:List*"),
        Make("ClusterAdministrator", "Full control of the cluster and the account.", "admin:*", "rewind:*", "*"),
        Make("ClusterMonitoring", "See status, usage and traffic.", [.. AdminRoutes.ActionsOf(AdminRoutes.Tier.Monitoring)]),
        Make("ClusterOperator", "Manage disks, nodes and backups.", [.. AdminRoutes.ActionsOf(AdminRoutes.Tier.Operator)]),
        Make("IAMFullAccess", "Everything about users, groups, roles and policies.", "iam:*"),
        Make("IAMReadOnlyAccess", "See users, groups, roles and policies.", "iam:Get*", "iam:List*"),
    ];

    private static readonly FrozenDictionary<string, BuiltInPolicy> ByArn = All.ToFrozenDictionary(policy => policy.Arn, StringComparer.Ordinal);

    public static BuiltInPolicy? Find(string arn) => ByArn.GetValueOrDefault(arn);

    private static BuiltInPolicy Make(string name, string description, params string[] actions) => new(
        name, description,
        $$"""{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": [{{string.Join(", ", actions.Select(action => $"\"{action}\""))}}], "Resource": "*"}]}""",
        (PolicyScope)actions.Max(ScopedActions.ScopeOf));
}
