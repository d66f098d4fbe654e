using Predastore.Actors.Metadata;
using Predastore.Http.Policies;

namespace Predastore.Http.Iam;

/// <summary>
/// The condition keys of a call of IAM. A parameter gives a value only in the actions that read it: a caller could add it to any
/// other action, just to satisfy a condition.
/// </summary>
/// <param name="call">The call.</param>
/// <param name="resource">What it is about; null if that does not exist yet, or is no row.</param>
/// <param name="boundary">
/// ARN of the boundary that the resource has; null for none, and where <see cref="NeedsBoundary"/> is false.
/// </param>
internal sealed class IamFacts(IamCall call, IdentityRow? resource = null, string? boundary = null) : IRequestKeys
{
    /// <summary>
    /// True for the actions whose <c>iam:PermissionsBoundary</c> is the boundary that the user or role has now.
    /// </summary>
    public static bool NeedsBoundary(string action) => action
        is "AttachUserPolicy" or "DetachUserPolicy" or "PutUserPolicy" or "DeleteUserPolicy" or "DeleteUserPermissionsBoundary"
        or "AttachRolePolicy" or "DetachRolePolicy" or "PutRolePolicy" or "DeleteRolePolicy" or "DeleteRolePermissionsBoundary"
        or "GetRole" or "UpdateRole" or "UpdateRoleDescription" or "UpdateAssumeRolePolicy" or "DeleteRole";

    /// <summary>True for the actions that make something and can give it tags.</summary>
    public static bool CreatesWithTags(string action)
        => action is "CreateUser" or "CreateRole" or "CreatePolicy" or "CreateOpenIDConnectProvider";

    public KeyValues Find(ConditionKey key) => key.Name switch
    {
        "aws:resourceaccount" => resource is { Account.Length: > 0 } ? resource.Account : call.Account,
        "aws:resourcetag" or "iam:resourcetag" => ValueOf(resource?.Tags ?? [], key),
        "aws:requesttag" when SetsTags => ValueOf(call.Tags(), key),
        "aws:tagkeys" when SetsTags => new KeyValues([.. call.Tags().Select(tag => tag.Name)]),
        "aws:tagkeys" when Begins("Untag") => new KeyValues([.. call.Members("TagKeys")]),
        "iam:policyarn" when Begins("Attach") || Begins("Detach") => call["PolicyArn"],
        "iam:permissionsboundary" => SetsBoundary ? call["PermissionsBoundary"] : boundary,
        _ => call.Caller.Keys.Find(key),
    };

    private bool SetsTags => Begins("Tag") || CreatesWithTags(call.Action);

    private bool SetsBoundary
        => call.Action is "CreateUser" or "CreateRole" or "PutUserPermissionsBoundary" or "PutRolePermissionsBoundary";

    // The keys of IAM's tags have no case.
    private static string? ValueOf(IEnumerable<Pair> tags, ConditionKey key)
        => tags.FirstOrDefault(tag => string.Equals(tag.Name, key.Detail, StringComparison.OrdinalIgnoreCase))?.Value;

    private bool Begins(string verb) => call.Action.StartsWith(verb, StringComparison.Ordinal);
}
