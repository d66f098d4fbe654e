using System.Globalization;
using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Http.Protocol;

namespace Predastore.Http.Remotes;

// Finds the parts of a version. An answer counts only if it has as many parts as the ETag says, and their sizes add up.
public sealed partial class RemoteStore
{
    private const int PartsMax = 10_000, HeadsAtOnce = 8;

    // MinIO adds so many bytes to each piece of this size when it encrypts a part.
    private const ulong SealBytes = 32, SealedPieceBytes = (64 << 10) + SealBytes;

    private volatile bool _lacksAttributes;

    /// <inheritdoc/>
    public async Task<IReadOnlyList<PartRow>> PartsAsync(SourceVersion version, CancellationToken cancel)
    {
        if (version.Listed.PartsByEtag() is not (> 0 and var count))
            return [];
        RemoteCall call = await CallOfAsync(version, cancel);
        List<PartRow> parts = await NamedPartsAsync(call, version, (int)count, cancel);
        if (Fits(parts))
            return parts;
        if (parts.Count != (int)count)
            parts = [.. Enumerable.Range(1, (int)count).Select(number => new PartRow { Number = (uint)number })];

        // MinIO tells the sizes that encrypted or compressed parts have on its disks.
        foreach (PartRow part in parts)
            part.Size -= Math.Min(part.Size, (part.Size + SealedPieceBytes - 1) / SealedPieceBytes * SealBytes);
        if (count == 1)
            parts[0].Size = version.Listed.Size;
        return Fits(parts) || (await AskSizesAsync(call, version, parts, cancel) && Fits(parts)) ? parts : [];

        bool Fits(List<PartRow> all) => all.Count == (int)count && all.Sum(part => (decimal)part.Size) == version.Listed.Size;
    }

    private static PartRow PartOf(XmlNode part, uint number, ulong size) => new()
    {
        Number = number,
        Size = size,
        Checksum = ChecksumNames.All
            .Select(kind => part.TextOf(ChecksumNames.Element(kind)) is { } text ? RemoteHeaders.ChecksumOf(kind, text) : null)
            .FirstOrDefault(checksum => checksum is not null),
    };

    // MinIO's IsTruncated is wrong if the numbers have gaps, so the count decides. AWS names parts only if they have checksums.
    private async Task<List<PartRow>> NamedPartsAsync(RemoteCall call, SourceVersion version, int count, CancellationToken cancel)
    {
        List<PartRow> parts = [];
        call = call.With("attributes").WithHeader("x-amz-object-attributes", "ETag,ObjectParts")
            .WithHeader("x-amz-max-parts", "1000");
        for (int before = -1; !_lacksAttributes && parts.Count > before && parts.Count < count;)
        {
            before = parts.Count;
            RemoteCall page = before == 0 ? call
                : call.WithHeader("x-amz-part-number-marker", parts[^1].Number.ToString(CultureInfo.InvariantCulture));
            RemoteResponse answer = await Line.SendAsync(page with { BytesMax = 1 << 20 }, cancel);
            if (answer.Status is 408 or 429 or 500 or > 501)
                throw await FaultAsync(answer, version.Bucket, "name the parts of", cancel);

            // A store that does not know the question may send the object.
            bool isAnswer = answer.Document?.Name.Contains("ObjectAttributes", StringComparison.Ordinal) == true;
            _lacksAttributes |= answer.Status == 501 || (answer.IsOk && !isAnswer);
            if (!isAnswer || ETags.Bare(answer.Document!.TextOf("ETag") ?? version.Listed.Etag) != version.Listed.Etag)
                return [];
            foreach (XmlNode part in answer.Document["ObjectParts"]?.All("Part") ?? [])
            {
                if (NumberOf(part.TextOf("PartNumber")) is not ({ } number and > 0 and <= PartsMax)
                    || NumberOf(part.TextOf("Size")) is not { } size || (parts.Count > 0 && number <= parts[^1].Number))
                    return [];
                parts.Add(PartOf(part, (uint)number, size));
            }
        }

        return parts;
    }

    // False if the store does not tell. The ranges must follow each other, because with gaps MinIO answers for another part.
    private async Task<bool> AskSizesAsync(RemoteCall call, SourceVersion version, List<PartRow> parts, CancellationToken cancel)
    {
        ulong offset = 0;
        foreach (PartRow[] some in parts.Chunk(HeadsAtOnce))
        {
            RemoteResponse[] answers = await Task.WhenAll(some.Select(part
                => HeadAsync(call.With("partNumber", part.Number.ToString(CultureInfo.InvariantCulture)), cancel)));
            foreach ((PartRow part, RemoteResponse answer) in some.Zip(answers))
            {
                if (answer.Status is 400 or 416 or 501)
                    return false;
                await RequireAsync(answer, version, cancel);
                if (NumberOf(answer["Content-Length"]) is not { } size || (size > 0
                    && answer["Content-Range"]?.StartsWith($"bytes {offset}-", StringComparison.Ordinal) == false))
                    return false;
                part.Size = size;
                offset += size;
            }
        }

        return true;
    }
}
