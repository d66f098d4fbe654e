using Predastore.Http.Protocol;

namespace Predastore.Http.Admin.Users;

/// <summary>
/// The parameters of the identity actions that change something. The IAM endpoint ignores others, as SDKs expect. The admin API
/// refuses them: a misspelt <c>UserName</c> would create a key of the root, and a misspelt <c>MayRead</c> an unrestricted one.
/// </summary>
internal static class IdentityParameters
{
    private const string Tags = "Tags.member.N.Key Tags.member.N.Value", Provider = "OpenIDConnectProviderArn";
    private const string May = "MayRead.member.N MayWrite.member.N MayRestore.member.N", Rights = $"Policies.member.N {May}";

    // Each line has actions, and their parameters.
    private const string Table = $"""
        CreateAccount: AccountName Email
        DeleteAccount: AccountId
        SetPublicAccess: AccountId Block
        CreateEncryptionKey: KeyName
        SetEncryptionKeyStatus: KeyName Status
        SetAccountLimits: AccountId Requests Bytes
        SetBucketLimits: BucketName Requests Bytes
        SetUserLimits: UserName Requests Bytes
        EndSessions: UserName RoleName Root
        CreateUser: UserName Path PermissionsBoundary {Tags}
        UpdateUser: UserName NewUserName NewPath
        DeleteLoginProfile DeleteUserPermissionsBoundary CreateAccessKey: UserName
        DeleteUser RemoveUser: UserName Created
        SetUserStatus: UserName Status Created WithCreated
        AddUser: UserName Groups.member.N {Rights}
        SetUser: UserName AccessKeyId SecretAccessKey {Rights}
        AddKey: UserName AccessKeyId SecretAccessKey Description {May}
        ImportAccessKey: UserName AccessKeyId SecretAccessKey Description Status Expires PolicyDocument
        UpdateAccessKey: UserName AccessKeyId Status Created
        DeleteAccessKey: UserName AccessKeyId Created
        SetKeyStatus: AccessKeyId Status Created WithCreated
        RemoveKey: AccessKeyId Created
        CreateGroup: GroupName Path
        UpdateGroup: GroupName NewGroupName NewPath
        DeleteGroup RemoveGroup: GroupName
        AddGroup: GroupName {Rights}
        AddUserToGroup RemoveUserFromGroup: GroupName UserName
        GrantRights: UserName GroupName {Rights}
        RevokePolicy: UserName GroupName PolicyName
        CreatePolicy: PolicyName PolicyDocument Path Description {Tags}
        SetPolicy: PolicyName PolicyDocument
        DeletePolicy: PolicyArn
        CreatePolicyVersion: PolicyArn PolicyDocument SetAsDefault IfSha256
        DeletePolicyVersion SetDefaultPolicyVersion: PolicyArn VersionId
        EnableAdminPolicy DisableAdminPolicy: PolicyName DryRun IfRevision
        AttachUserPolicy DetachUserPolicy AttachGroupPolicy DetachGroupPolicy AttachRolePolicy DetachRolePolicy: * PolicyArn
        PutUserPolicy PutGroupPolicy PutRolePolicy: * PolicyName PolicyDocument IfSha256
        DeleteUserPolicy DeleteGroupPolicy DeleteRolePolicy: * PolicyName
        PutUserPermissionsBoundary PutRolePermissionsBoundary: * PermissionsBoundary
        TagUser TagRole TagPolicy TagOpenIDConnectProvider: * {Tags}
        UntagUser UntagRole UntagPolicy UntagOpenIDConnectProvider: * TagKeys.member.N
        CreateRole: RoleName AssumeRolePolicyDocument Path Description MaxSessionDuration PermissionsBoundary {Tags}
        UpdateRole: RoleName Description MaxSessionDuration
        UpdateRoleDescription: RoleName Description
        UpdateAssumeRolePolicy: RoleName PolicyDocument
        DeleteRole DeleteRolePermissionsBoundary: RoleName
        CreateOpenIDConnectProvider: Url ClientIDList.member.N ThumbprintList.member.N Ca Console {Tags}
        DeleteOpenIDConnectProvider: {Provider}
        AddClientIDToOpenIDConnectProvider RemoveClientIDFromOpenIDConnectProvider: {Provider} ClientID
        UpdateOpenIDConnectProviderThumbprint: {Provider} ThumbprintList.member.N
        UpdateOpenIDConnectProviderCa: {Provider} Ca
        AllowGroup: Url Group Claim RoleName {Rights}
        DisallowGroup: Url Group Claim RoleName
        """;

    /// <summary>The parameters by action. N stands for the position in a list.</summary>
    public static ILookup<string, string> All { get; } = (
        from line in Table.Split('\n', StringSplitOptions.TrimEntries)
        let parts = line.Split(": ")
        from action in parts[0].Split(' ')
        from name in parts[1].Split(' ')
        select (action, name: name == "*" ? SubjectOf(action) : name)).ToLookup(one => one.action, one => one.name);

    /// <exception cref="AdminException">The action would ignore a parameter.</exception>
    public static void Check(IdentityCall call)
    {
        string[] unknown = [.. call.Parameters.Keys.Except(All[call.Action].SelectMany(name => Given(call, name)))];
        if (unknown is [] || !All.Contains(call.Action))
            return;
        throw new AdminException(
            AdminFault.Invalid,
            $"{call.Action} has no parameter {SafeText.Line(string.Join(", ", unknown))}. "
            + $"Its parameters are: {string.Join(", ", All[call.Action])}. N counts from 1, without gaps.");
    }

    // A list ends at its first gap. The value of a tag is optional, so its key decides.
    private static IEnumerable<string> Given(IdentityCall call, string name) => name.Split(".member.N") is [var list, var part]
        ? Enumerable.Range(1, call.Parameters.Count)
            .TakeWhile(at => call.Parameters.ContainsKey($"{list}.member.{at}{(part == "" ? "" : ".Key")}"))
            .Select(at => $"{list}.member.{at}{part}")
        : [name];

    // What * stands for.
    private static string SubjectOf(string action) => action switch
    {
        _ when action.Contains("User", StringComparison.Ordinal) => "UserName",
        _ when action.Contains("Group", StringComparison.Ordinal) => "GroupName",
        _ when action.Contains("Role", StringComparison.Ordinal) => "RoleName",
        _ when action.Contains("Provider", StringComparison.Ordinal) => Provider,
        _ => "PolicyArn",
    };
}
