using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Policies;
using Predastore.Http.Tests.Iam;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Rights.Draws;

internal enum CallerKind
{
    Root,
    StoredRootKey,
    LimitedRootKey,
    SessionOfRoot,
    User,
    LimitedUserKey,
    SessionToken,
    SessionOfUser,
    SessionOfRole,
    WebSession,
    OtherRoot,
    OtherUser,
    Nobody,
}

/// <summary>Somebody who exists in the server, and the texts of his policies for the literal reading.</summary>
/// <param name="Principal">His names and tags. It has no policies.</param>
internal sealed record DrawnCaller(CallerKind Kind, PolicyPrincipal Principal, AccessKey? Key)
{
    public string? Token { get; init; }

    public string[] Identity { get; init; } = [];

    public string? Boundary { get; init; }

    public string[]? Session { get; init; }

    public bool IsOwn => Principal.Account == WireDoor.Main.Account.Id;

    /// <summary>His folder in each bucket.</summary>
    public string Folder => Principal.UserName ?? "ann";
}

/// <summary>Makes callers through the IAM, STS and admin APIs.</summary>
internal sealed class Casting(IamDoor door, DrawnPolicies draw, FakeProvider login, string provider)
{
    private int _made;

    public async Task<DrawnCaller> MakeAsync(CallerKind kind)
    {
        var root = new DrawnCaller(kind, PolicyPrincipal.Root(WireDoor.Main.Account.Id), WireDoor.Main);
        string name = $"n{++_made}";
        return kind switch
        {
            CallerKind.Root => root,
            CallerKind.StoredRootKey => await WithStoredKeyAsync(root),
            CallerKind.LimitedRootKey => await LimitAsync(await WithStoredKeyAsync(root)),
            CallerKind.SessionOfRoot => await AssumeAsync(root, root.Key!, "AssumeRole", draw.OfIdentity(50)),
            CallerKind.User or CallerKind.OtherUser => await UserAsync(kind, name),
            CallerKind.LimitedUserKey => await LimitAsync(await UserAsync(kind, name)),
            CallerKind.SessionToken or CallerKind.SessionOfUser => await UserAsync(kind, name),
            CallerKind.SessionOfRole or CallerKind.WebSession => await RoleAsync(kind, name),
            CallerKind.OtherRoot => new DrawnCaller(kind, PolicyPrincipal.Root(WireDoor.Other.Account.Id), WireDoor.Other),
            _ => new DrawnCaller(kind, PolicyPrincipal.Anonymous, null),
        };
    }

    private async Task<DrawnCaller> WithStoredKeyAsync(DrawnCaller root)
        => root with { Key = KeyOf(await DoneAsync(WireDoor.Main, "CreateAccessKey")) };

    // The admin API limits a key to buckets and folders. The import of another store's keys writes any policy into the same
    // field.
    private async Task<DrawnCaller> LimitAsync(DrawnCaller caller)
    {
        string policy = draw.OfIdentity(50), account = caller.Principal.Account;
        var find = new FindIdentities { Account = account,
            Names = { new IdentityName { Kind = IdentityType.IdentityKey, Id = caller.Key!.Id } } };
        for (ResultCode code = ResultCode.ResultConflict; code != ResultCode.ResultOk;)
        {
            Assert.Equal(ResultCode.ResultConflict, code);
            QueryResult found = await door.Door.Store.QueryAsync(new Query { FindIdentities = find }, CancellationToken.None);
            found.Identities[0].Document = ByteString.CopyFromUtf8(policy);
            var change = new ChangeIdentities { Account = account, Expected = found.IdentitiesChanged,
                Puts = { found.Identities[0] } };
            code = (await door.Door.Store.ExecuteAsync(new Command { ChangeIdentities = change }, CancellationToken.None)).Code;
        }

        return caller with { Session = [policy] };
    }

    private async Task<DrawnCaller> UserAsync(CallerKind kind, string name)
    {
        AccessKey admin = kind == CallerKind.OtherUser ? WireDoor.Other : WireDoor.Main;
        string team = draw.Of("ben", name);
        IamReply user = await DoneAsync(
            admin, "CreateUser", ("UserName", name), ("Tags.member.1.Key", "team"), ("Tags.member.1.Value", team));
        var caller = new DrawnCaller(
            kind, Tagged(PolicyPrincipal.User(admin.Account.Id, "/", name, user["UserId"]), team),
            KeyOf(await DoneAsync(admin, "CreateAccessKey", ("UserName", name))));

        // His policies come later, so none of them can deny the session.
        if (kind is CallerKind.SessionToken or CallerKind.SessionOfUser)
        {
            await DoneAsync(admin, "PutUserPolicy", ("UserName", name), ("PolicyName", "own"),
                ("PolicyDocument", IamDoor.Policy("Allow", "sts:*", "*")));
            caller = kind == CallerKind.SessionToken
                ? await AssumeAsync(caller, caller.Key!, "GetSessionToken", null)
                : await AssumeAsync(caller, caller.Key!, "AssumeRole", draw.OfIdentity(60));
        }

        caller = await GivePoliciesAsync(caller, admin, "User", name);
        if (!draw.Sometimes(50))
            return caller;
        string ofGroup = draw.OfIdentity(20);
        await DoneAsync(admin, "CreateGroup", ("GroupName", name));
        await DoneAsync(admin, "AddUserToGroup", ("GroupName", name), ("UserName", name));
        await DoneAsync(admin, "PutGroupPolicy", ("GroupName", name), ("PolicyName", "own"), ("PolicyDocument", ofGroup));
        return caller with { Identity = [.. caller.Identity, ofGroup] };
    }

