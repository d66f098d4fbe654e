using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Auth;
using Predastore.Http.Protocol;
using Predastore.Http.Requests.Aliases;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Settings;

namespace Predastore.Http.Requests;

/// <summary>One authenticated and routed request, as an operation sees it. Lives as long as the request.</summary>
public sealed class S3Request
{
    /// <summary>Largest document of a setting.</summary>
    public const int DocumentBytesMax = 256 << 10;

    private static readonly DenialLog NoLog = new(NullLogger.Instance, TimeProvider.System) { IsTraced = false };

    private bool _isCounted;
    private bool _isTrial;

    /// <summary>The services of the node.</summary>
    public required Gate Gate { get; init; }

    public required HttpContext Http { get; init; }

    public required RawTarget Target { get; init; }

    /// <summary>What the request names. The key of a form is one of its fields.</summary>
    public required ResourceName Name { get; set; }

    public required Route Route { get; init; }

    public required AuthResult Auth { get; set; }

    /// <summary>The store as this request sees it: every answer passes <see cref="HeedAsync"/>.</summary>
    public IObjectStore Store => field ??= new HeedfulStore(Gate.Store, this);

    public required string RequestId { get; init; }

    /// <summary>Where the reason of a denial goes: clients are not told.</summary>
    public DenialLog Denials => _isTrial ? NoLog : Gate.Denials;

    /// <summary>Answers in place of the object that was found, and says whether it did.</summary>
    public Func<VersionRow, bool>? Instead { get; init; }

    /// <summary>Row of the request's bucket as it was last read; null before that.</summary>
    public BucketRow? Row { get; private set; }

    /// <summary>Bytes of the object that was read or written; null for none.</summary>
    public ulong? ObjectSize { get; set; }

    /// <summary>True if only an access control list let the caller in.</summary>
    public bool NeededAcl { get; set; }

    /// <summary>What became of each key, where many were to be deleted.</summary>
    internal IReadOnlyList<Deletion> Deletions { get; set; } = [];

    /// <summary>Takes the place of the key in the copy source header, or is the source of a rename.</summary>
    internal string? CopySourceKey { get; set; }

    /// <summary>The bucket alias that the request reads; null for a real bucket.</summary>
    internal BucketAlias? Alias { get; set; }

    /// <summary>The bucket alias in the copy source; null for none.</summary>
    internal BucketAlias? SourceAlias { get; set; }

    /// <summary>What the request is charged; null if it is not.</summary>
    internal RequestMemory? Memory { get; set; }

    /// <summary>What must still be allowed at a commit; null if nothing has to be checked then.</summary>
    internal GrantedRights? Granted { get; private set; }

    public string Bucket => Name.Bucket;

    public string Key => Name.Key;

    public IHeaderDictionary Headers => Http.Request.Headers;

    /// <summary>The version that is named; "" for the current one.</summary>
    /// <exception cref="S3Exception">InvalidArgument for an empty id: whoever lost one on the way would hit the current version.</exception>
    public string VersionId => Target["versionId"] switch
    {
        null => "",
        "" => throw EmptyVersionId(),
        { } id => id,
    };

    public HttpResponse Response => Http.Response;

    public CancellationToken Cancel => Http.RequestAborted;

    /// <summary>The caller's account id; empty for nobody.</summary>
    public string CallerId => Auth.Account?.Id ?? "";

    /// <summary>A version id that is given and empty.</summary>
    public static S3Exception EmptyVersionId()
        => S3Error.InvalidArgument.With("ArgumentName", "versionId", "Version id cannot be the empty string");

    /// <summary>A header's value, or null if it is absent or empty.</summary>
    public string? Header(string name) => Headers.TryGetValue(name, out var value) && value.Count > 0 && value[0] is { Length: > 0 } text
        ? string.Join(",", value.ToArray())
        : null;

    /// <summary>A header's value that can be sent back later, "" if there is none.</summary>
    /// <exception cref="S3Exception">InvalidArgument for control characters.</exception>
    public string CheckedHeader(string name)
    {
        string value = Header(name) ?? "";
        HeaderText.Check(name, value);
        return value;
    }

    /// <summary>A parameter's value, or null if it is absent or empty.</summary>
    public string? Query(string name) => Target[name] is { Length: > 0 } value ? value : null;

    /// <summary>The bucket, if the caller has every right that the operation needs on it, or on a new object in it.</summary>
    /// <exception cref="S3Exception">NoSuchBucket, AccessDenied.</exception>
    public async Task<BucketRow> BucketAsync()
    {
        BucketRow bucket = await FindBucketAsync(Bucket);
        await Access.RequireAsync(this, bucket);
        if (Alias is not null)
            await Alias.RequireWindowAsync();
        return bucket;
    }

    /// <summary>A bucket, whoever may use it.</summary>
    public async Task<BucketRow> FindBucketAsync(string name)
        => Alias is not null && name == Bucket ? await Alias.FindBucketAsync() : (await AskForBucketAsync(name)).Bucket;

    /// <summary>Begins an attempt on a row that may be outdated. Its denials stay out of the log.</summary>
    internal void BeginTrial() => _isTrial = true;

    /// <summary>Forgets what that attempt has learnt.</summary>
    internal void UndoTrial() => (_isTrial, _isCounted, Row, NeededAcl) = (false, false, null, false);

