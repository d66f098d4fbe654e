using System.Text.Json.Nodes;
using Predastore.Http.Admin.Users;
using Predastore.Http.Auth;
using Predastore.Http.Identity;
using Predastore.Http.Tests.Admin;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Iam;

/// <summary>Makes the callers that tests of IAM and STS need, with names that no other test has.</summary>
internal static class IamCast
{
    public const string Denied = "403 AccessDenied";
    public const string Ended = "403 InvalidAccessKeyId";
    public const string Everything = "arn:aws:iam::aws:policy/AdministratorAccess";

    public static readonly string MainAccount = WireDoor.Main.Account.Id;

    public static string NewName() => $"n{Guid.NewGuid():N}"[..16];

    /// <summary>A statement. The condition is the inside of a JSON object, with ' for ".</summary>
    public static string Statement(string effect, string action, string resource = "*", string condition = "")
        => $"{{'Effect': '{effect}', 'Action': '{action}', 'Resource': '{resource}'{ConditionOf(condition)}}}";

    public static string PolicyOf(params string[] statements)
        => $"{{'Version': '2012-10-17', 'Statement': [{string.Join(',', statements)}]}}".Replace('\'', '"');

    /// <summary>A trust policy for the account.</summary>
    public static string Trust(string action = "sts:*", string condition = "")
        => PolicyOf(
            $"{{'Effect': 'Allow', 'Principal': {{'AWS': '{MainAccount}'}}, 'Action': '{action}'{ConditionOf(condition)}}}");

    /// <summary>Parameters from NAME=VALUE.</summary>
    public static (string Name, string Value)[] Form(params string[] pairs)
        => [.. pairs.Select(pair => pair.Split('=', 2)).Select(pair => (pair[0], pair[1]))];

    /// <summary>"ok", or the code of the error.</summary>
    public static async Task<string> TryAsync(this IamDoor door, AccessKey caller, string action, params string[] pairs)
        => await door.SendAsync(caller, action, Form(pairs)) is { Status: not 200 } refusal ? refusal["Code"] : "ok";

    /// <summary>What a caller gets who lists the buckets at the other node.</summary>
    public static Task<string> ListAsync(this IamDoor door, AccessKey caller) => door.S3Async(caller, "GET", "/", at: door.Other);

    public static async Task<(string Name, AccessKey Key)> UserWithAsync(this IamDoor door, params string[] statements)
    {
        string name = NewName();
        AccessKey key = await door.UserAsync(name);
        await door.DoneAsync(
            "PutUserPolicy", ("UserName", name), ("PolicyName", "own"), ("PolicyDocument", PolicyOf(statements)));
        return (name, key);
    }

    /// <summary>A role that may do everything, unless it gets statements.</summary>
    public static async Task<(string Name, string Arn)> RoleAsync(
        this IamDoor door, string? trust = null, params string[] statements)
    {
        string name = NewName();
        string arn =
            (await door.DoneAsync("CreateRole", ("RoleName", name), ("AssumeRolePolicyDocument", trust ?? Trust())))["Arn"];
        string policy = PolicyOf(statements.Length > 0 ? statements : [Statement("Allow", "*")]);
        await door.DoneAsync("PutRolePolicy", ("RoleName", name), ("PolicyName", "own"), ("PolicyDocument", policy));
        return (name, arn);
    }

    /// <summary>A stored key, as the import makes it: of the root unless the parameters name a user.</summary>
    public static async Task<AccessKey> KeyAsync(this IamDoor door, params string[] pairs)
    {
        var key = new AccessKey(NewName(), NewName(), WireDoor.Main.Account);
        await door.AdminAsync("ImportAccessKey", Form([$"AccessKeyId={key.Id}", $"SecretAccessKey={key.Secret}", .. pairs]));
        return key;
    }

    public static async Task<AccessKey> SessionAsync(this IamDoor door, AccessKey caller, string action, params string[] pairs)
    {
        IamReply reply = await door.SendAsync(caller, action, Form(pairs));
        Assert.True(reply.Status == 200, $"{action}: {reply.Document}");
        return door.Session(reply);
    }

    public static Task<AccessKey> AssumeAsync(this IamDoor door, AccessKey caller, string role, params string[] pairs)
        => door.SessionAsync(caller, "AssumeRole", [$"RoleArn={role}", "RoleSessionName=work", .. pairs]);

    /// <summary>What an administrator of the cluster does in any account.</summary>
    public static async Task<JsonObject> AdminInAsync(this IamDoor door, string account, string action, params string[] pairs)
    {
        var admin = new IdentityAdmin(door.Door.Gate, MainAccount);
        var call = new IdentityCall { Account = account, Action = action, Parameters = Form(pairs).ToDictionary() };
        return (await admin.Actions().AskAsync(IdentityActions.Change, call)).Result;
    }

    /// <summary>Runs a step while the cluster is at the feature level of version 0.2.0.</summary>
    public static async Task<T> AtLevelTwoAsync<T>(this IamDoor door, Func<Task<T>> step)
    {
        uint level = door.Door.Store.FeatureLevel;
        door.Door.Store.FeatureLevel = 2;
        try
        {
            return await step();
        }
        finally
        {
            door.Door.Store.FeatureLevel = level;
        }
    }

    private static string ConditionOf(string condition) => condition.Length > 0 ? $", 'Condition': {{{condition}}}" : "";

    /// <summary>A session as level 2 issues it. Levels 3 to 5 accept those, so it gets a token that still opens.</summary>
    public static async Task<AccessKey> GroundlessSessionAsync(this IamDoor door, AccessKey caller)
    {
        IamReply reply = await door.AtLevelTwoAsync(() => door.SendAsync(caller, "GetSessionToken"));
        Session session = SessionTokens.Open(door.Door.Gate.Masters, 2, reply["SessionToken"])!;
        reply.Document.Descendants().Single(element => element.Name.LocalName == "SessionToken").Value =
            SessionTokens.Seal(door.Door.Gate.Masters, door.Door.Store.FeatureLevel, session).Token;
        return door.Session(reply);
    }
}
