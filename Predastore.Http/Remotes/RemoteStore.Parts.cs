using System.Globalization;
using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;
using Predastore.Http.Protocol;

namespace Predastore.Http.Remotes;

// Finds the part boundaries of a multipart object. A result is used only if it has as many parts as the ETag says, and their
// sizes add up to the object size.
public sealed partial class RemoteStore
{
    private const int PartsMax = 10_000, HeadsAtOnce = 8;

    // When MinIO encrypts a part, it adds this overhead to each block of 64 KiB.
    private const ulong MinioOverheadBytes = 32, MinioBlockBytes = (64 << 10) + MinioOverheadBytes;

    private volatile bool _lacksAttributes;

    /// <summary>The number, size and any checksum of each part, in order. Empty if the store does not report the parts.</summary>
    public async Task<IReadOnlyList<PartRow>> PartsAsync(RemoteVersion version, CancellationToken cancel)
    {
        if (version.Listed.PartsByEtag() is not (> 0 and var count))
            return [];
        RemoteCall call = await CallOfAsync(version, cancel);
        List<PartRow> parts = await ReadPartAttributesAsync(call, version, (int)count, cancel);
        if (IsConsistent(parts))
            return parts;
        if (parts.Count != (int)count)
            parts = [.. Enumerable.Range(1, (int)count).Select(number => new PartRow { Number = (uint)number })];

        // MinIO reports the on-disk sizes of encrypted or compressed parts.
        foreach (PartRow part in parts)
            part.Size -= Math.Min(part.Size, (part.Size + MinioBlockBytes - 1) / MinioBlockBytes * MinioOverheadBytes);
        if (count == 1)
            parts[0].Size = version.Listed.Size;
        return IsConsistent(parts)
            || (await ReadPartSizesAsync(call, version, parts, cancel) && IsConsistent(parts)) ? parts : [];

        bool IsConsistent(List<PartRow> all)
            => all.Count == (int)count && all.Sum(part => (decimal)part.Size) == version.Listed.Size;
    }

    private static PartRow PartOf(XmlNode part, uint number, ulong size) => new()
    {
        Number = number,
        Size = size,
        Checksum = ChecksumNames.All
            .Select(kind => part.TextOf(ChecksumNames.Element(kind)) is { } text ? RemoteHeaders.ChecksumOf(kind, text) : null)
            .FirstOrDefault(checksum => checksum is not null),
    };

    // Uses GetObjectAttributes. MinIO's IsTruncated is wrong if the part numbers have gaps, so the part count ends the loop. AWS
    // lists parts only if they have checksums.
    private async Task<List<PartRow>> ReadPartAttributesAsync(
        RemoteCall call, RemoteVersion version, int count, CancellationToken cancel)
    {
        List<PartRow> parts = [];
        call = call.With("attributes").WithHeader("x-amz-object-attributes", "ETag,ObjectParts")
            .WithHeader("x-amz-max-parts", "1000");
        for (int before = -1; !_lacksAttributes && parts.Count > before && parts.Count < count;)
        {
            before = parts.Count;
            RemoteCall page = before == 0 ? call
                : call.WithHeader("x-amz-part-number-marker", parts[^1].Number.ToString(CultureInfo.InvariantCulture));
            RemoteResponse response = await Connection.SendAsync(page with { BytesMax = 1 << 20 }, cancel);
            if (response.Status is 408 or 429 or 500 or > 501)
                throw await ClassifyErrorAsync(response, version.Bucket, "list the parts of", cancel);

            // A store that does not implement GetObjectAttributes may send the object itself.
            bool hasAttributes = response.Document?.Name.Contains("ObjectAttributes", StringComparison.Ordinal) == true;
            _lacksAttributes |= response.Status == 501 || (response.IsOk && !hasAttributes);
            if (!hasAttributes || ETags.Bare(response.Document!.TextOf("ETag") ?? version.Listed.Etag) != version.Listed.Etag)
                return [];
            foreach (XmlNode part in response.Document["ObjectParts"]?.All("Part") ?? [])
            {
                if (NumberOf(part.TextOf("PartNumber")) is not ({ } number and > 0 and <= PartsMax)
                    || NumberOf(part.TextOf("Size")) is not { } size || (parts.Count > 0 && number <= parts[^1].Number))
                    return [];
                parts.Add(PartOf(part, (uint)number, size));
            }
        }

        return parts;
    }

    // Sends a HEAD for each part. Returns false if the store does not report part sizes. The ranges must be contiguous, because
    // MinIO responds for a different part if the part numbers have gaps.
    private async Task<bool> ReadPartSizesAsync(
        RemoteCall call, RemoteVersion version, List<PartRow> parts, CancellationToken cancel)
    {
        ulong offset = 0;
        foreach (PartRow[] batch in parts.Chunk(HeadsAtOnce))
        {
            RemoteResponse[] responses = await Task.WhenAll(batch.Select(part
                => HeadAsync(call.With("partNumber", part.Number.ToString(CultureInfo.InvariantCulture)), cancel)));
            foreach ((PartRow part, RemoteResponse response) in batch.Zip(responses))
            {
                if (response.Status is 400 or 416 or 501)
                    return false;
                await RequireSameVersionAsync(response, version, cancel);
                if (NumberOf(response["Content-Length"]) is not { } size || (size > 0
                    && response["Content-Range"]?.StartsWith($"bytes {offset}-", StringComparison.Ordinal) == false))
                    return false;
                part.Size = size;
                offset += size;
            }
        }

        return true;
    }
}
