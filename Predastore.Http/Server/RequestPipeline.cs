using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Tracing;
using Predastore.Http.Admin;
using Predastore.Http.Auth;
using Predastore.Http.Console;
using Predastore.Http.Iam;
using Predastore.Http.Minio;
using Predastore.Http.Minio.Mc;
using Predastore.Http.Operations;
using Predastore.Http.Protocol;
using Predastore.Http.Replication;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Routing;
using Predastore.Http.Sites;

namespace Predastore.Http.Server;

/// <summary>
/// Gives every request an id and passes it on. An S3 request gets a caller, a route and an operation, and its errors become
/// documents here. IAM, admin actions, the console and websites write their own errors.
/// </summary>
internal sealed class RequestPipeline
{
    private const string InternalPrefix = "/_/", ReadyPath = "/_/health/ready";
    private const string IdHeader = "x-amz-request-id";
    private const int RetryMsMin = 500;
    private const int RetryMsMax = 1500;

    // Remove the headers of the object from an error, because a client might for example try to unpack the document as gzip.
    private static readonly string[] ObjectOnly =
        ["ETag", "Accept-Ranges", "Cache-Control", "Content-Disposition", "Content-Encoding", "Content-Language", "Expires"];

    private readonly Gate _gate;
    private readonly S3EndpointOptions _options;
    private readonly RequestWatch _watch;
    private readonly RequestAdmission _signed, _unsigned;
    private readonly KeyUse _keys;
    private readonly ILogger _log;
    private readonly AdminDoor _admin;
    private readonly StopCheck _stopCheck;
    private readonly IdentityDoor _identity;
    private readonly WebsiteDoor _websites;
    private readonly MinioPaths _minio;
    private readonly McDoor _mc;
    private readonly ReplicationEndpoint _links;
    private readonly SiteService? _site;

    public RequestPipeline(Gate gate, S3EndpointOptions options, RequestWatch watch, KeyUse keys, ReplicationEndpoint links, SiteService? site)
    {
        (_gate, _options, _watch, _keys, _links, _site) = (gate, options, watch, keys, links, site);
        _log = options.Loggers.CreateLogger<RequestPipeline>();

        // Admission comes before authorization, so anonymous callers must not hold what the others need.
        (_signed, _unsigned) = (new(options.Limits.Machine, divisor: 1), new(options.Limits.Machine, divisor: 2));
        AdminActions actions = options.Admin(gate);

        // Administrators must get in while S3 clients hold all their shares.
        var calls = new RequestAdmission(options.Limits.Machine, divisor: 1);
        var dispatcher = new CallDispatcher(
            gate, _unsigned, calls, () => options.Health.IsStarting, () => options.Health.KnowsFeatureLevel, RequireReadyAsync);
        _admin = new AdminDoor(actions, gate, dispatcher);
        _minio = new MinioPaths(gate, () => options.Health.IsReady);
        _mc = new McDoor(gate, actions, dispatcher, options.Health.StatusAsync);
        _stopCheck = new StopCheck(options.Health, gate.Time, options.MayStop);
        _identity = new IdentityDoor(gate, dispatcher, options.Loggers.CreateLogger<IdentityDoor>());
        _websites = new WebsiteDoor((http, name, instead) => Open(http, RawTarget.Parse("/"), name, AuthResult.Anonymous, instead));
    }

