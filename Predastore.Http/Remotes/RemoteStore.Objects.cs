using System.Collections.Concurrent;
using System.Globalization;
using System.Security.Cryptography;
using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Http.Protocol;

namespace Predastore.Http.Remotes;

// Reads a version. That takes one request, one more if it has tags, and in a locked bucket one for each lock that it lacks.
public sealed partial class RemoteStore
{
    private const string ClientKeyHeader = "x-amz-server-side-encryption-customer";
    private static readonly TimeSpan TagRightLasts = TimeSpan.FromSeconds(10);

    // When the key was last seen to read tags in a bucket; null if the store has no tags.
    private readonly ConcurrentDictionary<string, long?> _tagsSeen = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    public async Task<SourceObject> OpenAsync(SourceVersion version, bool withBytes, CancellationToken cancel)
    {
        RemoteCall call = (await CallOfAsync(version, cancel)).WithHeader("x-amz-checksum-mode", "ENABLED");
        RemoteResponse answer = await StoredAsync(call with { BytesMax = 0, IsHead = !withBytes }, version.Listed.Size, cancel);
        try
        {
            await RequireAsync(answer, version, cancel);
            RequireSize(version, answer);
            SourceObject found = Unarchived(RemoteHeaders.Read(answer, version.Listed.Size));
            call = call with { Headers = [] };
            await Task.WhenAll(
                TagsAsync(call, answer, version.Bucket, withBytes, found.Headers, cancel),
                RetentionAsync(call, answer, version, found.Headers, cancel),
                HoldAsync(call, answer, version, found.Headers, cancel));
            return withBytes ? found with { Body = BodyOf(answer, version, 0, (long)version.Listed.Size) } : found;
        }
        catch
        {
            answer.Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public async Task<Stream> ReadAsync(SourceVersion version, long offset, long length, CancellationToken cancel)
        => BodyOf(await RangeAsync(version, offset, length, cancel), version, offset, length);

    private static RemoteStoreException Unreadable(string message) => new(RemoteStoreFault.Unreadable, message);

    private static ulong? NumberOf(string? text)
        => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? (ulong)number : null;

    // Of the whole object.
    private static ulong? SizeOf(RemoteResponse answer)
        => NumberOf(answer.Status == 206 ? answer["Content-Range"]?.Split('/')[^1] : answer["Content-Length"]);

    // Clients skip objects of an archive class, and here nothing could restore them.
    private static SourceObject Unarchived(SourceObject found)
    {
        string name = found.Headers.Attributes.StorageClass;
        if (name is not ("GLACIER" or "DEEP_ARCHIVE"))
            return found;
        found.Headers.Attributes.StorageClass = "";
        return found with { Loss = $"{found.Loss} Its storage class was {name}, and is STANDARD here.".TrimStart() };
    }

    private static bool IsWeak(RemoteResponse answer) => answer["ETag"]?.StartsWith("W/", StringComparison.Ordinal) == true;

    private static void RequireSize(SourceVersion version, RemoteResponse answer)
    {
        ulong? size = SizeOf(answer);
        if (size is null && IsWeak(answer))
            throw Unreadable("The source, or a proxy, decompresses this version and does not send the stored bytes.");
        if (size is not null && size != version.Listed.Size)
        {
            throw Unreadable($"The old store lists this version with {version.Listed.Size:N0} bytes, and answers with {size:N0}. "
                + "Check it there, and write it again.");
        }
    }

    // A store without versions may refuse the id "null".
    private async Task<RemoteCall> CallOfAsync(SourceVersion version, CancellationToken cancel)
    {
        RemoteCall call = RemoteCall.Of(version.Bucket, version.Listed.Key);
        if (!version.Listed.IsNull || await HasVersionsAsync(version.Bucket, cancel))
            call = call.With("versionId", version.Listed.Id);
        return version.Key is null ? call : WithKey(call, version.Key);
    }

    private RemoteCall WithKey(RemoteCall call, ClientKey key) => Line.IsPlain
        ? throw Unreadable("Nodes send the key of a client only over HTTPS. Give the remote an address with https.")
        : call.WithHeader($"{ClientKeyHeader}-algorithm", "AES256")
            .WithHeader($"{ClientKeyHeader}-key", Convert.ToBase64String(key.Bytes))
            .WithHeader($"{ClientKeyHeader}-key-md5", Convert.ToBase64String(MD5.HashData(key.Bytes)));

    // A HEAD that fails has no error code, so a missing key would look like a missing bucket, or like the 404 of a proxy.
    private async Task<RemoteResponse> HeadAsync(RemoteCall call, CancellationToken cancel)
    {
        RemoteResponse answer = await Line.SendAsync(call with { IsHead = true }, cancel);
        if (answer.IsOk || answer.Code is "NoSuchKey" or "NoSuchVersion")
            return answer;
        using RemoteResponse told = await Line.SendAsync(call with { BytesMax = 0 }, cancel);
        return told;
    }

    // R2 and Google Cloud Storage decompress an object with a Content-Encoding unless the request accepts that encoding. The
    // first request accepts none, because a proxy might otherwise compress a plain object.
    private async Task<RemoteResponse> StoredAsync(RemoteCall call, ulong? size, CancellationToken cancel)
    {
        RemoteResponse plain = await SendAsync(call);
        if (!plain.IsOk || (HasSize(plain) && !IsWeak(plain)))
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

        bool HasSize(RemoteResponse answer) => SizeOf(answer) is { } told && told == (size ?? told);

        Task<RemoteResponse> SendAsync(RemoteCall one)
            => one.IsHead ? HeadAsync(one with { IsHead = false }, cancel) : Line.SendAsync(one, cancel);
    }

    private async Task<RemoteResponse> RangeAsync(SourceVersion version, long offset, long length, CancellationToken cancel)
    {
        string range = string.Create(CultureInfo.InvariantCulture, $"{offset}-{offset + length - 1}");
        RemoteCall call = (await CallOfAsync(version, cancel)).WithHeader("range", $"bytes={range}") with { BytesMax = 0 };
        RemoteResponse answer = await StoredAsync(call, version.Listed.Size, cancel);
        try
        {
            await RequireAsync(answer, version, cancel);
            RequireSize(version, answer);

            // Without a size, only the end of the body shows that these are the stored bytes.
            bool fits = answer.Status == 206
                ? answer["Content-Range"]?.StartsWith($"bytes {range}/", StringComparison.Ordinal) == true
                : offset == 0 && (SizeOf(answer) is not null || length == (long)version.Listed.Size);
            return fits ? answer : throw Unreadable($"The old store answers with other bytes than the range {range}.");
        }
        catch
        {
            answer.Dispose();
            throw;
        }
    }

    private RemoteBody BodyOf(RemoteResponse answer, SourceVersion version, long offset, long length)
        => new(Line, answer, length, (done, cancel) => RangeAsync(version, offset + done, length - done, cancel));

    private async Task RequireAsync(RemoteResponse answer, SourceVersion version, CancellationToken cancel)
    {
        if (!answer.IsOk)
            throw await FaultAsync(answer, version.Bucket, "read", cancel);
        string etag = ETags.Bare(answer["ETag"] ?? "");
        bool isEmpty = version.Listed is { Size: 0, Etag: EmptyEtag or "" } && SizeOf(answer) == 0;
        if ((etag != version.Listed.Etag && !isEmpty)
            || (!IsCurrentOnly && answer["x-amz-version-id"] is { Length: > 0 } id && id != version.Listed.Id))
        {
            throw new RemoteStoreException(RemoteStoreFault.Gone,
                $"The old store lists this version with the ETag {version.Listed.Etag}, and now sends another version, "
                + $"with the ETag {RemoteResponse.Quote(etag)}.");
        }
    }

    // A fault is one of this version only if the store still lists the bucket.
    private async Task<RemoteStoreException> FaultAsync(RemoteResponse answer, string bucket, string what, CancellationToken cancel)
    {
        if (answer.Code is "NoSuchKey" or "NoSuchVersion" || answer["x-amz-delete-marker"] == "true")
            return new RemoteStoreException(RemoteStoreFault.Gone, "The old store no longer has this version.");
        bool isBusy = answer.Status is 408 or 429 or > 501 && answer.Code != "SlowDownRead";
        if (isBusy || answer.Code.Length == 0)
            return Line.Refusal(answer, $"{what} an object of the bucket {bucket}");
        await ListAsync(bucket, "", "", null, 1, cancel);
        if (answer.Status == 400 && answer.Words.Contains("encrypt", StringComparison.OrdinalIgnoreCase))
        {
            return new RemoteStoreException(
                RemoteStoreFault.NeedsKey,
                "A client has encrypted this version with its own key (SSE-C). After the cut, read it here once with that key.");
        }

        return Unreadable(answer switch
        {
            { Code: "InvalidObjectState" } => "The old store has archived this version. Restore it there.",
            { Status: 403 } => $"The key may not {what} this version in the old store: {answer.Words}. Give it that right.",
            _ => $"The old store fails to {what} this version: {answer.Words}. Look at its log.",
        });
    }

    // AWS leaves the count of tags out if the key may not read them, and some stores leave it out of every HEAD.
    private async Task TagsAsync(
        RemoteCall call, RemoteResponse answer, string bucket, bool isGet, VersionRow row, CancellationToken cancel)
    {
        bool hasTags = answer["x-amz-tagging-count"] is not (null or "0");
        if (!hasTags && _tagsSeen.TryGetValue(bucket, out long? seen)
            && (seen is null || ((isGet || answer.IsOfMinio) && Line.Time.GetElapsedTime(seen.Value) < TagRightLasts)))
            return;
        RemoteResponse tags = await Line.SendAsync(call.With("tagging"), cancel);
        if (tags is { IsOk: true, Document.Name: "Tagging" })
        {
            row.Tags.AddRange((tags.Document["TagSet"]?.All("Tag") ?? [])
                .Select(tag => new Pair { Name = tag.TextOf("Key") ?? "", Value = tag.TextOf("Value") ?? "" }));
            _tagsSeen[bucket] = Line.Time.GetTimestamp();
        }
        else if (!hasTags && tags.IsUnsupported && tags["x-amz-delete-marker"] is null)
        {
            _tagsSeen[bucket] = null;
        }
        else if (hasTags || tags.Code != "NoSuchTagSet")
        {
            throw await FaultAsync(tags, bucket, "read the tags of", cancel);
        }
    }

    private async Task RetentionAsync(
        RemoteCall call, RemoteResponse answer, SourceVersion version, VersionRow row, CancellationToken cancel)
    {
        (string? mode, string? until) = (answer["x-amz-object-lock-mode"], answer["x-amz-object-lock-retain-until-date"]);
        if (mode is null && await LockAsync(call, version, "retention", "Retention", cancel) is { } document)
            (mode, until) = (document.TextOf("Mode"), document.TextOf("RetainUntilDate"));
        if (string.IsNullOrEmpty(mode))
            return;
        row.Retention = LockModes.Parse(mode.ToUpperInvariant()) is { } known && HttpDate.TryParse(until, out long untilMs)
            ? new Retention { Mode = known, UntilMs = untilMs }
            : throw Unreadable($"The retention of this version cannot be read: {RemoteResponse.Quote($"{mode} {until}")}.");
    }

    private async Task HoldAsync(
        RemoteCall call, RemoteResponse answer, SourceVersion version, VersionRow row, CancellationToken cancel)
    {
        string? status = answer["x-amz-object-lock-legal-hold"];

        // Some stores say OFF here for every version that has no header, so only ON counts.
        if (status is null && (await LockAsync(call, version, "legal-hold", "LegalHold", cancel))?.TextOf("Status") == "ON")
            status = "ON";
        (row.LegalHold, row.LegalHoldKnown) = status?.ToUpperInvariant() switch
        {
            null or "" => (false, false),
            "ON" => (true, true),
            "OFF" => (false, true),
            _ => throw Unreadable($"The legal hold of this version cannot be read: {RemoteResponse.Quote(status)}."),
        };
    }

    // Stores leave the header of a lock out if the key may not read it, and a policy can grant that for some keys only.
    private async Task<XmlNode?> LockAsync(
        RemoteCall call, SourceVersion version, string name, string root, CancellationToken cancel)
    {
        if (!version.HasLocks)
            return null;
        RemoteResponse answer = await Line.SendAsync(call.With(name), cancel);
        if (answer.IsOk && answer.Document?.Name == root)
            return answer.Document;
        bool hasNone = answer.Code is "NoSuchObjectLockConfiguration" or "ObjectLockConfigurationNotFoundError"
            || (answer.Code == "InvalidRequest" && answer.Words.Contains("missing Object", StringComparison.OrdinalIgnoreCase));
        return hasNone ? null : throw await FaultAsync(answer, version.Bucket, $"read the {name.Replace('-', ' ')} of", cancel);
    }
}