    /// <summary>Notes a permission that a write relies on. The command of a trial names the identities itself.</summary>
    internal void NoteAllowed(Subject on, string action)
    {
        if (!_isTrial && Auth.Key is { ReadAt: < ulong.MaxValue } key && Gate.Store.FeatureLevel >= Feature.AuthorizedCommands
            && !HttpMethods.IsGet(Http.Request.Method) && !HttpMethods.IsHead(Http.Request.Method))
            (Granted ??= new GrantedRights(this, key)).Add(on, action);
    }

    /// <summary>The whole answer for a bucket that exists.</summary>
    internal async Task<QueryResult> AskForBucketAsync(string name)
    {
        QueryResult result = await Store.QueryAsync(new Query { GetBucket = new GetBucket { Name = name } }, Cancel);
        StoreResults.Require(result.Code, result.Message);
        return result;
    }

    /// <summary>
    /// Called with every answer of the metadata group: lets pages of other origins read the answer if the bucket says so, and brings
    /// <see cref="Auth"/> up to date if identities have changed.
    /// </summary>
    /// <exception cref="S3Exception">InvalidAccessKeyId: his key was revoked. SlowDown: he is over a limit.</exception>
    public async ValueTask HeedAsync(QueryResult answer)
    {
        BucketRow? bucket = IsOwnBucket(answer.Bucket) ? answer.Bucket : null;
        if (bucket is not null && Route.Operation != S3Operation.Preflight)
            CorsHeaders.Write(Http, Gate.CorsOf(bucket));
        if (answer.IdentityIndex > 0)
        {
            AccessKey? caller = await Gate.Identities.HeedAsync(Auth.Key, answer.IdentityIndex, Cancel);
            if (!ReferenceEquals(caller, Auth.Key))
                Auth = Auth with { Key = caller };
        }

        // Limits as they are now: whoever is refused by an old one would never hear of a new one.
        if (!_isCounted)
            Gate.Rates.Require(Http, Auth.Key);

        // A form tells who signed it only later.
        _isCounted = Auth.Key is not null;
        if (bucket is null)
            return;
        Row = bucket;
        Memory?.NoteBucket(bucket);
        ObjectSize = answer.Version?.Size ?? ObjectSize;
    }

    /// <summary>
    /// Counts a request that was allowed against the limit of its bucket. Denied ones do not count: anybody can send them.
    /// </summary>
    /// <exception cref="S3Exception">SlowDown.</exception>
    internal void CountFor(BucketRow bucket)
    {
        if (IsOwnBucket(bucket) && !bucket.Dropped)
            Gate.Rates.Require(Http, bucket, Gate.Rules.Of(bucket).Limits);
    }

    /// <summary>Reads a document with this root.</summary>
    /// <exception cref="S3Exception">MissingRequestBodyError, MalformedXML, InvalidRequest without a digest that must be there.</exception>
    public async Task<XmlNode> ReadXmlAsync(string root, bool mustHaveDigest = false)
    {
        byte[] document = await ReadDocumentAsync(DocumentBytesMax, mustHaveDigest);
        return document.Length > 0 ? XmlNode.Parse(document, root) : throw new S3Exception(S3Error.MissingRequestBody);
    }

    /// <summary>Reads a small body whole, with everything the client declared of it verified.</summary>
    /// <exception cref="S3Exception">MalformedXML or MalformedPolicy if it is longer.</exception>
    public async Task<byte[]> ReadDocumentAsync(int bytesMax, bool mustHaveDigest = false)
    {
        if (mustHaveDigest && !BodyHeaders.HasDigest(Headers))
            throw S3Error.InvalidRequest.Because("Missing required header for this request: Content-MD5 OR x-amz-checksum-*");
        if (Http.Request.ContentLength is null or 0 && Header("x-amz-decoded-content-length") is null && !HeaderSection.EndsByItself(Http.Request))
        {
            BodyHeaders.RequireEmpty(Auth);
            return [];
        }

        BodyExpectations expected = BodyHeaders.Read(Http.Request, Auth, ChecksumAlgorithm.ChecksumNone, long.MaxValue) with
        {
            LengthMax = bytesMax,
        };
        if (expected.Length > bytesMax)
        {
            throw (Route.Subresource == BucketSettings.Policy.Subresource ? S3Error.MalformedPolicy : S3Error.MalformedXml)
                .Because($"The document has {expected.Length} bytes, and this request takes at most {bytesMax}. Make it smaller.");
        }

        await using VerifiedBody body = BodyHeaders.Open(Http.Request, Auth, expected);
        using var document = new MemoryStream();
        await body.CopyToAsync(document, Cancel);
        return document.ToArray();
    }

    /// <summary>Answers with a document, or ends the one that <see cref="LongAnswer"/> has begun.</summary>
    public async Task WriteAsync(Action<S3XmlWriter> write)
    {
        bool begun = LongAnswer.End(Http);
        if (!begun)
            Response.ContentType = ErrorDocument.ContentType;
        write(new S3XmlWriter(Response.BodyWriter, begun));
        await Response.BodyWriter.FlushAsync(Cancel);
    }

    /// <summary>Answers with a stored document.</summary>
    public async Task WriteAsync(ReadOnlyMemory<byte> document, string type)
    {
        (Response.ContentType, Response.ContentLength) = (type, document.Length);
        await Response.BodyWriter.WriteAsync(document, Cancel);
    }

    /// <summary>Answers without a body.</summary>
    public Task Empty(int status)
    {
        Response.StatusCode = status;
        if (status != StatusCodes.Status204NoContent)
            Response.ContentLength = 0;
        return Task.CompletedTask;
    }

    // The source of a copy may be a deleted bucket with the name of the destination.
    private bool IsOwnBucket(BucketRow? row) => Alias is not null || (row is { Dropped: false } && row.Name == Bucket);
}