    public async Task HandleAsync(HttpContext http)
    {
        string id = Convert.ToHexString(RandomNumberGenerator.GetBytes(8));
        http.Response.Headers[IdHeader] = id;
        http.Response.Headers["x-amz-id-2"] = id;
        http.Response.Headers.Server = "Predastore";
        Http10Reader.RemoveAddedLength(http);
        string raw = http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        using TimedBody? body = TimedBody.Attach(http, _options.Limits.BodyIdle);
        using ClientPresence? client = ClientSocket.Watch(http);
        RequestRecord record = _watch.Begin(http, body);
        try
        {
            HeaderSection.Check(http.Request.Headers, _options.Limits.HeaderBytesMax);
            HeaderSection.CheckFraming(http.Request);
            RawTarget target = RawTarget.Parse(raw);
            if (_options.WebsiteDomains.Count > 0 && ResourceName.BucketOfHost(http.Request.Host.Value ?? "", _options.WebsiteDomains) is { } site)
            {
                record.Operation = RequestRecord.Website;
                record.Name = new ResourceName(site, "", VirtualHost: true);
                await RequireReadyAsync(http.RequestAborted);
                using IDisposable? admitted = await _unsigned.EnterAsync(S3Operation.GetObject, site, 0, http.RequestAborted);
                await _websites.HandleAsync(http, new ResourceName(site, ResourceName.DecodeKey(target.Path.AsSpan(1)), VirtualHost: true));
                return;
            }

            ResourceName name = ControlCalls.BucketOf(target, http.Request.Headers)
                ?? ResourceName.From(target, http.Request.Host.Value ?? "", _options.Domains);
            record.Name = name;

            // In virtual-host style the whole path is a key.
            if (raw.StartsWith(InternalPrefix, StringComparison.Ordinal) && !name.VirtualHost)
                await InternalAsync(http, raw);
            else if (MinioPaths.Fit(name) && await _minio.IsMeantAsync(http.Request, target, name))
                await MinioAsync(http, target);
            else if (raw == "/" && !name.VirtualHost && MinioPaths.IsOptionsProbe(http.Request))
                await InternalAsync(http, ReadyPath);
            else if (IdentityDoor.IsFor(http.Request, target, name))
            {
                record.Operation = RequestRecord.Iam;
                if (_site is not null)
                    await _site.AwaitStartupCheckAsync(http.RequestAborted);

                await _identity.HandleAsync(http, target, id);
            }
            else
                await ServeAsync(http, target, name);
        }
        catch (Exception error)
        {
            await FailAsync(http, raw, id, error);
        }
        finally
        {
            await _watch.EndAsync(record, id);
        }
    }

    private async Task ServeAsync(HttpContext http, RawTarget target, ResourceName name)
    {
        try
        {
            await RunAsync(http, target, name);
        }
        catch (S3Exception) when (CorsHeaders.AreDue(http))
        {
            // The request was refused before the row of its bucket was read.
            if (_options.Health.IsReady)
                await CorsHeaders.FindAsync(http, _gate, name.Bucket);
            throw;
        }
    }

    private async Task RunAsync(HttpContext http, RawTarget target, ResourceName name)
    {
        IHeaderDictionary headers = http.Request.Headers;

        // A client that signed for another region finds the right one here, because an answer to HEAD has no document.
        if (HttpMethods.IsHead(http.Request.Method) && name.Bucket.Length > 0)
            http.Response.Headers["x-amz-bucket-region"] = _gate.Region;

        // These requests read no row of a bucket that could have rules of its own.
        if (headers.Origin.Count > 0 && !HttpMethods.IsOptions(http.Request.Method)
            && (name.Bucket.Length == 0 || (name.Key.Length == 0 && target.Parameters.IsEmpty && HttpMethods.IsPut(http.Request.Method))))
            CorsHeaders.WriteDefault(http, _gate);
        // Browsers do not sign a preflight request. If its URL is presigned, the signature is for another method.
        AuthResult auth = HttpMethods.IsOptions(http.Request.Method)
            ? AuthResult.Anonymous
            : await _gate.Callers.AuthenticateAsync(http, target, name);
        RequestRecord? record = RequestRecord.Of(http);
        record?.Caller = auth.Key;
        record?.Trace?.Add("authenticate", record.Trace.Begun, Stopwatch.GetTimestamp());
        if (auth.Key is { } signer)
            _keys.Note(signer);
        PresignedHeaders.Apply(auth, target, headers);
        S3Request request = Open(http, target, name, auth);
        record?.Operation = request.Route.Name;
        await RequireReadyAsync(http.RequestAborted);
        if (_site is not null && !HttpMethods.IsGet(http.Request.Method) && !HttpMethods.IsHead(http.Request.Method))
            await _site.AwaitStartupCheckAsync(http.RequestAborted);

        using RequestMemory? admitted = request.Memory = await (auth.Key is null ? _unsigned : _signed).EnterAsync(
            request.Route.Operation, name.Bucket, RequestAdmission.BodyBytesOf(http), http.RequestAborted);
        await OperationTable.RunAsync(request);
    }

