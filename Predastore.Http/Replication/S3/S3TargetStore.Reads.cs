using System.Globalization;
using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;
using Predastore.Actors.Replication.S3;
using Predastore.Http.Protocol;
using Predastore.Http.Remotes;
using Predastore.Shards;

namespace Predastore.Http.Replication.S3;

// Reads versions and uploads.
public sealed partial class S3TargetStore
{
    private const int PartsMax = 10_000, PartsBytesMax = 1 << 20;

    /// <inheritdoc/>
    public async Task<VersionRow?> HeadAsync(S3TargetObjectName name, CancellationToken cancel)
    {
        RemoteResponse response = await AskAsync(S3TargetRequests.CallOf(name) with { IsHead = true }, cancel);
        if (response.Status is 404 or 405 && response["x-amz-delete-marker"] == "true")
            return new VersionRow { Key = name.Key, DeleteMarker = true, ForeignId = name.Id ?? IdOf(response) };

        // A target that has replaced another may reject the format of the old version ids.
        if (response.Status == 404 || RemoteStore.IsBadName(response) || (response.Status == 400 && name.Id is not null))
            return null;

        // A target refuses HEAD for an object with SSE-C, so another writer has created this one.
        if (response.Status == 400)
            return new VersionRow { Key = name.Key, ForeignId = IdOf(response) };
        return response.IsOk ? RowOf(response, name) : throw await FaultAsync(response, name, "read an object", cancel);
    }

    /// <inheritdoc/>
    public async Task<Stream> ReadAsync(string bucket, VersionRow head, PartRow? part, CancellationToken cancel)
    {
        var version = new RemoteVersion(
            bucket, new ListedVersion { Key = head.Key, Id = head.ForeignId, Size = head.Size, Etag = head.Etag }, false);
        (ulong offset, ulong length) = part is null ? (0, head.Size) : (part.Offset, part.Size);
        return new GuardedBody(await GuardAsync(_reader.ReadAsync(version, (long)offset, (long)length, cancel)));
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<Pair>> TagsAsync(S3TargetObjectName name, CancellationToken cancel)
    {
        RemoteResponse response = await AskAsync(S3TargetRequests.CallOf(name).With("tagging"), cancel);
        return TagsOf(response) ?? throw await FaultAsync(response, name, "read the tags of an object", cancel);
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<PartRow>?> PartsAsync(S3TargetObjectName name, string upload, CancellationToken cancel)
    {
        List<PartRow> parts = [];
        RemoteCall call = S3TargetRequests.CallOf(name).With("uploadId", upload) with { BytesMax = PartsBytesMax };
        for (uint after = 0; ; after = parts[^1].Number)
        {
            RemoteResponse response = await AskAsync(call.With("part-number-marker", after == 0 ? null : $"{after}"), cancel);
            if (response.Code is "NoSuchUpload" or "NoSuchKey" || response.IsUnsupported)
                return null;
            if (response is not { IsOk: true, Document: { Name: "ListPartsResult" } page })
                throw await FaultAsync(response, name, "list the parts of an upload", cancel);

            AddParts(page, parts);
            if (page.TextOf("IsTruncated") != "true" || (parts.LastOrDefault()?.Number ?? 0) == after)
                return parts;
        }
    }

    /// <summary>Null if the response does not contain them.</summary>
    internal static List<Pair>? TagsOf(RemoteResponse response)
        => response is { IsOk: true, Document.Name: "Tagging" } or { Code: "NoSuchTagSet" }
            ? [.. (response.Document?["TagSet"]?.All("Tag") ?? [])
                .Select(tag => new Pair { Name = tag.TextOf("Key") ?? "", Value = tag.TextOf("Value") ?? "" })]
            : null;

    /// <summary>Skips a part that cannot be parsed, so that it is sent again.</summary>
    internal void AddParts(XmlNode page, List<PartRow> parts)
    {
        foreach (XmlNode part in page.All("Part"))
        {
            if (NumberOf(part.TextOf("PartNumber")) is { } number and <= PartsMax
                && number > (parts.LastOrDefault()?.Number ?? 0)
                && NumberOf(part.TextOf("Size")) is { } size && EtagOf(part.TextOf("ETag")) is { Length: > 0 } etag)
                parts.Add(new PartRow { Number = (uint)number, Size = size, Etag = etag });
        }
    }

    /// <summary>Parses the response to HEAD.</summary>
    internal VersionRow RowOf(RemoteResponse response, S3TargetObjectName name)
    {
        VersionRow row = RemoteHeaders.Read(response, NumberOf(response["Content-Length"]) ?? 0).Headers;
        (row.Key, row.ForeignId, row.Etag) = (name.Key, name.Id ?? IdOf(response), EtagOf(response["ETag"]));
        row.Attributes.SseS3 = IsEncrypted(response);
        row.LegalHold = string.Equals(response["x-amz-object-lock-legal-hold"], "ON", StringComparison.OrdinalIgnoreCase);
        if (LockModes.Parse(response["x-amz-object-lock-mode"]?.ToUpperInvariant()) is { } mode
            && HttpDate.TryParse(response["x-amz-object-lock-retain-until-date"], out long untilMs))
            row.Retention = new Retention { Mode = mode, UntilMs = untilMs };
        return row;
    }

    private static ulong? NumberOf(string? text)
        => ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ulong number) ? number : null;

    private sealed class GuardedBody(Stream body) : ForwardStream
    {
        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
            => await GuardAsync(body.ReadAsync(buffer, cancellationToken).AsTask());

        protected override void Dispose(bool disposing)
        {
            if (disposing)
                body.Dispose();
            base.Dispose(disposing);
        }
    }
}
