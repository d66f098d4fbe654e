using System.Collections.Frozen;
using System.Globalization;
using System.Xml.Linq;
using Microsoft.IdentityModel.JsonWebTokens;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Identity;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;

namespace Predastore.Http.Iam;

/// <summary>The API of STS: who am I, and sessions for users and roles.</summary>
internal sealed class StsActions(WebIdentities providers, LdapSignIn ldap)
{
    /// <summary>What the calls of this API say in <c>Version</c>.</summary>
    public const string Version = "2011-06-15";

    private const int SecondsMin = 900;
    private const int SecondsDefault = 3600;
    private const int SecondsDefaultOfUser = 43_200;
    private const int PolicyCharactersMax = 2048;
    private const int PoliciesMax = 10;
    private const string WithWebIdentity = "AssumeRoleWithWebIdentity";

    public static readonly FrozenSet<string> Names =
        ["GetCallerIdentity", "GetSessionToken", "AssumeRole", WithWebIdentity, LdapSignIn.Action];

    private static readonly string[] Unchecked = ["SerialNumber", "TokenCode", "ProvidedContexts.member.1.ProviderArn"];

    // A RoleArn with one of these was meant to name a role.
    private static readonly string[] SignsOfRole = ["arn:aws", ":iam:", "role/"];

    /// <summary>True for actions that come without a signature.</summary>
    public static bool IsUnsigned(string action) => action is WithWebIdentity or LdapSignIn.Action;

    public Task<object?[]> RunAsync(
        IamApi api, IamCaller caller, string action, IReadOnlyDictionary<string, string> form, CancellationToken cancel)
    {
        if (Array.Find(Unchecked, form.ContainsKey) is { } lacking)
            throw IamError.Invalid(
                $"Predastore does not support MFA or trusted contexts, so it cannot check {lacking}. Leave it out.");
        if (action == LdapSignIn.Action)
            return SignInAsync(api, caller, form, cancel);
        if (action == WithWebIdentity)
        {
            string account = Arns.TryParse(form.GetValueOrDefault("RoleArn", ""), out _, out string named, out _) ? named : "";
            return api.RunAsync(caller with { Account = account }, action, form, AssumeRoleByTokenAsync, cancel);
        }

        if (action != "GetCallerIdentity")
            return api.RunAsync(caller, action, form, action == "AssumeRole" ? AssumeRoleAsync : GetSessionTokenAsync, cancel);
        PolicyPrincipal who = caller.Principal;
        return Task.FromResult<object?[]>(
            [new XElement("Arn", who.Arn), new XElement("UserId", who.UserId), new XElement("Account", who.Account)]);
    }

    private static async Task<object?[]> GetSessionTokenAsync(IamCall call)
    {
        if (call.Caller.Key?.Session is not null)
            throw IamError.Denied("Cannot call GetSessionToken with session credentials.");
        Session session = OfCaller(call, SecondsDefaultOfUser);
        return [await CredentialsAsync(call, await BoundAsync(call, session with { IsBarredFromIam = true }))];
    }

    private static async Task<object?[]> AssumeRoleAsync(IamCall call)
    {
        string arn = call["RoleArn"] ?? "";
        if (IsRole(arn))
        {
            SessionLabels labels = SessionLabels.Of(call).After(call.Caller.Key?.Session);
            return await AssumeAsync(call, arn, call.Caller.Principal, labels, null);
        }

        // Programs made for stores without roles send no ARN, or nonsense: they want a session of their own with fewer rights.
        if (Array.Exists(SignsOfRole, sign => arn.Contains(sign, StringComparison.OrdinalIgnoreCase)))
            throw NoRole();
        if (call.Caller.Principal.Kind == PrincipalKind.RoleSession)
            throw IamError.Denied("A role session cannot create a session without a role.");
        return [await CredentialsAsync(call, await BoundAsync(call, OfCaller(call, SecondsDefault)))];
    }

    private async Task<object?[]> AssumeRoleByTokenAsync(IamCall call)
    {
        string arn = call.Needed("RoleArn"), token = call.Needed("WebIdentityToken");
        if (!IsRole(arn))
            throw NoRole();
        if (!SessionLabels.Of(call).IsEmpty)
            throw IamError.Invalid(
                $"{WithWebIdentity} takes tags and the source identity from the token alone. Leave the parameters out.");
        WebIdentity web = await providers.VerifyAsync(call.Account, token, call.Cancel);
        var caller = PolicyPrincipal.Federated(web.Provider) with { Claims = web.Keys };
        return
        [
            .. await AssumeAsync(call, arn, caller, SessionLabels.Of(new JsonWebToken(token.Trim())), web),
            new XElement("SubjectFromWebIdentityToken", web.Subject), new XElement("Provider", web.Provider),
            new XElement("Audience", web.Audience),
        ];
    }

