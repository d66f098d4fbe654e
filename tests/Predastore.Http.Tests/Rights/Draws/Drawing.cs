using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Users;
using Predastore.Http.Protocol;
using Predastore.Http.Routing;
using Predastore.Http.Tests.Iam;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Rights.Draws;

/// <summary>What became of one draw.</summary>
/// <param name="Route">Null for a call of IAM or the admin API.</param>
/// <param name="Disagreement">Null if the answer, the store, the explanation and the rules agree.</param>
internal sealed record Outcome(CallerKind Caller, Route? Route, bool IsAllowed, string? Disagreement);

/// <summary>The draws of one seed, on a server of their own.</summary>
internal sealed class Drawing
{
    public const int Draws = 500;
    private const int DrawsOfCaller = 10;

    // A seed draws routes by their place, so the order of the table of settings must not decide it.
    private static readonly string[] Order =
    [
        "versioning", "tagging", "acl", "object-lock", "accelerate", "logging", "notification", "requestPayment", "policy",
        "policyStatus", "publicAccessBlock", "ownershipControls", "encryption", "lifecycle", "cors", "website",
    ];

    /// <summary>A browser's preflight request needs no right.</summary>
    public static readonly Route[] AllRoutes =
        [.. Routes.All.Where(route => route.Operation != S3Operation.Preflight).OrderBy(PlaceOf)];

    // These have most conditions, so they are drawn more often.
    private static readonly Route[] OfObjects =
    [
        .. AllRoutes.Where(route => IsOfObjects(route) && route.Missing is null),
        .. Enumerable.Repeat(AllRoutes.Single(route => route.Operation == S3Operation.DeleteObjects), 3),
        AllRoutes.Single(route => route.Operation == S3Operation.RenameObject),
    ];

    private readonly DrawnPolicies _draw;
    private readonly Scene _scene;
    private readonly IdentityAttempts _identities;
    private readonly AdminAction _explain;
    private int _nextRoute;
    private bool _isSpoilt;

    private Drawing(IamDoor door, int seed)
    {
        _draw = new DrawnPolicies(new Random(seed));
        _scene = new Scene(door.Door, _draw);
        _identities = new IdentityAttempts(door, _draw);
        var admin = new IdentityAdmin(door.Door.Gate, WireDoor.Main.Account.Id);
        _explain = new AdminActions(admin.Actions()).Find("access/explain")!;
        _nextRoute = (seed & 0xffff) * (Draws / 4);
    }

    public static async Task<List<Outcome>> RunAsync(int seed, FakeProvider login)
    {
        var door = new IamDoor();
        await door.InitializeAsync();
        try
        {
            var drawing = new Drawing(door, seed);
            await Tests.Replication.Documents.AllowAsync(door.Door);
            IamReply provider = await door.DoneAsync(
                "CreateOpenIDConnectProvider", ("Url", login.Issuer), ("ClientIDList.member.1", "build"));
            var casting = new Casting(door, drawing._draw, login, provider["OpenIDConnectProviderArn"]);
            CallerKind[] kinds = Enum.GetValues<CallerKind>();
            var outcomes = new List<Outcome>();
            for (int round = 0; outcomes.Count < Draws; round++)
            {
                DrawnCaller caller = await casting.MakeAsync(kinds[round % kinds.Length]);
                drawing._isSpoilt = true;
                for (int at = 0; at < DrawsOfCaller; at++)
                    outcomes.Add(await drawing.DrawAsync(caller, $"seed {seed}, draw {outcomes.Count}"));
            }

            return outcomes;
        }
        finally
        {
            await door.DisposeAsync();
        }
    }

    private static int PlaceOf(Route route) => route switch
    {
        { Scope: RouteScope.Object } => int.MaxValue,
        { Operation: S3Operation.BucketSubresource } => Order.Length,
        { Scope: RouteScope.Bucket } => Array.IndexOf(Order, route.Subresource),
        _ => int.MinValue,
    };

    private static bool IsOfObjects(Route route)
        => route.Scope == RouteScope.Object || route.Operation is S3Operation.DeleteObjects or S3Operation.PostObject;