    private S3Request Open(HttpContext http, RawTarget target, ResourceName name, AuthResult auth, Func<VersionRow, bool>? instead = null)
    {
        var request = new S3Request
        {
            Gate = _gate,
            Http = http,
            Target = target,
            Name = name,
            Route = Routes.Find(http.Request.Method, name, target, http.Request.Headers),
            Instead = instead,
            Auth = auth,
            RequestId = http.Response.Headers[IdHeader].ToString(),
        };

        // A website may open several, and the first one has what the browser asked for.
        RequestRecord.Of(http)?.Request ??= request;
        return request;
    }

    // A node is not ready between two leaders, just after its start, or during a rebuild. Wait, so that clients need not retry.
    private async Task RequireReadyAsync(CancellationToken aborted)
    {
        long started = Stopwatch.GetTimestamp();
        while (!_options.Health.IsReady)
        {
            const string NotReady = "This node is starting, or has no connection to a leader. Retry in a second.";
            (TimeSpan limit, string reason) = _options.Health switch
            {
                { IsRebuilding: true } => (_options.Limits.RebuildWait, "This node is rebuilding its metadata. Retry later."),
                { IsStarting: true } => (_options.Limits.StartWait, NotReady),
                _ => (_options.Limits.ReadyWait, NotReady),
            };
            if (Stopwatch.GetElapsedTime(started) >= limit)
                throw S3Error.SlowDown.Because(reason);
            using Phase? phase = RequestTrace.Begin("wait ready");
            await Task.Delay(S3Limits.ReadyInterval, aborted);
        }
    }

    private async Task InternalAsync(HttpContext http, string raw)
    {
        RequestRecord.Of(http)?.IsInternal = true;
        string path = raw.Split('?')[0];
        if (path.StartsWith(AdminDoor.Prefix, StringComparison.Ordinal))
        {
            await _admin.HandleAsync(http, raw);
            return;
        }

        if (path.StartsWith(ConsoleQuestions.Prefix, StringComparison.Ordinal) && ConsoleDoor.IsFor(http))
        {
            await new ConsoleQuestions(_gate).HandleAsync(http, RawTarget.Parse(raw));
            return;
        }

        switch (path)
        {
            case "/_/health/live":
                http.Response.StatusCode = StatusCodes.Status200OK;
                return;
            case ReadyPath:
                http.Response.StatusCode = _options.Health.TellReady() ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
                return;
            case "/_/health/primary":
                string? sites = http.Request.Query.TryGetValue("site", out var ids) ? ids.ToString() : null;
                bool isPrimary = _options.Health.TellReady()
                    && (_site is null ? sites is null : await _site.WantsClientsAsync(sites, http.RequestAborted));
                http.Response.StatusCode = isPrimary ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
                return;
            case "/_/health/stoppable":
                http.Response.StatusCode = await _stopCheck.IsStoppableAsync() ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
                return;
            case ReplicationEndpoint.Path:
                await _links.HandleAsync(http, RawTarget.Parse(raw), RequireReadyAsync);
                return;
            case "/_/status":
                await _admin.AuthorizeStatusAsync(http, raw);
                ClusterStatus status = await _options.Health.StatusAsync(http.RequestAborted);
                http.Response.ContentType = "application/json";
                await JsonSerializer.SerializeAsync(
                    http.Response.Body, status, ClusterStatusJson.Default.ClusterStatus, http.RequestAborted);
                return;
            default:
                throw new S3Exception(S3Error.AccessDenied);
        }
    }

    // The health checks and the admin calls of MinIO's clients.
    private async Task MinioAsync(HttpContext http, RawTarget target)
    {
        RequestRecord.Of(http)?.IsInternal = true;
        if (!target.Path.StartsWith(MinioPaths.Health, StringComparison.Ordinal))
        {
            await _mc.HandleAsync(http, target, RequireReadyAsync);
            return;
        }

        http.Response.StatusCode = target.Path.TrimEnd('/') == MinioPaths.Live ? StatusCodes.Status200OK
            : !_options.Health.TellReady() ? StatusCodes.Status503ServiceUnavailable
            : target["maintenance"] == "true" && !await _stopCheck.IsStoppableAsync() ? StatusCodes.Status412PreconditionFailed
            : StatusCodes.Status200OK;
    }

