using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Predastore.Http.Auth;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Policies;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Admin;

/// <summary>
/// The HTTP door to cluster management: <c>POST /_/admin/AREA/VERB</c>, or GET for an action that changes nothing and takes nothing. Both
/// are signed in the Authorization header, the body included. <see cref="AdminRoutes"/> has their permissions.
/// </summary>
internal sealed class AdminDoor(AdminActions actions, Gate gate, CallDispatcher dispatcher)
{
    /// <summary>Everything below it is this door's.</summary>
    public const string Prefix = "/_/admin/";

    /// <summary>Answers a request.</summary>
    /// <exception cref="S3Exception">
    /// AccessDenied for whoever may not ask, whatever the reason and whether or not there is such an action.
    /// </exception>
    public async Task HandleAsync(HttpContext http, string raw)
    {
        RequestRecord.Of(http)?.Call = AuditedCall.OfAdmin(raw.Split('?')[0][Prefix.Length..], changes: false, body: default);
        RawTarget target = RawTarget.Parse(raw);
        string route = target.Path[Prefix.Length..];
        AdminAction? action = actions.Find(route);
        try
        {
            bool lists = action?.Contract.Effect == AdminEffect.Reads;
            await dispatcher.ServeAsync(http, new ApiCall(lists, () => AuthenticateActionAsync(http, raw), Admit, RunAsync)
            {
                RunsWithoutLevel = action?.Contract.Changes == false,
                IsRefusal = error => error is AdminException { Fault: AdminFault.Refused },
            });
        }
        catch (Exception error) when (error is AdminException or IamError)
        {
            AdminFault fault = (error as AdminException)?.Fault ?? (AdminFault)((IamError)error).Status;
            var document = new AdminError(fault.ToString().ToLowerInvariant(), error.Message);
            await CallBodies.WriteAsync(
                http, new((int)fault, JsonSerializer.SerializeToUtf8Bytes(document, AdminErrorJson.Default.AdminError)));
        }

        void Admit(AccessKey? key)
        {
            Authorize(http, key, route);
            AdminContract contract = action?.Contract ?? throw new AdminException(
                AdminFault.NotFound, $"There is no such action; there are: {string.Join(", ", actions.Names)}.");
            if (!HttpMethods.IsPost(http.Request.Method) && (!HttpMethods.IsGet(http.Request.Method) || contract.Changes))
            {
                throw new AdminException(
                    AdminFault.Invalid, $"{route} must be sent with POST{(contract.Changes ? "" : " or GET")}.");
            }

            if (!target.Parameters.IsEmpty)
                throw new AdminException(AdminFault.Invalid, $"{route} takes no query string. Send its fields in a JSON body.");
        }

        async Task<ApiResponse?> RunAsync(AdmittedCall call)
        {
            RequestRecord.Of(http)?.Call = AuditedCall.OfAdmin(route, action!.Contract.Effect != AdminEffect.Reads, call.Body);
            byte[]? json = await action!.RunAsync(call.Body, Authorize(http, call.Key, route), call.Open, http.RequestAborted);
            return json is null ? null : new ApiResponse(StatusCodes.Status200OK, json);
        }
    }

    /// <summary>Checks the permission for <c>/_/status</c>, which accepts any kind of signature.</summary>
    /// <exception cref="S3Exception">The request is refused.</exception>
    public async Task AuthorizeStatusAsync(HttpContext http, string raw)
        => Authorize(http, (await AuthenticateAsync(http, raw)).Key, AdminRoutes.Status);

    /// <summary>The caller of a request whose signature is valid.</summary>
    public static AdminCaller CallerOf(HttpContext http, Gate gate, AccessKey key)
        => new(key.Id, GeneralFacts.AddressOf(http) ?? "", http.Response.Headers["x-amz-request-id"].ToString())
        {
            Key = key,
            Facts = new CallFacts(http, gate),
        };

    private Task<AuthResult> AuthenticateAsync(HttpContext http, string raw)
    {
        RawTarget target = RawTarget.Parse(raw);
        return dispatcher.AuthenticateAsync(http, target, Verify, ignoresToken: true);

        AuthResult Verify(AccessKey? stored)
            => gate.Authenticator.Authenticate(http.Request.Method, target, http.Request.Headers, caller: stored);
    }

    private async Task<AuthResult> AuthenticateActionAsync(HttpContext http, string raw)
    {
        try
        {
            // Accept neither presigned URLs, which are made to be passed on, nor unsigned bodies, which could have been replaced.
            if (await AuthenticateAsync(http, raw) is { Mode: AuthMode.Header, Payload: PayloadMode.Signed } auth)
                return auth;
        }
        catch (S3Exception error) when (error.Error.Code != S3Error.RequestTimeTooSkewed.Code && error.Error.Status < 500)
        {
            // One answer for an unknown key and a wrong signature: nothing is learned by trying.
        }

        throw new S3Exception(S3Error.AccessDenied);
    }

    private AdminCaller Authorize(HttpContext http, AccessKey? key, string route)
    {
        if (key is null || (key.Principal.Kind == PrincipalKind.Root && !AdminRights.IsRootKey(key)))
            throw new S3Exception(S3Error.AccessDenied);
        AdminCaller caller = CallerOf(http, gate, key);
        bool isUnknown = !AdminRoutes.All.Contains(route) && actions.Find(route) is null;
        if (isUnknown || AdminRoutes.OfIdentityCalls.Contains(route)
            ? AdminRights.AllowsAny(key, caller.Facts)
            : AdminRights.AllowsRoute(key, route, caller.Facts))
            return caller;
        return AdminRoutes.OfTeams.Contains(route) && AdminRights.MayRestoreSome(key)
            ? caller with { IsTeam = true }
            : throw S3Error.AccessDenied.Because(AdminRights.DenialOf(key, route, caller.Facts));
    }
}
