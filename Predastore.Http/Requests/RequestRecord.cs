using System.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Predastore.Actors.Tracing;
using Predastore.Http.Auth;
using Predastore.Http.Protocol;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Requests;

/// <summary>What is known of one request when it has ended.</summary>
internal sealed class RequestRecord
{
    /// <summary>Stands for the operation of a request that was refused before it had one.</summary>
    public const string Unknown = "Unknown";

    /// <summary>Stands for the operation of requests to websites.</summary>
    public const string Website = "Website";

    /// <summary>Stands for the operation of IAM and STS requests.</summary>
    public const string Iam = "Iam";

    /// <summary>The status of a request whose client has gone, as nginx writes it.</summary>
    public const int ClientGone = 499;

    private readonly long _begun = Stopwatch.GetTimestamp();
    private readonly CountedAnswer _answer;
    private readonly TimedBody? _body;
    private readonly DateTimeOffset _cameAt = TimeProvider.System.GetUtcNow();
    private ResourceName _name;
    private AccessKey? _caller;
    private int? _status;

    private RequestRecord(HttpContext http, TimedBody? body)
    {
        (Http, _body) = (http, body);
        _answer = new CountedAnswer(http.Features.GetRequiredFeature<IHttpResponseBodyFeature>());
        http.Features.Set<IHttpResponseBodyFeature>(_answer);
        http.Features.Set(this);
    }

    /// <summary>The request as the web server has it.</summary>
    public HttpContext Http { get; }

    /// <summary>The request as its operation sees it; null for IAM and STS, and before it is known.</summary>
    public S3Request? Request { get; set; }

    /// <summary>The S3 operation, or the action of IAM and STS.</summary>
    public string Operation { get; set; } = Unknown;

    /// <summary>Bucket and key; default before they are known.</summary>
    public ResourceName Name
    {
        get => Request is { } request ? request.Name : _name;
        set => _name = value;
    }

    /// <summary>The key that signed the request; null for nobody, or before it is known.</summary>
    public AccessKey? Caller
    {
        get => Request is { } request ? request.Auth.Key : _caller;
        set => _caller = value;
    }

    /// <summary>Its phases; null while nobody traces.</summary>
    public RequestTrace? Trace { get; set; }

    /// <summary>What it asked of IAM, STS or the routes of administrators; null for S3.</summary>
    public AuditedCall? Call { get; set; }

    /// <summary>The error that was answered, if one was.</summary>
    public S3Error? Error { get; set; }

    /// <summary>True for health checks and the routes of administrators: they say nothing about S3.</summary>
    public bool IsInternal { get; set; }

    /// <summary>True if the metrics count it among those that are being served.</summary>
    public bool IsCounted { get; set; }

    /// <summary>True if it was refused because somebody is over a limit.</summary>
    public bool IsLimited { get; set; }

    /// <summary>The limits that its bytes count for.</summary>
    public IReadOnlyList<Rate> Rates { get; private set; } = [];

    /// <summary>HTTP status: what was sent, or what would have been right where an answer broke off.</summary>
    public int Status
    {
        get => _status ?? Http.Response.StatusCode;
        set => _status = value;
    }

    /// <summary>Bytes of the request's body that were read.</summary>
    public long Received => _body?.Consumed ?? 0;

    /// <summary>True if the request has a body, and a handler has begun to read it.</summary>
    public bool WasBodyRead => _body is { WasRead: true };

    /// <summary>Bytes of the answer's body.</summary>
    public long Sent => _answer.Bytes;

    /// <summary>Time until now.</summary>
    public TimeSpan Duration => Stopwatch.GetElapsedTime(_begun);

    /// <summary>Time until the first byte of the answer's body; null if it has none.</summary>
    public TimeSpan? FirstByte => _answer.FirstByteAt is 0 ? null : Stopwatch.GetElapsedTime(_begun, _answer.FirstByteAt);

    /// <summary>Time from the last byte of the request to the first one of the answer's body, or to its end if it has none.</summary>
    public TimeSpan TurnAround
    {
        get
        {
            long from = _body is { ReadAt: > 0 } body ? body.ReadAt : _begun, to = _answer.FirstByteAt is 0 ? Stopwatch.GetTimestamp() : _answer.FirstByteAt;
            return to > from ? Stopwatch.GetElapsedTime(from, to) : TimeSpan.Zero;
        }
    }

    /// <summary>Begins to count the bytes of a request and its answer.</summary>
    public static RequestRecord Begin(HttpContext http, TimedBody? body) => new(http, body);

    /// <summary>Holds the bytes of the request and its answer to a limit.</summary>
    public void Limit(Rate rate)
    {
        Rates = [.. Rates, rate];
        _answer.Pace = PaceAsync;
        _body?.Pace = PaceAsync;
    }

    /// <summary>Counts the bytes that were received before a bandwidth limit became known, and waits as it demands.</summary>
    public ValueTask PaceReceivedAsync(CancellationToken cancel)
        => _body?.PaceUpToAsync(_body.Consumed, cancel) ?? ValueTask.CompletedTask;

    /// <summary>What access logs say of it.</summary>
    public AccessLine ToLine(string id) => new(
        _cameAt, id, GeneralFacts.AddressOf(Http), Caller?.Principal.Arn, Caller?.Id, Operation, NullIfEmpty(Name.Bucket), NullIfEmpty(Name.Key),
        Status, Error?.Code, Received, Sent, Math.Round(Duration.TotalMilliseconds, 3));

    /// <summary>Ends its trace.</summary>
    public void EndTrace(Tracer tracer, RequestTrace trace, string id)
    {
        if (_answer.FirstByteAt != 0)
            trace.Add("send answer", _answer.FirstByteAt, Stopwatch.GetTimestamp());
        tracer.End(trace, (uint)Status, () => new TracedRequest
        {
            TimeMs = _cameAt.ToUnixTimeMilliseconds(), RequestId = id, Operation = Operation, Bucket = Name.Bucket ?? "", Key = Name.Key ?? "",
            Error = Error?.Code ?? "", Received = Received, Sent = Sent, Address = GeneralFacts.AddressOf(Http) ?? "",
            TraceParent = Http.Request.Headers.TraceParent.ToString(),
            Principal = Caller?.Principal.Arn ?? "", AccessKey = Caller?.Id ?? trace.RejectedKey ?? "", Denial = DenialOf(trace),
        });
    }

    /// <summary>The record of a request; null for one that came another way than through the door.</summary>
    public static RequestRecord? Of(HttpContext http) => http.Features.Get<RequestRecord>();

    private string DenialOf(RequestTrace trace)
    {
        if (Status is StatusCodes.Status401Unauthorized or StatusCodes.Status403Forbidden)
            return trace.Denial ?? Error?.Message ?? S3Error.AccessDenied.Message;
        // DeleteObjects responds with 200 although keys were denied.
        return Request is { Deletions.Count: > 0 } ? trace.Denial ?? "" : "";
    }

    private async ValueTask PaceAsync(long bytes, CancellationToken cancel)
    {
        foreach (Rate rate in Rates)
            await rate.PayAsync(bytes, cancel);
    }

    private static string? NullIfEmpty(string? text) => string.IsNullOrEmpty(text) ? null : text;
}