    private async Task FailAsync(HttpContext http, string raw, string id, Exception error)
    {
        RequestRecord? record = RequestRecord.Of(http);
        if (http.RequestAborted.IsCancellationRequested
            || error is ConnectionAbortedException or ConnectionResetException or { InnerException: ConnectionAbortedException })
        {
            record?.Status = RequestRecord.ClientGone;
            Log.Gone(_log, id);
            http.Abort();
            return;
        }

        // The web server reports the broken connection to a write before it cancels the request.
        if (http.Response.HasStarted && error is OperationCanceledException)
        {
            record?.Status = RequestRecord.ClientGone;
            Log.Ended(_log, id, error.Message);
            http.Abort();
            return;
        }

        S3Exception answer = Translate(id, error);
        record?.Error = answer.Error;
        record?.Trace?.RejectedKey = SecretText.KeyIdOf(answer);
        record?.Status = answer.Error.Status;
        if (LongAnswer.End(http))
        {
            await WriteErrorAsync(http, answer, raw, id, begun: true);
            return;
        }

        if (http.Response.HasStarted)
        {
            // Abort the connection, so that a truncated answer does not look complete.
            http.Abort();
            return;
        }

        await RefusedBody.DiscardAsync(http);
        http.Response.StatusCode = answer.Error.Status;
        http.Response.ContentLength = null;
        foreach (string name in ObjectOnly)
        {
            // A condition of a read that did not hold names the version that is there.
            if (name != "ETag" || answer.Error.Status != StatusCodes.Status412PreconditionFailed)
                http.Response.Headers.Remove(name);
        }

        // Nobody knows where a broken body ends, or one without a length. Its bytes could be taken for the next request.
        if (answer.Error.Code is "RequestTimeout" or "IncompleteBody" or "MissingContentLength")
            http.Response.Headers.Connection = "close";
        if (answer.Error.Status is StatusCodes.Status500InternalServerError or StatusCodes.Status503ServiceUnavailable)
            WriteRetryAfter(http.Response.Headers);
        MinioClients.WriteHeadError(http, answer.Error);
        if (HttpMethods.IsHead(http.Request.Method) || answer.Error.Status == StatusCodes.Status304NotModified)
            return;
        http.Response.ContentType = ErrorDocument.ContentType;
        await WriteErrorAsync(http, MinioClients.Reword(http.Request, answer), raw, id, begun: false);
    }

    // Browsers and proxies read the one, in seconds; SDKs the other, in milliseconds. Clients that were refused together must not come back together.
    private static void WriteRetryAfter(IHeaderDictionary headers)
    {
        headers.RetryAfter = "1";
        headers["x-amz-retry-after"] = RandomNumberGenerator.GetInt32(RetryMsMin, RetryMsMax + 1).ToString(CultureInfo.InvariantCulture);
    }

    private static async Task WriteErrorAsync(HttpContext http, S3Exception answer, string raw, string id, bool begun)
    {
        var xml = new S3XmlWriter(http.Response.BodyWriter, begun);
        if (ControlCalls.IsFor(raw, http.Request.Headers))
            ErrorDocument.WriteWrapped(xml, answer, id);
        else
            ErrorDocument.Write(xml, answer, raw.Split('?')[0], id, id);
        await http.Response.BodyWriter.FlushAsync();
    }

    private S3Exception Translate(string id, Exception error)
    {
        switch (error)
        {
            case S3Exception known:
                return known;
            case StoreException store:
                Log.StoreFailed(_log, id, store.Failure, store.Message);
                S3Error refusal = StoreResults.ErrorOf(store);
                return refusal.Because(store.Advice ?? refusal.Message);
            case BadHttpRequestException { StatusCode: StatusCodes.Status408RequestTimeout }:
                return new S3Exception(S3Error.RequestTimeout);
            case BadHttpRequestException { StatusCode: StatusCodes.Status431RequestHeaderFieldsTooLarge }:
                return new S3Exception(S3Error.RequestHeaderSectionTooLarge);
            case BadHttpRequestException:
                return new S3Exception(S3Error.IncompleteBody);
            case OutOfMemoryException:
                Log.Failed(_log, id, error);
                return new S3Exception(S3Error.SlowDown);
            default:
                Log.Failed(_log, id, error);
                return new S3Exception(S3Error.InternalError);
        }
    }
}
