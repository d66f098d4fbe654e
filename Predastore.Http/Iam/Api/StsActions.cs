using System.Collections.Frozen;
using System.Security.Cryptography;
using System.Text;
using System.Xml.Linq;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Policies;

namespace Predastore.Http.Iam.Api;

/// <summary>The API of STS: who am I, and sessions for users and roles.</summary>
internal sealed class StsActions(Identities identities, ILogger log)
{
    private const int SecondsMin = 900;
    private const int SecondsDefault = 3600;
    private const int SecondsMaxOfUser = 43_200;
    private const int PolicyCharactersMax = 2048;
    private const int PoliciesMax = 10;

    public static readonly FrozenSet<string> Names = FrozenSet.ToFrozenSet(["GetCallerIdentity", "GetSessionToken", "AssumeRole", WithWebIdentity]);

    private const string WithWebIdentity = "AssumeRoleWithWebIdentity";

    private readonly WebIdentities _providers = new(identities.Store, identities.Time, log);

    /// <summary>True for actions that come without a signature.</summary>
    public static bool IsUnsigned(string action) => action == WithWebIdentity;

    public Task<object?[]> RunAsync(
        IamApi api, IamCaller caller, AccessKey? key, string action, IReadOnlyDictionary<string, string> form, CancellationToken cancel)
    {
        if (action == WithWebIdentity)
        {
            string account = Arns.TryParse(form.GetValueOrDefault("RoleArn", ""), out _, out string named, out _) ? named : "";
            return api.RunAsync(caller with { Account = account }, action, form, AssumeRoleByTokenAsync, cancel);
        }

        if (action != "GetCallerIdentity")
            return api.RunAsync(caller, action, form, action == "AssumeRole" ? AssumeRoleAsync : call => GetSessionTokenAsync(call, key!), cancel);
        return Task.FromResult<object?[]>(
            [new XElement("Arn", caller.Principal.Arn), new XElement("UserId", caller.Principal.UserId), new XElement("Account", caller.Principal.Account)]);
    }

    private Task<object?[]> GetSessionTokenAsync(IamCall call, AccessKey key)
    {
        call.Require("sts:GetSessionToken", "*");
        if (key.Session is not null || key.Principal.SessionPolicies is not null)
            throw IamError.Denied("Cannot call GetSessionToken with session credentials, or with a key that may do less than its user.");
        Session session = OfCaller(call, call.Number("DurationSeconds", SecondsMaxOfUser, SecondsMin, SessionTimes.SecondsMax));
        return Task.FromResult<object?[]>([Credentials(session)]);
    }

    private async Task<object?[]> AssumeRoleAsync(IamCall call)
    {
        (string? policy, List<string> policyIds) = await PoliciesAsync(call);

        // Programs made for stores without roles send no ARN, or anything: they want a session of their own with fewer rights.
        if (call["RoleArn"] is not { } arn || !Arns.TryParse(arn, out IdentityType kind, out string account, out string name) || kind != IdentityType.IdentityRole)
        {
            call.Require("sts:AssumeRole", "*");
            if (call.Caller.Principal.SessionPolicies is not null || call.Caller.Principal.Kind == PrincipalKind.RoleSession)
                throw IamError.Denied("A session or a key that may do less than its user cannot make a session without a role.");
            return [Credentials(OfCaller(call, call.Number("DurationSeconds", SecondsDefault, SecondsMin, SessionTimes.SecondsMax), policy, policyIds))];
        }

        IdentityRow role = await FindRoleAsync(call, account, name, arn);
        RequireTrust(call, role, arn, call.Caller.Principal, new Facts(call, null));
        return Assume(call, role, policy, policyIds, call.Caller.Principal.Kind == PrincipalKind.RoleSession ? SecondsDefault : (int)role.SessionSecondsMax);
    }

    private async Task<object?[]> AssumeRoleByTokenAsync(IamCall call)
    {
        string arn = call.Needed("RoleArn");
        if (!Arns.TryParse(arn, out IdentityType kind, out string account, out string name) || kind != IdentityType.IdentityRole)
            throw IamError.Invalid("RoleArn must be the ARN of a role.");
        WebIdentity caller = await _providers.VerifyAsync(account, call.Needed("WebIdentityToken"), call.Cancel);
        IdentityRow role = await FindRoleAsync(call, account, name, arn);
        RequireTrust(call, role, arn, PolicyPrincipal.Federated(caller.Provider), new Facts(call, caller.Keys));
        (string? policy, List<string> policyIds) = await PoliciesAsync(call);
        return
        [
            .. Assume(call, role, policy, policyIds, (int)role.SessionSecondsMax), new XElement("SubjectFromWebIdentityToken", caller.Subject),
            new XElement("Provider", caller.Provider), new XElement("Audience", caller.Audience),
        ];
    }