    private async Task<object?[]> SignInAsync(
        IamApi api, IamCaller caller, IReadOnlyDictionary<string, string> form, CancellationToken cancel)
    {
        IdentityRow user = await ldap.RunAsync(caller, form, cancel);
        caller = caller with { Account = user.Account, IsAuthorized = true };
        return await api.RunAsync(caller, LdapSignIn.Action, form, async call =>
        {
            if (!SessionLabels.Of(call).IsEmpty || (call["RoleArn"] ?? call["TokenRevokeType"]) is not null)
                throw IamError.Invalid($"{call.Action} takes no RoleArn, Tags, SourceIdentity or TokenRevokeType.");
            int seconds = call.Number("DurationSeconds", SecondsDefault, SecondsMin, SessionTimes.SecondsMax);
            Session session = SessionMaker.New(call, user.Account, user.Kind, user.Id, user.Directory.Login, seconds);
            return [await CredentialsAsync(call, await BoundAsync(call, session))];
        }, cancel);
    }

    // Such a session has no more rights than its caller, so he needs no right to get it. Tags could give it more.
    private static Session OfCaller(IamCall call, int secondsDefault)
    {
        int seconds = call.Number("DurationSeconds", secondsDefault, SecondsMin, SessionTimes.SecondsMax);
        SessionLabels labels = SessionLabels.Of(call);
        call.RequireNoDeny("sts:" + call.Action, "*", new Facts(call, null, labels, seconds));
        return labels.IsEmpty
            ? SessionMaker.OfCaller(call, seconds)
            : throw IamError.Invalid(
                "Only a role session can have Tags and a SourceIdentity. Leave them out, or assume a role.");
    }

    private static async Task<object?[]> AssumeAsync(
        IamCall call, string arn, PolicyPrincipal caller, SessionLabels labels, WebIdentity? web)
    {
        int seconds = call.Number("DurationSeconds", SecondsDefault, SecondsMin, SessionTimes.SecondsMax);
        IdentityRow role = await FindTrustingAsync(call, arn, caller, labels, seconds);
        string name = call.NeededName("RoleSessionName");
        int secondsMax = caller.Kind == PrincipalKind.RoleSession ? SecondsDefault : (int)role.SessionSecondsMax;
        if (seconds > secondsMax)
            throw IamError.Invalid($"DurationSeconds must be a number from {SecondsMin} to {secondsMax}.");
        if (!labels.IsEmpty)
            call.RequireLevel(Feature.SessionFacts, "A session with tags or a source identity");
        Session session = SessionMaker.New(call, role.Account, IdentityType.IdentityRole, role.Id, name, seconds) with
        {
            Tags = labels.Tags.Count > 0 ? labels.Tags : null, SourceIdentity = labels.SourceIdentity,
            Administers = await AdministersAsync(call, role, caller, new Facts(call, role, labels, seconds)),
        };
        session = await BoundAsync(call, session);
        return
        [
            await CredentialsAsync(call, web is null ? session : await WithClaimsAsync(call, session, web)),
            new XElement("AssumedRoleUser", new XElement("AssumedRoleId", $"{role.Id}:{name}"),
                new XElement("Arn", $"arn:aws:sts::{role.Account}:assumed-role/{role.Name}/{name}")),
            IamXml.Text("SourceIdentity", labels.SourceIdentity),
        ];
    }

    // Whoever manages an account's users decides who matches a trust in that account, or in another role.
    private static async Task<bool> AdministersAsync(IamCall call, IdentityRow role, PolicyPrincipal caller, Facts facts)
    {
        var request = new AccessRequest(caller, "sts:" + call.Action, Arns.Of(role), facts);
        bool isNamed = caller is { Kind: PrincipalKind.User or PrincipalKind.Federated, AdminBar: null }
            && (caller.Kind == PrincipalKind.Federated || AdminIdentities.Trusts(role, caller.Account, caller.UniqueId))
            && PolicyPrincipals.TargetOf(role).Policy!.Ask(request).Reach == Reach.Direct;
        return (isNamed || call.Caller.ManagesAdministrators) && await new AdminIdentities(call).AdministersAsync(role);
    }