    private async Task<DrawnCaller> RoleAsync(CallerKind kind, string name)
    {
        bool isWeb = kind == CallerKind.WebSession;
        string account = WireDoor.Main.Account.Id, team = draw.Of("ben", "ann");
        string trusted = isWeb ? $"\"Federated\": \"{provider}\"" : $"\"AWS\": \"{account}\"";
        string trust = $$"""{"Statement": [{"Effect": "Allow", "Action": "sts:*", "Principal": { {{trusted}} } }]}""";
        (string, string)[] tag = [("Tags.member.1.Key", "team"), ("Tags.member.1.Value", team)];
        bool tagsSession = !isWeb && draw.Sometimes(50);
        IamReply role = await DoneAsync(
            WireDoor.Main, "CreateRole", [("RoleName", name), ("AssumeRolePolicyDocument", trust), .. tagsSession ? [] : tag]);
        var caller = new DrawnCaller(
            kind, Tagged(PolicyPrincipal.RoleSession(account, "/", name, role["RoleId"], "job"), team), null);
        (string, string)[] more = isWeb ? [("WebIdentityToken", login.Token())] : tagsSession ? tag : [];
        caller = await AssumeAsync(
            caller, WireDoor.Main, isWeb ? "AssumeRoleWithWebIdentity" : "AssumeRole",
            draw.Sometimes(50) ? draw.OfIdentity(60) : null,
            [("RoleArn", role["Arn"]), ("RoleSessionName", "job"), .. more]);
        return await GivePoliciesAsync(caller, WireDoor.Main, "Role", name);
    }

    private async Task<DrawnCaller> GivePoliciesAsync(DrawnCaller caller, AccessKey admin, string holder, string name)
    {
        string own = draw.OfIdentity(55);
        await DoneAsync(admin, $"Put{holder}Policy", ($"{holder}Name", name), ("PolicyName", "own"), ("PolicyDocument", own));
        caller = caller with { Identity = [own] };
        if (draw.Sometimes(30))
        {
            string attached = draw.OfIdentity(20);
            await DoneAsync(admin, $"Attach{holder}Policy", ($"{holder}Name", name),
                ("PolicyArn", await ManagedAsync(admin, $"{name}-more", attached)));
            caller = caller with { Identity = [own, attached] };
        }

        if (!draw.Sometimes(35))
            return caller;
        string boundary = draw.OfIdentity(70), arn = await ManagedAsync(admin, $"{name}-bound", boundary);
        await DoneAsync(admin, $"Put{holder}PermissionsBoundary", ($"{holder}Name", name), ("PermissionsBoundary", arn));
        return caller with { Boundary = boundary };
    }

    private async Task<DrawnCaller> AssumeAsync(
        DrawnCaller caller, AccessKey by, string action, string? policy, params (string, string)[] more)
    {
        IamReply session = await DoneAsync(by, action, policy is null ? more : [.. more, ("Policy", policy)]);
        return caller with { Key = KeyOf(session), Token = session["SessionToken"], Session = policy is null ? null : [policy] };
    }

    private async Task<string> ManagedAsync(AccessKey admin, string name, string text)
        => (await DoneAsync(admin, "CreatePolicy", ("PolicyName", name), ("PolicyDocument", text)))["Arn"];

    private async Task<IamReply> DoneAsync(AccessKey by, string action, params (string, string)[] parameters)
    {
        IamReply reply = await door.SendAsync(by, action, parameters);
        Assert.True(reply.Status == 200, $"{action}: {reply.Document}");
        return reply;
    }

    private static AccessKey KeyOf(IamReply reply) => new(reply["AccessKeyId"], reply["SecretAccessKey"], WireDoor.Main.Account);

    private static PolicyPrincipal Tagged(PolicyPrincipal principal, string team)
        => principal with { Tags = new Dictionary<string, string> { ["team"] = team } };
}
