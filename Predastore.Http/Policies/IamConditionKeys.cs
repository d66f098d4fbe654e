using System.Collections.Frozen;

namespace Predastore.Http.Policies;

/// <summary>The condition keys of IAM and STS that calls have here.</summary>
public static class IamConditionKeys
{
    /// <summary>Their names, in lower case. One that ends with a slash needs the key of a tag after it.</summary>
    public static readonly FrozenSet<string> Names = FrozenSet.Create(
        "iam:policyarn", "iam:permissionsboundary", "iam:resourcetag/",
        "sts:externalid", "sts:rolesessionname", "sts:sourceidentity", "sts:transitivetagkeys", "sts:durationseconds");

    /// <summary>True for a key of <c>iam:</c> or <c>sts:</c> that some call has a value for.</summary>
    public static bool CanHaveValue(ConditionKey key)
        => key.Detail is not "" && Names.Contains(key.Detail is null ? key.Name : key.Name + "/");
}