    private async Task<Outcome> DrawAsync(DrawnCaller caller, string name)
    {
        if (_isSpoilt)
            await _scene.MakeAsync("ben", caller.Folder);
        Route? route = _draw.Sometimes(10) ? null : _draw.Sometimes(40) ? AllRoutes[_nextRoute++ % AllRoutes.Length]
            : _draw.Of(OfObjects);
        Attempt attempt = route is null ? await _identities.MakeAsync(caller)
            : IsOfObjects(route) ? await new ObjectAttempts(_scene, caller, _draw).MakeAsync(route)
            : await new BucketAttempts(_scene, caller, _draw).MakeAsync(route);
        bool needsPolicy = route?.Name == "DeleteBucketPolicy";
        await _scene.SetPolicyAsync(
            needsPolicy || _draw.Sometimes(55) ? _draw.OfBucket(_scene.Bucket, PrincipalsFor(caller)) : null);
        bool presigns = route is not null && attempt.Form is null && caller.Key is not null && _draw.Sometimes(20);
        (string, string)[] general = GeneralFacts(
            caller, route is null ? null : attempt.Form is not null ? "POST" : presigns ? "REST-QUERY-STRING" : "REST-HEADER");

        var wrong = new List<string>();
        var due = new List<bool>();
        foreach (Effect effect in attempt.Effects)
        {
            var verdicts = new List<Verdict>();
            foreach (Need need in effect.Needs.Select(need => need with { Said = [.. need.Said, .. general] }))
            {
                verdicts.Add(LiteralRules.Judge(caller, _scene, need));

                // Only s3:CreateBucket can be explained for a bucket that does not exist yet.
                if (need.Resource.EndsWith(_scene.NewBucket, StringComparison.Ordinal) && need.Action != "s3:CreateBucket")
                    continue;
                if (await ExplainAsync(caller, need) is var (allowed, reason) && allowed != (verdicts[^1] == Verdict.Allowed))
                    wrong.Add($"the rules say {verdicts[^1]} to {need.Action}, and the explanation says: {reason}");
            }

            due.Add(effect.IsDue([.. verdicts]));
        }

        Dictionary<string, string> before = await _scene.ReadAsync(withIdentities: route is null);
        S3Call call = attempt.Form is { } fields
            ? SignedForm.Of(attempt.Call, caller.Key, caller.Token, fields)
            : Signed(attempt.Call, caller, presigns);
        RawAnswer answer = await call.SendAsync();
        Dictionary<string, string> after = await _scene.ReadAsync(withIdentities: route is null);
        string[] changed = [.. before.Keys.Union(after.Keys)
            .Where(row => before.GetValueOrDefault(row) != after.GetValueOrDefault(row)).Order()];
        string[] expected = [.. attempt.Effects.Where((_, at) => due[at]).SelectMany(effect => effect.Changes).Order()];
        if (!changed.SequenceEqual(expected))
            wrong.Add($"the store changed [{string.Join(", ", changed)}] instead of [{string.Join(", ", expected)}]");
        if (!attempt.Effects.Select(effect => effect.IsShown(answer)).SequenceEqual(due) || answer.Status is 0 or 500 or 503)
            wrong.Add($"the answer is {answer} {answer.Element("Message")}, and the rules allow [{string.Join(", ", due)}]");
        _isSpoilt = changed.Length > 0 || _scene.Objects.Count == 0 || _scene.IsPrepared;
        return new Outcome(caller.Kind, route, due[0], wrong.Count == 0 ? null : string.Join("\n    ",
        [
            $"{caller.Kind} {route?.Name} ({name}): {string.Join("; ", wrong)}",
            $"{call.Method} {call.Path}?{string.Join('&', attempt.Call.Query)} {string.Join(' ', attempt.Form ?? attempt.Call.Headers)}",
            Encoding.UTF8.GetString(attempt.Call.Body), $"{caller.Principal.Arn}: {string.Join(' ', caller.Identity)}",
            $"boundary: {caller.Boundary}", $"key or session: {caller.Session?[0]}", $"bucket: {_scene.Policy}",
        ]));
    }

    private static string[] PrincipalsFor(DrawnCaller caller) => caller.Key is null
        ? [WireDoor.Main.Account.Id]
        : [caller.Principal.Arn, caller.Principal.RoleArn ?? caller.Principal.Arn, WireDoor.Main.Account.Id,
            WireDoor.Other.Account.Id];

    private static (string, string)[] GeneralFacts(DrawnCaller caller, string? authType)
        => [("aws:SourceIp", "127.0.0.1"), ("aws:SecureTransport", "false"),
            .. caller.Key is null || authType is null ? [] : new[] { ("s3:authType", authType) }];

    private static S3Call Signed(S3Call call, DrawnCaller caller, bool presigns)
    {
        call = call with { Key = caller.Key, Proof = presigns ? Proof.Query : Proof.Header };
        return caller.Token is not { } token ? call
            : presigns ? call with { Query = [.. call.Query, $"X-Amz-Security-Token={Uri.EscapeDataString(token)}"] }
            : call with { Headers = [.. call.Headers, ("x-amz-security-token", token)] };
    }

    private async Task<(bool Allowed, string Reason)> ExplainAsync(DrawnCaller caller, Need need)
    {
        var question = new JsonObject
        {
            ["anonymous"] = caller.Key is null, ["key"] = caller.Key?.Id, ["sessionToken"] = caller.Token,
            ["action"] = need.Action, ["resource"] = need.Resource,
            ["keys"] = new JsonObject(need.Said.Select(fact => KeyValuePair.Create<string, JsonNode?>(fact.Key, fact.Value))),
        };
        try
        {
            byte[]? answer = await _explain.RunAsync(
                JsonSerializer.SerializeToUtf8Bytes(question), new AdminCaller("test", "", ""), () => Stream.Null, default);
            JsonNode said = JsonNode.Parse(answer)!;
            return ((bool)said["allowed"]!, (string)said["reason"]!);
        }
        catch (AdminException error)
        {
            return (false, error.Message);
        }
    }
}
