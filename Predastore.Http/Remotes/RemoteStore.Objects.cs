using System.Collections.Concurrent;
using System.Globalization;
using System.Security.Cryptography;
using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;
using Predastore.Http.Protocol;

namespace Predastore.Http.Remotes;

// Reads a version. That takes one request, one more if it has tags, and in a bucket with Object Lock one more for each lock
// header that the response lacks.
public sealed partial class RemoteStore
{
    private const string ClientKeyHeader = "x-amz-server-side-encryption-customer";
    private static readonly TimeSpan TagPermissionLifetime = TimeSpan.FromSeconds(10);

    // For each bucket: when the access key last succeeded in reading tags, or null if the store does not support tags.
    private readonly ConcurrentDictionary<string, long?> _tagsLastRead = new(StringComparer.Ordinal);

    /// <summary>
    /// Reads the headers, tags and locks of a version, which must still have its ETag, and optionally its body.
    /// </summary>
    public async Task<RemoteObject> OpenAsync(RemoteVersion version, bool withBytes, CancellationToken cancel)
    {
        RemoteCall call = (await CallOfAsync(version, cancel)).WithHeader("x-amz-checksum-mode", "ENABLED");
        RemoteResponse response = await SendForStoredBytesAsync(
            call with { BytesMax = 0, IsHead = !withBytes }, version.Listed.Size, cancel);
        try
        {
            await RequireSameVersionAsync(response, version, cancel);
            RequireSize(version, response);
            RemoteObject found = WithoutArchiveClass(RemoteHeaders.Read(response, version.Listed.Size));
            call = call with { Headers = [] };
            await Task.WhenAll(
                ReadTagsAsync(call, response, version.Bucket, withBytes, found.Headers, cancel),
                ReadRetentionAsync(call, response, version, found.Headers, cancel),
                ReadLegalHoldAsync(call, response, version, found.Headers, cancel));
            return withBytes ? found with { Body = BodyOf(response, version, 0, (long)version.Listed.Size) } : found;
        }
        catch
        {
            response.Dispose();
            throw;
        }
    }

    /// <summary>Reads a range of at least one byte. The version must still have its ETag.</summary>
    public async Task<Stream> ReadAsync(RemoteVersion version, long offset, long length, CancellationToken cancel)
        => BodyOf(await RequestRangeAsync(version, offset, length, cancel), version, offset, length);

    private static RemoteStoreException Unreadable(string message) => new(RemoteStoreFault.Unreadable, message);

    private static ulong? NumberOf(string? text)
        => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? (ulong)number : null;

    // The size of the whole object, even in the response to a range request.
    private static ulong? SizeOf(RemoteResponse response)
        => NumberOf(response.Status == 206 ? response["Content-Range"]?.Split('/')[^1] : response["Content-Length"]);

    // Clients skip objects in an archive storage class, and this cluster has no operation to restore them.
    private static RemoteObject WithoutArchiveClass(RemoteObject found)
    {
        string name = found.Headers.Attributes.StorageClass;
        if (name is not ("GLACIER" or "DEEP_ARCHIVE"))
            return found;
        found.Headers.Attributes.StorageClass = "";
        return found with { Loss = $"{found.Loss} Its storage class was {name}, and is now STANDARD.".TrimStart() };
    }

    private static bool HasWeakEtag(RemoteResponse response)
        => response["ETag"]?.StartsWith("W/", StringComparison.Ordinal) == true;

    private static void RequireSize(RemoteVersion version, RemoteResponse response)
    {
        ulong? size = SizeOf(response);
        if (size is null && HasWeakEtag(response))
            throw Unreadable("The remote or a proxy decompresses this version instead of sending the stored bytes.");
        if (size is not null && size != version.Listed.Size)
        {
            throw Unreadable(
                $"The remote lists this version with {version.Listed.Size:N0} bytes, but responds with {size:N0}. Check the "
                + "object in the remote, and upload it again.");
        }
    }

    // A store without versioning may reject the version ID "null".
    private async Task<RemoteCall> CallOfAsync(RemoteVersion version, CancellationToken cancel)
    {
        RemoteCall call = RemoteCall.Of(version.Bucket, version.Listed.Key);
        if (!version.Listed.IsNull || await HasVersionsAsync(version.Bucket, cancel))
            call = call.With("versionId", version.Listed.Id);
        return version.Key is null ? call : WithClientKey(call, version.Key);
    }

    private RemoteCall WithClientKey(RemoteCall call, ClientKey key) => Connection.IsPlain
        ? throw Unreadable("An SSE-C key is sent only over HTTPS. Give the remote an https address.")
        : call.WithHeader($"{ClientKeyHeader}-algorithm", "AES256")
            .WithHeader($"{ClientKeyHeader}-key", Convert.ToBase64String(key.Bytes))
            .WithHeader($"{ClientKeyHeader}-key-md5", Convert.ToBase64String(MD5.HashData(key.Bytes)));

