using System.Collections.Frozen;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Predastore.Actors.Objects;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Users;
using Predastore.Http.Auth;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Policies;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Minio.Mc;

/// <summary>
/// The calls of <c>mc admin</c> that set a store up, below <c>/minio/admin/v3/</c>.
/// <see cref="AdminRoutes"/> has their permissions.
/// </summary>
internal sealed class McDoor(
    Gate gate, AdminActions adminActions, CallDispatcher dispatcher, Func<CancellationToken, Task<ClusterStatus>> status)
{
    private static readonly Dictionary<string, string> NoParameters = [];
    private static readonly TimeSpan StallMax = TimeSpan.FromSeconds(30);

    private readonly IamApi _api = new(gate);

    // Any user may make these calls, and they share one queue for encryption with those of administrators.
    private readonly Permits _ownKeyCalls = new(2, queuedMax: 256);

    public FrozenDictionary<string, McAction> Actions => field ??= McUsers.All.Concat(McPolicies.All).Concat(McKeys.All)
        .Concat(McGroups.All).Concat(McPolicyEntities.All).Concat(new McQuotas(adminActions).All).Concat(McRefusals.All)
        .Concat(McEncryptionKeys.All).Concat(new McEventTargets(adminActions).All)
        .Concat(new McRemoteTargets(adminActions).All).Concat(new McImports(adminActions).All)
        .Concat(new McInfo(status).All).ToFrozenDictionary(one => one.Route, one => one.Action);

    /// <summary>Answers a call.</summary>
    /// <param name="http">The request.</param>
    /// <param name="target">Its path and query.</param>
    /// <param name="ready">Waits until the node serves.</param>
    public async Task HandleAsync(HttpContext http, RawTarget target, Func<CancellationToken, Task> ready)
    {
        string name = target.Path.Split('/', 5) switch
        {
            [_, _, "admin", _, string admin] => admin,
            [_, _, "kms", _, string kms] => $"kms/{kms}",
            _ => "",
        };
        string id = http.Response.Headers["x-amz-request-id"].ToString();
        CancellationToken cancel = http.RequestAborted;
        string route = $"{http.Request.Method} {name}", row = AdminRoutes.OfMc(route);
        var facts = new CallFacts(http, gate);
        Audit([]);
        try
        {
            if (MinioPaths.IsMetrics(target.Path))
                throw McRefusals.Refuse(http, "prometheus");
            await ready(cancel);
            bool lists = HttpMethods.IsGet(http.Request.Method);
            await dispatcher.ServeAsync(
                http, new ApiCall(lists, () => dispatcher.AuthenticateAsync(http, target, Verify), Admit, RunAsync));
        }
        catch (Exception error) when (Translate(error, Actions.GetValueOrDefault(route)) is { } refusal)
        {
            // mc ends the message with a full stop of its own.
            string message = refusal.Message == McKeyOwners.Denied ? refusal.Message : refusal.Message.TrimEnd('.');
            var document = new JsonObject { ["Code"] = refusal.Code, ["Message"] = message, ["RequestId"] = id };
            await McRefusals.WriteAsync(http, name, refusal.Status, Encoding.UTF8.GetBytes(document.ToJsonString()));
        }

        AuthResult Verify(AccessKey? stored)
        {
            AuthResult auth = gate.Authenticator.Authenticate(
                http.Request.Method, target, http.Request.Headers, anyRegion: true, caller: stored);
            RequestRecord.Of(http)?.Caller = auth.Key;
            return auth is { Key: not null, Mode: AuthMode.Header, Payload: PayloadMode.Signed }
                ? auth
                : throw IamError.Denied("Access Denied. Sign the request and its body in the Authorization header.");
        }

        void Admit(AccessKey? key)
        {
            // Any administrator gets the advice for an unsupported call.
            if (!Actions.ContainsKey(route) && AdminRights.AllowsAny(key, facts))
                throw McRefusals.Refuse(http, name);
            if (AccessOf(key!, row, facts) == RouteAccess.None)
                throw IamError.Denied(DenialOf(key!));
        }

        string DenialOf(AccessKey key) => $"Access Denied. {AdminRights.DenialOf(key, row, facts)}";

        async Task<ApiResponse?> RunAsync(AdmittedCall admitted)
        {
            (McAction action, AccessKey key) = (Actions[route], admitted.Key!);
            RouteAccess access = AccessOf(key, row, facts);
            using Permits.Lease? turn = access != RouteAccess.OwnKeys ? null
                : await _ownKeyCalls.QueueAsync(1, StallMax, TimeProvider.System, cancel)
                    ?? throw S3Error.SlowDown.Because("Too many users are managing their access keys. Retry the request.");
            byte[] body = action.IsBodySealed ? await McCipher.OpenAsync(key.Secret, admitted.Body, cancel) : admitted.Body;
            McCall asked = action.IsBodyRaw ? McCall.Of(target, []) with { Raw = body } : McCall.Of(target, body);
            asked = asked with { IsSelfService = access == RouteAccess.OwnKeys };
            Audit(asked.Names());
            IamCaller caller = IdentityAdmin.CallerOf(AdminDoor.CallerOf(http, gate, key), key.Account.Id) with
            {
                ExpectsChange = !HttpMethods.IsGet(http.Request.Method) && AuditedCall.IsIamChange(action.Action),
                RouteDenial = access == RouteAccess.ByEffects ? () => DenialOf(key) : null,
            };
            object?[] result = await _api.RunAsync(
                caller, action.Action, NoParameters, async call => [await action.Run(call, asked)], cancel);
            if (action.Action == "CreateAccessKey" && result is [JsonNode made])
                Audit([.. asked.Names(), ("accessKey", $"{made["credentials"]?["accessKey"]}")]);
            if (action.AppliesConfig)
                http.Response.Headers["x-minio-config-applied"] = "true";
            byte[] response = result is [JsonNode answer]
                ? Encoding.UTF8.GetBytes(action.IsAnswerText ? answer.GetValue<string>() : answer.ToJsonString())
                : [];
            if (action.IsAnswerSealed)
                response = await McCipher.SealForAsync(http.Request.Headers.UserAgent.ToString(), key.Secret, response, cancel);
            return new ApiResponse(action.Status, response);
        }

        void Audit(IEnumerable<(string Name, string Value)> more) => RequestRecord.Of(http)?.Call = AuditedCall.OfMc(
            name, !HttpMethods.IsGet(http.Request.Method), [.. target.Parameters.Select(one => (one.Name, one.Value)), .. more]);
    }

    private static RouteAccess AccessOf(AccessKey key, string route, IRequestKeys facts)
    {
        RouteAccess access = AdminRights.AccessTo(key, route, facts);
        return access != RouteAccess.Full && AdminRoutes.OfOwnKeys.Contains(route)
            && OwnKeys.Allows(key, AdminRoutes.All[route].Single(), facts)
            ? RouteAccess.OwnKeys
            : access;
    }

    private static IamError? Translate(Exception error, McAction? action) => error switch
    {
        AdminException { InnerException: { } cause } when action is { HasS3Errors: true } => Translate(cause, null),
        S3Exception known => new IamError(known.Error.Code, known.Error.Status, known.Error.Message),
        AdminException { Fault: AdminFault.Unavailable or AdminFault.Unknown } known
            => new IamError("ServiceUnavailable", (int)known.Fault, known.Message),
        AdminException { Fault: AdminFault.Denied } => IamError.Denied(error.Message),
        AdminException or MinioArchiveException => IamError.Invalid(error.Message),
        _ => IdentityDoor.Translate(error),
    };
}
