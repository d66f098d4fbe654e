using System.Globalization;
using System.Net;
using System.Text.Json;
using System.Xml.Linq;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Predastore.Http.Auth;
using Predastore.Http.Protocol;
using Predastore.Http.Server;

namespace Predastore.Host.Features.Nats;

/// <summary>Carries one request out as requests of S3, and makes an answer that the broker can carry.</summary>
/// <param name="door">The gate.</param>
/// <param name="key">Signs the requests.</param>
/// <param name="endpoint">Where links lead.</param>
/// <param name="isSecure">True if the broker is reached over TLS.</param>
/// <param name="payloadMax">The largest message of the broker, in bytes.</param>
internal sealed class NatsOperations(InnerDoor door, AccessKey key, Uri endpoint, bool isSecure, int payloadMax)
{
    /// <summary>The most entries of a listing.</summary>
    public const int PageMax = 1000;

    private const string Meta = "x-amz-meta-";

    private static readonly TimeSpan LinkTime = TimeSpan.FromHours(1);

    public Task<NatsAnswer> RunAsync(string subject, NatsRequest asked, CancellationToken cancel)
    {
        var about = new InnerRequest("GET", asked.Bucket ?? "", asked.Key ?? "") { Query = [("versionId", asked.VersionId)] };
        return subject switch
        {
            "createbucket" => SendAsync(about with { Method = "PUT" }, Plain, cancel),
            "deletebucket" or "deleteobject" => SendAsync(about with { Method = "DELETE" }, Plain, cancel),
            "headobject" => SendAsync(about with { Method = "HEAD" }, Described, cancel),
            "getobject" => GetAsync(about, cancel),
            "putobject" => PutAsync(about, asked, cancel),
            _ => ListAsync(asked, cancel),
        };
    }

    private Task<NatsAnswer> PutAsync(InnerRequest about, NatsRequest asked, CancellationToken cancel)
    {
        var headers = new Dictionary<string, string>();
        foreach ((string name, string value) in asked.Metadata ?? [])
            headers[Meta + name.ToLowerInvariant()] = value;
        if (asked.ContentType is { } type)
            headers["content-type"] = type;
        InnerRequest put = about with { Method = "PUT", Headers = headers };
        return asked.Body is { } body
            ? SendAsync(put with { Body = body }, Plain, cancel)
            : Task.FromResult(new NatsAnswer { Url = door.Link(key, put, endpoint, LinkTime), Headers = headers });
    }

    // The size is asked first, because the gate's answer is held in memory.
    private async Task<NatsAnswer> GetAsync(InnerRequest get, CancellationToken cancel)
    {
        NatsAnswer head = await SendAsync(get with { Method = "HEAD" }, Described, cancel);
        if (head.Error is not null)
            return head;
        if (head.Size <= payloadMax / 4 * 3)
        {
            var same = new Dictionary<string, string> { ["if-match"] = $"\"{head.Etag}\"" };
            NatsAnswer whole = await SendAsync(
                get with { Headers = same }, answer => Described(answer) with { Body = answer.Body }, cancel);
            if (whole.Status == StatusCodes.Status412PreconditionFailed)
                return await GetAsync(get, cancel);
            if (Fits(whole))
                return whole;
        }

        return head with { Url = door.Link(key, get, endpoint, LinkTime) };
    }

    private async Task<NatsAnswer> ListAsync(NatsRequest asked, CancellationToken cancel)
    {
        for (int limit = asked.Limit ?? PageMax; ; limit /= 2)
        {
            (string, string?)[] own = asked.Bucket is null
                ? [("max-buckets", $"{limit}")]
                : [("list-type", "2"), ("encoding-type", "url"), ("delimiter", asked.Delimiter), ("max-keys", $"{limit}")];
            var list = new InnerRequest(
                "GET", asked.Bucket ?? "")
            { Query = [.. own, ("prefix", asked.Prefix), ("continuation-token", asked.After)] };
            NatsAnswer page = await SendAsync(list, asked.Bucket is null ? BucketsOf : ObjectsOf, cancel);
            if (limit == 1 || Fits(page))
                return page;
        }
    }

