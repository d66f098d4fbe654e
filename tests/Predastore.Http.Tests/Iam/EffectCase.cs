namespace Predastore.Http.Tests.Iam;

/// <summary>
/// One change of identities, with the routes that make it, as <see cref="IdentityRequests"/> writes them. @ stands for a user of
/// <see cref="Setup"/>, and for the key with their name.
/// </summary>
/// <param name="Needs">The admin action that the change needs.</param>
/// <param name="GivesAccess">True if it leaves a working secret, which temporary or restricted credentials must not.</param>
/// <param name="Routes">The requests.</param>
internal sealed record EffectCase(string Needs, bool GivesAccess, params string[] Routes)
{
    private const string Secret = "SecretAccessKey=a-new-secret", Kept = "Policies.member.1=shared";
    private const string Text = "{'Statement':[{'Effect':'Allow','Action':['s3:PutObject'],'Resource':['arn:aws:s3:::*']}]}";

    /// <summary>The identities that all users of <see cref="Setup"/> share.</summary>
    public static readonly string[] Shared =
    [
        $"SetPolicy PolicyName=shared PolicyDocument={Text}", $"SetPolicy PolicyName=other PolicyDocument={Text}",
        "AddGroup GroupName=team", "AddGroup GroupName=others",
    ];

    public static readonly string Setup = "import " + string.Join(',',
        User("'shared'", "'team'"), Key("@", "an-old-secret"), Key("@-app", "an-old-secret"),
        Key("@-off", "an-old-secret", "true"));

    public static readonly EffectCase[] All =
    [
        new("CreateUser", GivesAccess: true,
            "AddUser UserName=@2", $"SetUser UserName=@2 AccessKeyId=@2 {Secret}",
            "mc PUT add-user?accessKey=@2 {'secretKey':'a-new-secret'}",
            "import {'kind':'user','name':'@2'},{'kind':'key','name':'@2','user':'@2','secret':'a-new-secret'}"),
        new("CreateUser", GivesAccess: true,
            $"SetUser UserName=@ AccessKeyId=@ {Secret} {Kept}", $"ImportAccessKey UserName=@ AccessKeyId=@ {Secret}",
            "mc PUT add-user?accessKey=@ {'secretKey':'a-new-secret'}", $"import {Key("@")}"),
        new("EnableUser", GivesAccess: false,
            "SetKeyStatus AccessKeyId=@ Status=Inactive", "UpdateAccessKey UserName=@ AccessKeyId=@ Status=Inactive",
            "SetUserStatus UserName=@ Status=Inactive", "mc PUT set-user-status?accessKey=@&status=disabled"),
        new("DeleteUser", GivesAccess: false,
            "RemoveKey AccessKeyId=@", "DeleteAccessKey UserName=@ AccessKeyId=@", "RemoveUser UserName=@",
            "mc DELETE remove-user?accessKey=@"),
        new("CreateServiceAccount", GivesAccess: true,
            "AddKey UserName=@", "CreateAccessKey UserName=@", $"SetUser UserName=@ AccessKeyId=@-new {Secret} {Kept}",
            $"ImportAccessKey UserName=@ AccessKeyId=@-new {Secret}", "mc PUT add-service-account {'targetUser':'@'}",
            $"import {Key("@-new")}"),
        new("CreateServiceAccount", GivesAccess: true,
            $"AddKey AccessKeyId=@-root {Secret}", $"ImportAccessKey AccessKeyId=@-root {Secret}",
            "import {'kind':'key','name':'@-root','secret':'a-new-secret'}"),
        new("UpdateServiceAccount", GivesAccess: true,
            $"SetUser UserName=@ AccessKeyId=@-app {Secret} {Kept}", $"ImportAccessKey UserName=@ AccessKeyId=@-app {Secret}",
            "mc POST update-service-account?accessKey=@-app {'newSecretKey':'a-new-secret'}", $"import {Key("@-app")}"),
        new("UpdateServiceAccount", GivesAccess: true,
            "SetKeyStatus AccessKeyId=@-off Status=Active", "UpdateAccessKey UserName=@ AccessKeyId=@-off Status=Active",
            "mc POST update-service-account?accessKey=@-off {'newStatus':'on'}", $"import {Key("@-off", "an-old-secret")}"),
        new("UpdateServiceAccount", GivesAccess: false,
            "SetKeyStatus AccessKeyId=@-app Status=Inactive",
            "mc POST update-service-account?accessKey=@-app {'newStatus':'off'}"),
        new("RemoveServiceAccount", GivesAccess: false,
            "RemoveKey AccessKeyId=@-app", "DeleteAccessKey UserName=@ AccessKeyId=@-app",
            "mc DELETE delete-service-account?accessKey=@-app"),
        new("AddUserToGroup", GivesAccess: false,
            "AddUserToGroup UserName=@ GroupName=others", "mc PUT update-group-members {'group':'others','members':['@']}",
            $"import {User("'shared'", "'team','others'")}"),
        new("RemoveUserFromGroup", GivesAccess: false,
            "RemoveUserFromGroup UserName=@ GroupName=team",
            "mc PUT update-group-members {'group':'team','members':['@'],'isRemove':true}", $"import {User("'shared'", "")}"),
        new("AttachUserOrGroupPolicy", GivesAccess: false,
            "GrantRights UserName=@ Policies.member.1=other",
            "mc POST idp/builtin/policy/attach {'user':'@','policies':['other']}",
            $"SetUser UserName=@ AccessKeyId=@ SecretAccessKey=an-old-secret {Kept} Policies.member.2=other",
            "mc PUT set-user-or-group-policy?userOrGroup=@&policyName=other", $"import {User("'shared','other'", "'team'")}"),
        new("AttachUserOrGroupPolicy", GivesAccess: false,
            "RevokePolicy UserName=@ PolicyName=shared", "mc POST idp/builtin/policy/detach {'user':'@','policies':['shared']}",
            $"import {User("", "'team'")}"),
        new("CreatePolicy", GivesAccess: false,
            $"SetPolicy PolicyName=@ PolicyDocument={Text}", $"CreatePolicy PolicyName=@ PolicyDocument={Text}",
            $"mc PUT add-canned-policy?name=@ {Text}"),
    ];

    private static string User(string policies, string groups)
        => $"{{'kind':'user','name':'@','policies':[{policies}],'groups':[{groups}]}}";

    private static string Key(string id, string secret = "a-new-secret", string inactive = "false")
        => $"{{'kind':'key','name':'{id}','user':'@','secret':'{secret}','inactive':{inactive}}}";
}
