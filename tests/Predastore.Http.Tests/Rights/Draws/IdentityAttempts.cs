using System.Text;
using Predastore.Http.Policies;
using Predastore.Http.Tests.Iam;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Rights.Draws;

/// <summary>Calls of IAM and of the admin API.</summary>
internal sealed class IdentityAttempts(IamDoor door, DrawnPolicies draw)
{
    private int _made;

    public async Task<Attempt> MakeAsync(DrawnCaller caller)
    {
        // No policy opens these routes. The test's server has no such action, and says so to an administrator.
        if (!caller.IsOwn || draw.Sometimes(15))
            return new Attempt(
                door.Door.Call("POST", "/_/admin/storage/list"), new Effect([]) { IsDue = _ => caller.Kind == CallerKind.Root });
        string name = $"v{++_made}", arn = $"arn:aws:iam::{caller.Principal.Account}:user/{name}",
            tag = draw.Of("open", "secret");
        (string, string)[] user = [("UserName", name)],
            tagged = [.. user, ("Tags.member.1.Key", "class"), ("Tags.member.1.Value", tag)];
        string action = draw.Of(
            "CreateUser", "GetUser", "ListUsers", "TagUser", "AttachUserPolicy", "PutUserPolicy", "DeleteUser", "ListAccessKeys");
        if (action != "CreateUser")
            await door.DoneAsync("CreateUser", user);
        string policy = draw.Of(DrawnPolicies.ReadOnly, DrawnPolicies.Administrator), right = $"iam:{action}";
        return action switch
        {
            "CreateUser" => Call(action, user, changes: true, new Need(right, arn)),
            "TagUser" => Call(action, tagged, changes: true, new Need(right, arn, ("aws:RequestTag/class", tag))),
            "AttachUserPolicy"
                => Call(action, [.. user, ("PolicyArn", policy)], changes: true, new Need(right, arn, ("iam:PolicyARN", policy))),
            "PutUserPolicy" => Call(
                action, [.. user, ("PolicyName", "p"), ("PolicyDocument", IamDoor.Policy("Allow", "*", "*"))], changes: true,
                new Need(right, arn)),

            // AWS decides a listing for the path: its refusal names the resource "user/".
            "ListUsers" => Call(action, [], changes: false, new Need(right, arn[..^name.Length])),
            "ListAccessKeys" when caller.Principal.Kind == PrincipalKind.Root
                => Call(action, [], changes: false, new Need(right, caller.Principal.Arn)),
            _ => Call(action, user, changes: action == "DeleteUser", new Need(right, arn)),
        };
    }

    private Attempt Call(string action, (string Name, string Value)[] parameters, bool changes, Need need)
    {
        string form = string.Concat(parameters.Select(pair => $"&{pair.Name}={Uri.EscapeDataString(pair.Value)}"));
        S3Call call = door.Door.Call("POST", "/", Encoding.UTF8.GetBytes($"Action={action}{form}")) with
        {
            Service = "iam", Headers = [("Content-Type", "application/x-www-form-urlencoded")],
        };
        return new Attempt(call, new Effect([need], changes ? [Scene.OfIdentities] : []));
    }
}
