using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Policies;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Admin;

/// <summary>
/// The HTTP door to cluster management: <c>POST /_/admin/AREA/VERB</c>, or GET for an action that changes nothing and takes nothing. Both
/// are signed in the Authorization header, the body included. <see cref="AdminRoutes"/> has their permissions.
/// </summary>
internal sealed class AdminDoor(
    AdminActions actions, Gate gate, RequestAdmission admission, Func<CancellationToken, Task> started)
{
    /// <summary>Everything below it is this door's.</summary>
    public const string Prefix = "/_/admin/";

    /// <summary>Largest request body, in bytes.</summary>
    public const int BodyBytesMax = 256 << 10;

    /// <summary>Answers a request.</summary>
    /// <exception cref="S3Exception">
    /// AccessDenied for whoever may not ask, whatever the reason and whether or not there is such an action.
    /// </exception>
    public async Task HandleAsync(HttpContext http, string raw)
    {
        RequestRecord.Of(http)?.Call = AuditedCall.OfAdmin(raw.Split('?')[0][Prefix.Length..], changes: false, body: default);
        AuthResult caller = await AuthenticateActionAsync(http, raw);
        string route = RawTarget.Parse(raw).Path[Prefix.Length..];
        AdminCaller admin = Authorize(http, caller.Key, route);
        using RequestMemory? memory = await admission.EnterCallAsync(
            actions.Find(route)?.Contract.Effect == AdminEffect.Reads, RequestAdmission.BodyBytesOf(http), http.RequestAborted);
        try
        {
            AdminAction action = actions.Find(route)
                ?? throw new AdminException(AdminFault.NotFound, $"There is no such action; there are: {string.Join(", ", actions.Names)}.");
            byte[] body = await ReadAsync(http.Request, caller, action.Contract);
            RequestRecord.Of(http)?.Call = AuditedCall.OfAdmin(action.Contract.Name, action.Contract.Effect != AdminEffect.Reads, body);
            if (await action.RunAsync(body, admin, Open, http.RequestAborted) is { } answer)
                await WriteAsync(http.Response, StatusCodes.Status200OK, answer);
        }
        catch (AdminException error)
        {
            var document = new AdminError(error.Fault.ToString().ToLowerInvariant(), error.Message);
            await WriteAsync(
                http.Response, (int)error.Fault, JsonSerializer.SerializeToUtf8Bytes(document, AdminErrorJson.Default.AdminError));
        }

        Stream Open()
        {
            // A stream may last for hours, and holds no page.
            memory?.Dispose();
            http.Response.ContentType = "application/octet-stream";
            return http.Response.Body;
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

    // A root key must work while the metadata is unavailable. Any other key is read for each request, to see a revocation.
    private async Task<AuthResult> AuthenticateAsync(HttpContext http, string raw)
    {
        RawTarget target = RawTarget.Parse(raw);
        AccessKey? stored = null;
        if (Authenticator.KeyNamed(target, http.Request.Headers) is { } id && gate.Identities.File.FindKey(id) is null)
        {
            await started(http.RequestAborted);
            stored = await gate.Identities.ReadCallerAsync(target, http.Request.Headers, http.RequestAborted);
        }

        AuthResult auth = gate.Authenticator.Authenticate(http.Request.Method, target, http.Request.Headers, caller: stored);
        RequestRecord.Of(http)?.Caller = auth.Key;
        return auth;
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

    private static async Task<byte[]> ReadAsync(HttpRequest request, AuthResult caller, AdminContract action)
    {
        bool reads = HttpMethods.IsGet(request.Method);
        if (!HttpMethods.IsPost(request.Method) && (!reads || action.Changes))
            throw new AdminException(AdminFault.Invalid, $"{action.Name} must be sent with POST{(action.Changes ? "" : " or GET")}.");
        return await ReadBodyAsync(request, caller);
    }

    /// <summary>Reads a small body, and verifies it against its signature.</summary>
    /// <exception cref="AdminException">It is too large.</exception>
    public static async Task<byte[]> ReadBodyAsync(HttpRequest request, AuthResult caller)
    {
        if (HttpMethods.IsGet(request.Method) || request.ContentLength == 0 || (HttpMethods.IsDelete(request.Method) && request.ContentLength is null))
        {
            BodyHeaders.RequireEmpty(caller);
            return [];
        }

        // mc sends a PUT without a body in chunked encoding.
        if (request.ContentLength is null && Convert.ToHexStringLower(caller.PayloadSha256 ?? []) == SigV4.EmptySha256
            && await request.Body.ReadAsync(new byte[1], request.HttpContext.RequestAborted) == 0)
            return [];
        if (request.ContentLength is null or > BodyBytesMax)
            throw new AdminException(AdminFault.Invalid, $"The body must have a Content-Length of at most {BodyBytesMax} bytes.");
        BodyExpectations expected = BodyHeaders.Read(
            request, caller, ChecksumAlgorithm.ChecksumNone, BodyBytesMax);
        await using VerifiedBody body = BodyHeaders.Open(request, caller, expected);
        using var document = new MemoryStream();
        await body.CopyToAsync(document, request.HttpContext.RequestAborted);
        return document.ToArray();
    }

    private static async Task WriteAsync(HttpResponse response, int status, byte[] json)
    {
        response.StatusCode = status;
        response.ContentType = "application/json";
        response.ContentLength = json.Length;
        await response.Body.WriteAsync(json, response.HttpContext.RequestAborted);
    }
}