    // Whether there is such a role is nobody's business who may not assume it.
    private static async Task<IdentityRow> FindTrustingAsync(
        IamCall call, string arn, PolicyPrincipal caller, SessionLabels labels, int seconds)
    {
        _ = Arns.TryParse(arn, out IdentityType kind, out string account, out string name);
        var query = new FindIdentities
        {
            Names = { new IdentityName { Kind = kind, Account = account, Folded = Arns.Fold(name) } },
        };
        IdentityRow role = (await call.Gate.Store.FindIdentitiesAsync(query, call.Cancel))[0];
        if (role.Id.Length == 0 || Arns.Of(role) != arn)
            throw IamError.NotAuthorized(caller, "sts:" + call.Action, arn);
        AccessTarget target = PolicyPrincipals.TargetOf(role);
        string?[] rights =
        [
            call.Action, labels.Tags.Count > 0 ? "TagSession" : null, labels.SourceIdentity is null ? null : "SetSourceIdentity",
        ];
        foreach (string right in rights.OfType<string>())
            call.Require(new AccessRequest(caller, "sts:" + right, arn, new Facts(call, role, labels, seconds)), target);
        return role;
    }

    private static async Task<Session> BoundAsync(IamCall call, Session session)
    {
        string? policy = call["Policy"];
        if (policy is not null)
            PolicyActions.Checked(policy, PolicyKind.Identity);
        if (policy?.Length > PolicyCharactersMax)
            throw IamError.Invalid($"Policy has {policy.Length} characters, and at most {PolicyCharactersMax} are allowed.");
        if (call[$"PolicyArns.member.{PoliciesMax + 1}.arn"] is not null)
            throw IamError.Invalid($"PolicyArns must have at most {PoliciesMax} members.");
        var ids = new List<string>();
        for (int at = 1; call[$"PolicyArns.member.{at}.arn"] is { } arn; at++)
            ids.Add((await Attachments.FindPolicyAsync(call, arn)).Id);
        return session with { Policy = policy, PolicyIds = ids };
    }

    private static async Task<XElement> CredentialsAsync(IamCall call, Session session)
    {
        session = await SessionMaker.SealAsync(call, session);
        return new(
            "Credentials", new XElement("AccessKeyId", session.Id), new XElement("SecretAccessKey", session.Secret),
            new XElement("SessionToken", session.Token), IamXml.Time("Expiration", session.ExpiresMs));
    }

    private static async Task<Session> WithClaimsAsync(IamCall call, Session session, WebIdentity web)
    {
        var rows = new PrincipalBuilder(await call.Gate.Store.FindIdentitiesAsync(SessionGrounds.QueryOf(session), call.Cancel));
        session = SessionClaims.Keep(session, web, rows.PoliciesOf(session));
        return session with { HasAllClaims = session.HasAllClaims && call.Gate.Store.FeatureLevel >= Feature.SessionClaims };
    }

    private static bool IsRole(string arn)
        => Arns.TryParse(arn, out IdentityType kind, out _, out _) && kind == IdentityType.IdentityRole;

    private static IamError NoRole() => IamError.Invalid(
        "RoleArn is not a role ARN. Write it as arn:aws:iam::ACCOUNT:role/NAME.");

    private sealed class Facts(IamCall call, IdentityRow? role, SessionLabels labels, int seconds) : IRequestKeys
    {
        public KeyValues Find(ConditionKey key) => key.Name switch
        {
            "sts:externalid" when call.Action == "AssumeRole" => call["ExternalId"],
            "sts:rolesessionname" when call.Action != "GetSessionToken" => call["RoleSessionName"],
            "sts:sourceidentity" => labels.SourceIdentity,
            "sts:durationseconds" => seconds.ToString(CultureInfo.InvariantCulture),
            "sts:transitivetagkeys" => new KeyValues([.. labels.Tags.Where(tag => tag.IsTransitive).Select(tag => tag.Key)]),
            "aws:tagkeys" => new KeyValues([.. labels.Tags.Select(tag => tag.Key)]),
            "aws:requesttag" => labels.ValueOf(key.Detail),
            _ => new IamFacts(call, role).Find(key),
        };
    }
}
