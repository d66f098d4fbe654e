using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Identity;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;

namespace Predastore.Http.Iam;

/// <summary>
/// Serves every call of the admin API, MinIO's admin API and IAM. A client can take minutes to send a body, so the caller is
/// authenticated and authorized after it has arrived. <see cref="CallerScope"/> then commits a change only for that same caller.
/// </summary>
/// <param name="gate">The services of the node.</param>
/// <param name="unsigned">Admits a large form, which must be read before its signature can be checked.</param>
/// <param name="signed">Admits the bodies and listings of known callers.</param>
/// <param name="isStarting">True while a node that has just started is not ready yet.</param>
/// <param name="knowsLevel">False until the node has read the feature level.</param>
/// <param name="ready">Waits until the node is ready, or refuses the call. Administrators must also reach an unready one.</param>
internal sealed class CallDispatcher(
    Gate gate, RequestAdmission unsigned, RequestAdmission signed, Func<bool> isStarting, Func<bool> knowsLevel,
    Func<CancellationToken, Task> ready)
{
    private const int AttemptsMax = 10;

    /// <summary>Serves a call whose headers are signed, and have the hash of its body.</summary>
    public async Task ServeAsync(HttpContext http, ApiCall call)
    {
        // This first check only keeps strangers from holding the memory of administrators.
        AuthResult early = await call.Authenticate();
        call.Authorize(early.Key);
        using RequestMemory? memory =
            await signed.EnterCallAsync(call.Lists, RequestAdmission.BodyBytesOf(http), http.RequestAborted);
        await RunAsync(http, call, await CallBodies.ReadSignedAsync(http.Request, early), memory);
    }

    /// <summary>Serves a call that is named in its body.</summary>
    public async Task ServeFormAsync(HttpContext http, Func<byte[], ApiCall> parse)
    {
        using RequestMemory? memory =
            await unsigned.EnterCallAsync(lists: false, RequestAdmission.BodyBytesOf(http), http.RequestAborted);
        byte[] body = await CallBodies.ReadAsync(http.Request, http.Request.Body);
        ApiCall call = parse(body);
        await RunAsync(http, call with { Run = RunWithPageAsync }, body, memory);

        async Task<ApiResponse?> RunWithPageAsync(AdmittedCall admitted)
        {
            using RequestMemory? page = await signed.EnterCallAsync(call.Lists, length: 0, http.RequestAborted);
            return await call.Run(admitted);
        }
    }

    /// <summary>A root key works without the metadata. Any other key is read each time, to see a revocation.</summary>
    /// <param name="http">The request.</param>
    /// <param name="target">Its path and query.</param>
    /// <param name="verify">Checks the signature, given the stored key that it names.</param>
    /// <param name="ignoresToken">True if a root key may come with the session token of another tool.</param>
    public async Task<AuthResult> AuthenticateAsync(
        HttpContext http, RawTarget target, Func<AccessKey?, AuthResult> verify, bool ignoresToken = false)
    {
        (IHeaderDictionary headers, CancellationToken cancel) = (http.Request.Headers, http.RequestAborted);
        bool isStored = Authenticator.KeyNamed(target, headers) is { } id && gate.Identities.File.FindKey(id) is null;

        // Such a node may not know yet that there are stored keys.
        if (isStored && (isStarting() || !knowsLevel()))
            await ready(cancel);
        AuthResult auth =
            verify(isStored || !ignoresToken ? await gate.Identities.ReadCallerAsync(target, headers, cancel) : null);
        RequestRecord.Of(http)?.Caller = auth.Key;
        return auth;
    }

    private async Task RunAsync(HttpContext http, ApiCall call, byte[] body, RequestMemory? memory)
    {
        for (int attempt = 1; attempt <= AttemptsMax; attempt++)
        {
            // The action would take the store for one at the lowest level, and ask for an upgrade or leave out newer rules.
            bool lacksLevel = !knowsLevel(), skipsWait = lacksLevel && call.RunsWithoutLevel;
            if (lacksLevel && !skipsWait)
                await ready(http.RequestAborted);
            AccessKey? key = (await call.Authenticate()).Key;
            call.Authorize(key);
            await using var watch = new CallerWatch(gate, key);
            using CallerScope? scope = watch.BeginScope();
            ApiResponse? response = null;
            try
            {
                response = await call.Run(new AdmittedCall(key, body, Open));
            }
            catch (Exception error) when (skipsWait && call.IsRefusal(error) && !http.Response.HasStarted)
            {
                await ready(http.RequestAborted);
                continue;
            }
            catch (Exception) when (scope is { IsOutdated: true } && !http.Response.HasStarted)
            {
                // Whatever the action has made of the refused command.
            }

            if (scope is not { IsOutdated: true } || http.Response.HasStarted)
            {
                if (response is not null)
                    await CallBodies.WriteAsync(http, response);
                return;
            }

            if (scope.HasCommitted)
            {
                throw IamError.Denied("Your key or permissions changed during the request, so it was stopped. A part of it may "
                    + "have been carried out: 's3d admin audit' shows which.");
            }

            Stream Open()
            {
                // A stream may last for hours, and holds no page.
                memory?.Dispose();
                watch.AbortOnLoss(http, call.Authorize);
                http.Response.ContentType = "application/octet-stream";
                return http.Response.Body;
            }
        }

        throw S3Error.SlowDown.Because("Your permissions keep changing, so nothing was done. Retry the request.");
    }
}