    // A failed HEAD has no error code, so a missing key would look like a missing bucket or like the 404 of a proxy. A GET tells
    // them apart.
    private async Task<RemoteResponse> HeadAsync(RemoteCall call, CancellationToken cancel)
    {
        RemoteResponse response = await Connection.SendAsync(call with { IsHead = true }, cancel);
        if (response.IsOk || response.Code is "NoSuchKey" or "NoSuchVersion")
            return response;
        using RemoteResponse get = await Connection.SendAsync(call with { BytesMax = 0 }, cancel);
        return get;
    }

    // R2 and Google Cloud Storage decompress an object with a Content-Encoding unless the request accepts that encoding. The
    // first request accepts none, because a proxy might otherwise compress a plain object.
    private async Task<RemoteResponse> SendForStoredBytesAsync(RemoteCall call, ulong? size, CancellationToken cancel)
    {
        RemoteResponse plain = await SendAsync(call);
        if (!plain.IsOk || (HasSize(plain) && !HasWeakEtag(plain)))
            return plain;
        RemoteResponse unused = plain;
        try
        {
            RemoteResponse encoded = await SendAsync(call with { AcceptsEncodings = true });
            bool isStored = encoded.IsOk && HasSize(encoded);
            unused = isStored ? plain : encoded;
            return isStored ? encoded : plain;
        }
        finally
        {
            unused.Dispose();
        }

        bool HasSize(RemoteResponse response) => SizeOf(response) is { } actual && actual == (size ?? actual);

        Task<RemoteResponse> SendAsync(RemoteCall one)
            => one.IsHead ? HeadAsync(one with { IsHead = false }, cancel) : Connection.SendAsync(one, cancel);
    }

    private async Task<RemoteResponse> RequestRangeAsync(
        RemoteVersion version, long offset, long length, CancellationToken cancel)
    {
        string range = string.Create(CultureInfo.InvariantCulture, $"{offset}-{offset + length - 1}");
        RemoteCall call = (await CallOfAsync(version, cancel)).WithHeader("range", $"bytes={range}") with { BytesMax = 0 };
        RemoteResponse response = await SendForStoredBytesAsync(call, version.Listed.Size, cancel);
        try
        {
            await RequireSameVersionAsync(response, version, cancel);
            RequireSize(version, response);

            // Without a size, only the end of the body proves that these are the stored bytes, so the range must be the whole
            // object.
            bool isRequestedRange = response.Status == 206
                ? response["Content-Range"]?.StartsWith($"bytes {range}/", StringComparison.Ordinal) == true
                : offset == 0 && (SizeOf(response) is not null || length == (long)version.Listed.Size);
            return isRequestedRange ? response : throw Unreadable($"The remote did not return the requested range {range}.");
        }
        catch
        {
            response.Dispose();
            throw;
        }
    }

    private RemoteBody BodyOf(RemoteResponse response, RemoteVersion version, long offset, long length)
        => new(Connection, response, length, (done, cancel) => RequestRangeAsync(version, offset + done, length - done, cancel));

    private async Task RequireSameVersionAsync(RemoteResponse response, RemoteVersion version, CancellationToken cancel)
    {
        if (!response.IsOk)
            throw await ClassifyErrorAsync(response, version.Bucket, "read", cancel);
        string etag = ETags.Bare(response["ETag"] ?? "");
        bool isEmpty = version.Listed is { Size: 0, Etag: EmptyEtag or "" } && SizeOf(response) == 0;
        if ((etag != version.Listed.Etag && !isEmpty)
            || (!IsCurrentOnly && response["x-amz-version-id"] is { Length: > 0 } id && id != version.Listed.Id))
        {
            throw new RemoteStoreException(RemoteStoreFault.Gone,
                $"The remote listed this version with the ETag {version.Listed.Etag}, but now returns another version with the "
                + $"ETag {RemoteResponse.Quote(etag)}.");
        }
    }

    // An error is attributed to this version only if the remote can still list the bucket. Otherwise the listing throws.
    private async Task<RemoteStoreException> ClassifyErrorAsync(
        RemoteResponse response, string bucket, string action, CancellationToken cancel)
    {
        if (response.Code is "NoSuchKey" or "NoSuchVersion" || response["x-amz-delete-marker"] == "true")
            return new RemoteStoreException(RemoteStoreFault.Gone, "The remote no longer has this version.");
        bool isBusy = response.Status is 408 or 429 or > 501 && response.Code != "SlowDownRead";
        if (isBusy || response.Code.Length == 0)
            return Connection.Refusal(response, $"{action} an object of the bucket {bucket}");
        await ListAsync(bucket, "", "", null, 1, cancel);
        if (response.Status == 400 && response.Summary.Contains("encrypt", StringComparison.OrdinalIgnoreCase))
        {
            return new RemoteStoreException(
                RemoteStoreFault.NeedsKey,
                "This version is encrypted with a customer-provided key (SSE-C). After the cutover, read it once from this "
                + "cluster with that key.");
        }

        return Unreadable(response switch
        {
            { Code: "InvalidObjectState" } => "The remote has archived this version. Restore it in the remote.",
            { Status: 403 }
                => $"The access key may not {action} this version in the remote: {response.Summary}. Grant it that permission.",
            _ => $"The remote failed to {action} this version: {response.Summary}. Check its log.",
        });
    }