    private object?[] Assume(IamCall call, IdentityRow role, string? policy, IReadOnlyList<string> policyIds, int secondsMax)
    {
        string name = call.NeededName("RoleSessionName");
        int seconds = call.Number("DurationSeconds", SecondsDefault, SecondsMin, secondsMax);
        Session session = New(call, role.Account, IdentityType.IdentityRole, role.Id, name, seconds, policy, policyIds);
        return
        [
            Credentials(session),
            new XElement("AssumedRoleUser", new XElement("AssumedRoleId", $"{role.Id}:{name}"),
                new XElement("Arn", $"arn:aws:sts::{role.Account}:assumed-role/{role.Name}/{name}")),
        ];
    }

    // Whether there is such a role is nobody's business who may not assume it.
    private async Task<IdentityRow> FindRoleAsync(IamCall call, string account, string name, string arn)
    {
        var query = new FindIdentities { Names = { new IdentityName { Kind = IdentityType.IdentityRole, Account = account, Folded = IamCall.Fold(name) } } };
        IdentityRow role = (await identities.Store.QueryAsync(new Query { FindIdentities = query }, call.Cancel)).Identities[0];
        return role.Id.Length > 0 && Arns.Of(role) == arn ? role : throw Refused(call, arn);
    }

    private static void RequireTrust(IamCall call, IdentityRow role, string arn, PolicyPrincipal caller, IRequestKeys keys)
    {
        call.RequireNothing();
        Policy trust = Policy.Compile(PolicyTexts.Read(role.Document.Span, PolicyKind.Trust), $"the trust policy of {arn}", role.Account,
            PolicyPrincipals.ToMap(role.Principals));
        var request = new AccessRequest(caller, "sts:" + call.Action, arn, keys);
        if (!PolicyEngine.Decide(request, new AccessTarget { Owner = role.Account, Policy = trust }).IsAllowed)
            throw Refused(call, arn);
    }

    private static IamError Refused(IamCall call, string arn)
        => IamError.Denied($"User: {call.Caller.Principal.Arn} is not authorized to perform: sts:{call.Action} on resource: {arn}");

    private static async Task<(string? Policy, List<string> Ids)> PoliciesAsync(IamCall call)
    {
        string? policy = call["Policy"];
        if (policy is not null)
            PolicyActions.Checked(policy, PolicyKind.Identity);
        if (policy?.Length > PolicyCharactersMax)
            throw IamError.Invalid($"Policy must have at most {PolicyCharactersMax} characters.");
        var ids = new List<string>();
        for (int at = 1; call[$"PolicyArns.member.{at}.arn"] is { } arn; at++)
            ids.Add((await Attachments.FindPolicyAsync(call, arn)).Id);
        return ids.Count <= PoliciesMax ? (policy, ids) : throw IamError.Invalid($"PolicyArns must have at most {PoliciesMax} members.");
    }

    private static XElement Credentials(Session session) => new(
        "Credentials", new XElement("AccessKeyId", session.Id), new XElement("SecretAccessKey", session.Secret),
        new XElement("SessionToken", session.Token), IamXml.Time("Expiration", session.ExpiresMs));

    private Session OfCaller(IamCall call, int seconds, string? policy = null, IReadOnlyList<string>? policyIds = null)
    {
        PolicyPrincipal caller = call.Caller.Principal;
        return caller.UniqueId is { } id
            ? New(call, caller.Account, IdentityType.IdentityUser, id, caller.UserName ?? "", seconds, policy, policyIds)
            : New(call, caller.Account, IdentityType.IdentityAccount, caller.Account, "root", seconds, policy, policyIds);
    }

    private Session New(
        IamCall call, string account, IdentityType kind, string principal, string name, int seconds, string? policy, IReadOnlyList<string>? policyIds) => SessionTokens.Seal(
        identities.Masters,
        new Session
        {
            Id = "ASIA" + RandomNumberGenerator.GetString("ABCDEFGHIJKLMNOPQRSTUVWXYZ234567", 16),
            Secret = Convert.ToBase64String(RandomNumberGenerator.GetBytes(30)),
            Account = account, Kind = kind, Principal = principal, Name = name, Policy = policy, PolicyIds = policyIds ?? [],
            IssuedMs = call.NowMs, ExpiresMs = (call.NowMs / 1000 * 1000) + (seconds * 1000L),
        });

    private sealed class Facts(IamCall call, IRequestKeys? more) : IRequestKeys
    {
        public KeyValues Find(ConditionKey key) => key.Name switch
        {
            "sts:externalid" => call["ExternalId"],
            "sts:rolesessionname" => call["RoleSessionName"],
            _ when more?.Find(key) is { Count: > 0 } value => value,
            _ => call.Caller.Keys.Find(key),
        };
    }
}