    private bool Fits(NatsAnswer answer)
        => JsonSerializer.SerializeToUtf8Bytes(answer, NatsJson.Default.NatsAnswer).Length <= payloadMax;

    private async Task<NatsAnswer> SendAsync(InnerRequest request, Func<InnerAnswer, NatsAnswer> read, CancellationToken cancel)
    {
        InnerAnswer answer = await door.SendAsync(key, request with { IsSecure = isSecure }, cancel);
        return (answer.Status < 300
            ? read(answer)
            : RefusalOf(answer)) with
        { Status = answer.Status, RequestId = answer.Headers["x-amz-request-id"] };
    }

    // An answer to HEAD has no document.
    private static NatsAnswer RefusalOf(InnerAnswer answer)
    {
        XElement? error = answer.Body.Length > 0 ? Xml(answer) : null;
        string reason = ReasonPhrases.GetReasonPhrase(answer.Status);
        string code = answer.Status switch
        {
            403 => "AccessDenied",
            503 => "SlowDown",
            _ => reason.Replace(" ", "", StringComparison.Ordinal),
        };
        return NatsAnswer.Refusal(answer.Status, TextOf(error, "Code") ?? code, TextOf(error, "Message") ?? reason);
    }

    private static NatsAnswer Plain(InnerAnswer answer)
        => new() { Etag = ((string?)answer.Headers.ETag)?.Trim('"'), VersionId = answer.Headers["x-amz-version-id"] };

    private static NatsAnswer Described(InnerAnswer answer) => Plain(answer) with
    {
        Size = answer.Headers.ContentLength,
        LastModified = Time(answer.Headers.LastModified),
        ContentType = HeaderText.FromWire(answer.Headers.ContentType.ToString()),
        Metadata = answer.Headers.Where(header => header.Key.StartsWith(Meta, StringComparison.Ordinal))
            .ToDictionary(header => header.Key[Meta.Length..], header => HeaderText.FromWire(header.Value.ToString())),
    };

    private static NatsAnswer BucketsOf(InnerAnswer answer)
    {
        XElement page = Xml(answer);
        return new NatsAnswer
        {
            Buckets =
                [.. All(page, "Bucket").Select(one => new NatsBucket(TextOf(one, "Name")!, Time(TextOf(one, "CreationDate"))))],
            Next = TextOf(page, "ContinuationToken"),
        };
    }

    private static NatsAnswer ObjectsOf(InnerAnswer answer)
    {
        XElement page = Xml(answer);
        return new NatsAnswer
        {
            Objects = [.. All(page, "Contents").Select(one => new NatsObject(
                WebUtility.UrlDecode(TextOf(one, "Key")!), long.Parse(TextOf(one, "Size")!, CultureInfo.InvariantCulture),
                TextOf(one, "ETag")!.Trim('"'), Time(TextOf(one, "LastModified"))))],
            Prefixes = [.. All(page, "CommonPrefixes").Select(one => WebUtility.UrlDecode(TextOf(one, "Prefix")!))],
            Next = TextOf(page, "NextContinuationToken"),
        };
    }

    // An error can quote a key with control characters.
    private static XElement Xml(InnerAnswer answer)
    {
        using var reader = System.Xml.XmlReader.Create(
            new MemoryStream(answer.Body), new() { CheckCharacters = false, CloseInput = true });
        return XElement.Load(reader);
    }

    private static IEnumerable<XElement> All(XElement root, string name) => root.Descendants(root.Name.Namespace + name);

    private static string? TextOf(XElement? parent, string name) => parent?.Element(parent.Name.Namespace + name)?.Value;

    private static DateTimeOffset Time(string? text)
        => DateTimeOffset.Parse(text!, CultureInfo.InvariantCulture).ToUniversalTime();
}