    // AWS omits the tag count if the access key may not read tags, and some stores omit it from every HEAD. So a missing count
    // means "no tags" only shortly after tags were read successfully.
    private async Task ReadTagsAsync(
        RemoteCall call, RemoteResponse response, string bucket, bool isGet, VersionRow row, CancellationToken cancel)
    {
        bool hasTags = response["x-amz-tagging-count"] is not (null or "0");
        if (!hasTags && _tagsLastRead.TryGetValue(bucket, out long? lastRead)
            && (lastRead is null
                || ((isGet || response.IsOfMinio) && Connection.Time.GetElapsedTime(lastRead.Value) < TagPermissionLifetime)))
            return;
        RemoteResponse tags = await Connection.SendAsync(call.With("tagging"), cancel);
        if (tags is { IsOk: true, Document.Name: "Tagging" })
        {
            row.Tags.AddRange((tags.Document["TagSet"]?.All("Tag") ?? [])
                .Select(tag => new Pair { Name = tag.TextOf("Key") ?? "", Value = tag.TextOf("Value") ?? "" }));
            _tagsLastRead[bucket] = Connection.Time.GetTimestamp();
        }
        else if (!hasTags && tags.IsUnsupported && tags["x-amz-delete-marker"] is null)
        {
            _tagsLastRead[bucket] = null;
        }
        else if (hasTags || tags.Code != "NoSuchTagSet")
        {
            throw await ClassifyErrorAsync(tags, bucket, "read the tags of", cancel);
        }
    }

    private async Task ReadRetentionAsync(
        RemoteCall call, RemoteResponse response, RemoteVersion version, VersionRow row, CancellationToken cancel)
    {
        (string? mode, string? until) = (response["x-amz-object-lock-mode"], response["x-amz-object-lock-retain-until-date"]);
        if (mode is null && await ReadLockDocumentAsync(call, version, "retention", "Retention", cancel) is { } document)
            (mode, until) = (document.TextOf("Mode"), document.TextOf("RetainUntilDate"));
        if (string.IsNullOrEmpty(mode))
            return;
        row.Retention = LockModes.Parse(mode.ToUpperInvariant()) is { } known && HttpDate.TryParse(until, out long untilMs)
            ? new Retention { Mode = known, UntilMs = untilMs }
            : throw Unreadable($"The retention of this version cannot be read: {RemoteResponse.Quote($"{mode} {until}")}.");
    }

    private async Task ReadLegalHoldAsync(
        RemoteCall call, RemoteResponse response, RemoteVersion version, VersionRow row, CancellationToken cancel)
    {
        string? status = response["x-amz-object-lock-legal-hold"];

        // Some stores respond with OFF for every version that has no header, so only ON is taken over.
        if (status is null
            && (await ReadLockDocumentAsync(call, version, "legal-hold", "LegalHold", cancel))?.TextOf("Status") == "ON")
            status = "ON";
        (row.LegalHold, row.LegalHoldKnown) = status?.ToUpperInvariant() switch
        {
            null or "" => (false, false),
            "ON" => (true, true),
            "OFF" => (false, true),
            _ => throw Unreadable($"The legal hold of this version cannot be read: {RemoteResponse.Quote(status)}."),
        };
    }

    // Stores omit a lock header if the access key may not read it, and a policy can grant that for some objects only. So a
    // missing header is confirmed with a request for the lock itself.
    private async Task<XmlNode?> ReadLockDocumentAsync(
        RemoteCall call, RemoteVersion version, string name, string root, CancellationToken cancel)
    {
        if (!version.HasLocks)
            return null;
        RemoteResponse response = await Connection.SendAsync(call.With(name), cancel);
        if (response.IsOk && response.Document?.Name == root)
            return response.Document;
        bool hasNone = response.Code is "NoSuchObjectLockConfiguration" or "ObjectLockConfigurationNotFoundError"
            || (response.Code == "InvalidRequest"
                && response.Summary.Contains("missing Object", StringComparison.OrdinalIgnoreCase));
        return hasNone
            ? null
            : throw await ClassifyErrorAsync(response, version.Bucket, $"read the {name.Replace('-', ' ')} of", cancel);
    }
}
