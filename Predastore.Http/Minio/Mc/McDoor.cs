using System.Collections.Frozen;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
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
    Gate gate, AdminActions adminActions, RequestAdmission admission, Func<CancellationToken, Task<ClusterStatus>> status)
{
    private static readonly Dictionary<string, string> NoParameters = [];

    private readonly IamApi _api = new(gate);

    public FrozenDictionary<string, McAction> Actions => field ??= McUsers.All.Concat(McPolicies.All).Concat(McKeys.All)
        .Concat(McGroups.All).Concat(McPolicyEntities.All).Concat(McQuotas.All).Concat(McRefusals.All)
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
        List<(string Name, string Value)> named = [];
        Audit(target.Parameters.Select(one => (one.Name, one.Value)));
        try
        {
            if (MinioPaths.IsMetrics(target.Path))
                throw McRefusals.Refuse(http, "prometheus");
            await ready(cancel);
            string route = $"{http.Request.Method} {name}";
            (AuthResult auth, bool isSelfService) = await AuthoriseAsync(http, target, route);
            McAction action = Actions.GetValueOrDefault(route) ?? throw McRefusals.Refuse(http, name);
            using RequestMemory? memory = await admission.EnterCallAsync(
                HttpMethods.IsGet(http.Request.Method), RequestAdmission.BodyBytesOf(http), cancel);
            byte[] body = await AdminDoor.ReadBodyAsync(http.Request, auth);
            AccessKey key = auth.Key!;
            if (action.IsBodySealed)
                body = await McCipher.OpenAsync(key.Secret, body, cancel);
            McCall asked = action.IsBodyRaw ? McCall.Of(target, []) with { Raw = body } : McCall.Of(target, body);
            asked = asked with { IsSelfService = isSelfService };
            Audit(asked.Names());
            IamCaller caller = IdentityAdmin.CallerOf(AdminDoor.CallerOf(http, gate, key), key.Account.Id) with
            {
                Key = key,
                ExpectsChange = !HttpMethods.IsGet(http.Request.Method) && AuditedCall.IsIamChange(action.Action),
            };
            object?[] result = await _api.RunAsync(
                caller, action.Action, NoParameters, async call => [await action.Run(call, asked)], cancel);
            if (action.Action == "CreateAccessKey" && result is [JsonNode made])
                Audit([("accessKey", $"{made["credentials"]?["accessKey"]}")]);
            if (action.AppliesConfig)
                http.Response.Headers["x-minio-config-applied"] = "true";
            byte[] response = result is [JsonNode answer]
                ? Encoding.UTF8.GetBytes(action.IsAnswerText ? answer.GetValue<string>() : answer.ToJsonString())
                : [];
            if (action.IsAnswerSealed)
                response = await McCipher.SealForAsync(http.Request.Headers.UserAgent.ToString(), key.Secret, response, cancel);
            await WriteAsync(http, action.Status, response);
        }
        catch (Exception error) when (Translate(error) is { } refusal)
        {
            // mc ends the message with a full stop of its own.
            string message = refusal.Message == McKeyOwners.Denied ? refusal.Message : refusal.Message.TrimEnd('.');
            var document = new JsonObject { ["Code"] = refusal.Code, ["Message"] = message, ["RequestId"] = id };
            await WriteAsync(http, refusal.Status, Encoding.UTF8.GetBytes(document.ToJsonString()));
        }

        void Audit(IEnumerable<(string Name, string Value)> more)
        {
            named.AddRange(more);
            RequestRecord.Of(http)?.Call = AuditedCall.OfMc(name, changes: !HttpMethods.IsGet(http.Request.Method), named);
        }
    }

    private async Task<(AuthResult Auth, bool IsSelfService)> AuthoriseAsync(HttpContext http, RawTarget target, string route)
    {
        AccessKey? stored = await gate.Identities.ReadCallerAsync(target, http.Request.Headers, http.RequestAborted);
        AuthResult auth = gate.Authenticator.Authenticate(
            http.Request.Method, target, http.Request.Headers, anyRegion: true, caller: stored);
        RequestRecord.Of(http)?.Caller = auth.Key;
        if (auth is not { Key: { } key, Mode: AuthMode.Header, Payload: PayloadMode.Signed })
            throw IamError.Denied("Access Denied. Sign the request and its body in the Authorization header.");

        // Any administrator gets the advice for an unsupported call.
        var facts = new CallFacts(http, gate);
        string row = AdminRoutes.OfMc(route);
        bool isAllowed = Actions.ContainsKey(route)
            ? AdminRights.AllowsRoute(key, row, facts)
                || AdminRoutes.AlternativesTo(row).Any(action => AdminRights.Allows(key, action, facts))
            : AdminRights.AllowsAny(key, facts);
        return isAllowed || (AdminRoutes.OfOwnKeys.Contains(row) && OwnKeys.Allows(key, AdminRoutes.All[row].Single(), facts))
            ? (auth, !isAllowed)
            : throw IamError.Denied($"Access Denied. {AdminRights.DenialOf(key, row, facts)}");
    }

    private static IamError? Translate(Exception error) => error switch
    {
        S3Exception known => new IamError(known.Error.Code, known.Error.Status, known.Error.Message),
        AdminException { Fault: AdminFault.Unavailable or AdminFault.Unknown } known
            => new IamError("ServiceUnavailable", (int)known.Fault, known.Message),
        AdminException { Fault: AdminFault.Denied } => IamError.Denied(error.Message),
        AdminException or MinioArchiveException => IamError.Invalid(error.Message),
        _ => IdentityDoor.Translate(error),
    };

    private static async Task WriteAsync(HttpContext http, int status, byte[] body)
    {
        http.Response.StatusCode = status;
        if (body.Length == 0)
            return;
        (http.Response.ContentType, http.Response.ContentLength) = ("application/json", body.Length);
        await http.Response.Body.WriteAsync(body, http.RequestAborted);
    }
}
