using System.Globalization;
using System.IO.Hashing;
using Predastore.Actors.Metadata;
using Predastore.Shards.Codec;

namespace Predastore.Http.Minio.Volume;

/// <summary>
/// An <c>xl.meta</c> file, which has all versions of one key on one drive. After "XL2 " and the format 1.3 come MessagePack
/// values: <code>
/// binary   two format numbers, the number of versions, and for each version two binaries: a summary and a map
/// integer  the low 32 bits of the XXH64 of that binary
/// 1, map   only with inline data: version ID to the content of its part file
/// </code>
/// </summary>
/// <param name="Versions">Newest first.</param>
internal sealed record XlMeta(IReadOnlyList<XlVersion> Versions)
{
    public const string FileName = "xl.meta";
    public const int FileBytesMax = 512 << 20, PartsMax = 10_000, ShardsMax = ReedSolomon.CellsMax;
    public const long PartBytesMax = 5L << 40;

    /// <summary>A read keeps a table for each of its blocks, so tiny blocks would take far more memory than their data.</summary>
    public const int BlockBytesMin = 1 << 10, BlockBytesMax = 16 << 20;

    private const string Internal = XlVersion.Internal, Sse = $"{Internal}server-side-encryption-";
    private const int ObjectType = 1, MarkerType = 2, LegacyType = 3, FormatMax = 3;

    private static readonly (string Kind, string Field)[] EncryptionKinds =
        [("SSE-S3", $"{Sse}s3-sealed-key"), ("SSE-KMS", $"{Sse}kms-sealed-key"), ("SSE-C", $"{Sse}sealed-key")];

    /// <summary>What a drive has of a key that it does not know.</summary>
    public static XlMeta None { get; } = new([]);

    /// <summary>True if MinIO was still refilling the drive. It does that version by version, so the file may lack any.</summary>
    public bool IsPartial { get; init; }

    private static ReadOnlySpan<byte> Magic => "XL2 \u0001\0\u0003\0"u8;

    /// <summary>The name of the field that has the encrypted object key of a version.</summary>
    public static string SealedKeyField(string encryption) => Array.Find(EncryptionKinds, one => one.Kind == encryption).Field;

    /// <summary>The start of a file, which <see cref="Parse"/> accepts too.</summary>
    /// <exception cref="InvalidDataException">The file is damaged, or has another format.</exception>
    public static ReadOnlyMemory<byte> WithoutInlineData(ReadOnlyMemory<byte> file) => file[..^Split(file).Inline.Length];

    /// <exception cref="InvalidDataException">The file is damaged, or has another format.</exception>
    public static XlMeta Parse(ReadOnlyMemory<byte> file)
    {
        (ReadOnlyMemory<byte> body, ReadOnlyMemory<byte> rest) = Split(file);
        Require(rest.IsEmpty || Take<long>(ref rest) == 1, "its inline data has an unknown format");
        PackedMap inline = rest.IsEmpty ? new PackedMap() : PackedMap.Parse(rest);

        _ = Take<long>(ref body);
        Require(Take<long>(ref body) <= FormatMax, "its versions have an unknown format");
        List<XlVersion> versions = [];
        long count = Take<long>(ref body);
        for (long left = count; left > 0; left--)
        {
            _ = PackedMap.Take(ref body);
            if (VersionOf(PackedMap.Parse(Take<ReadOnlyMemory<byte>>(ref body)), inline) is { } version)
                versions.Add(version);
        }

        Require(count >= 0 && body.IsEmpty, "its number of versions is wrong");
        Require(versions.DistinctBy(version => version.Id).Count() == versions.Count, "it has a version ID twice");
        return new XlMeta(versions);
    }

    private static (ReadOnlyMemory<byte> Body, ReadOnlyMemory<byte> Inline) Split(ReadOnlyMemory<byte> file)
    {
        Require(file.Span.StartsWith(Magic), file.Span.StartsWith("XL2 "u8)
            ? "it has another format than XL2 1.3, which MinIO has written since November 2021"
            : "it does not have the format XL2 1.3");
        file = file[Magic.Length..];
        ReadOnlyMemory<byte> body = Take<ReadOnlyMemory<byte>>(ref file);
        Require(Take<long>(ref file) == (uint)XxHash64.HashToUInt64(body.Span), "its checksum is wrong");
        return (body, file);
    }

    // Returns null for an entry that only reminds MinIO to clean up a remote tier.
    private static XlVersion? VersionOf(PackedMap entry, PackedMap inline)
    {
        long type = entry.Number("Type");
        Require(type != LegacyType, "it has a version in MinIO's old format xl.json");
        Require(type is ObjectType or MarkerType, $"it has a version of the unknown type {type}");
        PackedMap fields = entry.Map(type == ObjectType ? "V2Obj" : "DelObj");
        Dictionary<string, string> system = fields.Map("MetaSys").ToHeaders();
        Guid id = UuidOf(fields, "ID");
        var version = new XlVersion(id == Guid.Empty ? VersionId.Null : $"{id}", fields.Number("MTime"))
        {
            System = system,
            IsCompressed = system.ContainsKey($"{Internal}compression"),
            Encryption = Array.Find(EncryptionKinds, kind => system.ContainsKey(kind.Field)).Kind,
        };
        version = version with { Unsupported = WhyUnsupported(version) };
        if (type == MarkerType)
            return system.ContainsKey($"{Internal}free-version") ? null : version with { IsDeleteMarker = true };

        (long data, long parity, long[] places) = (fields.Number("EcM"), fields.Number("EcN"), fields.Numbers("EcDist"));
        Require(
            data is > 0 and <= ShardsMax && parity >= 0 && data + parity == places.Length
                && places.Length <= ShardsMax && places.Order().Index().All(one => one.Item == one.Index + 1),
            "its erasure coding is invalid");
        Require(fields.Number("CSumAlgo") == 1, "it has an unknown bit rot checksum");
        Require(fields.Number("EcBSize") is >= BlockBytesMin and <= BlockBytesMax, "its block size is invalid");
        XlPart[] parts = PartsOf(fields, version);
        return version with
        {
            StoredSize = fields.Number("Size"),
            Size = parts.Sum(part => part.Size),
            Headers = fields.Map("MetaUsr").ToHeaders(),
            Parts = parts,
            DataDirectory = UuidOf(fields, "DDir"),
            Inline = inline.Bytes(version.Id),
            PrefersInline = id == Guid.Empty || system.ContainsKey($"{Internal}inline-data"),
            BlockBytes = (int)fields.Number("EcBSize"),
            DataShards = (int)data,

            // EcIndex is never used. A copy that replaces the metadata renumbers it, and leaves the shards where they are.
            Distribution = [.. places.Select(place => (int)place - 1)],
        };
    }

    private static string? WhyUnsupported(XlVersion version)
    {
        string Field(string name) => version.System.GetValueOrDefault(name, "");
        bool hasSeal = version.System.Any(one => one.Value.Length > 0 && one.Key.StartsWith(Sse, StringComparison.Ordinal));
        if (Field($"{Internal}transition-status").Length > 0)
            return "in a remote tier";
        if (Field($"{Internal}purgestatus").Length > 0)
            return "waiting for a replicated deletion";
        if (version.IsCompressed && Field($"{Internal}compression") is not ("klauspost/compress/s2" or "golang/snappy/LZ77"))
            return "compressed with an unknown algorithm";
        return hasSeal && (version.Encryption is null || Field($"{Sse}seal-algorithm") != MinioKeys.SealAlgorithm)
            ? "encrypted with an old cipher"
            : null;
    }

    private static XlPart[] PartsOf(PackedMap fields, XlVersion version)
    {
        long[] numbers = fields.Numbers("PartNums"), stored = fields.Numbers("PartSizes"), sizes = fields.Numbers("PartASizes");
        Require(
            numbers.Length == stored.Length && stored.Length <= PartsMax && numbers.All(number => number is >= 0 and <= PartsMax)
                && stored.All(size => size is >= 0 and <= PartBytesMax) && stored.Sum() == fields.Number("Size"),
            "its parts do not add up to its size");
        if (!version.IsCompressed)
        {
            sizes = version.Encryption is null ? stored : Array.ConvertAll(stored, Dare.PlainSize);
        }
        else if (numbers.Length == 1 && long.TryParse(
            version.System.GetValueOrDefault($"{Internal}actual-size"), CultureInfo.InvariantCulture, out long actual))
        {
            sizes = [actual];
        }

        Require(sizes.Length == stored.Length && sizes.All(size => size is >= 0 and <= PartBytesMax), "a part has no valid size");
        ReadOnlyMemory<byte>[] indexes = fields.Binaries("PartIdx");
        return [.. numbers.Select(
            (number, at) => new XlPart((uint)number, stored[at], sizes[at], indexes.ElementAtOrDefault(at)))];
    }

    private static Guid UuidOf(PackedMap fields, string name) => fields.Bytes(name) is { Length: 16 } bytes
        ? new Guid(bytes.Span, bigEndian: true)
        : throw new InvalidDataException($"{name} is not a UUID");

    private static T Take<T>(ref ReadOnlyMemory<byte> bytes) => PackedMap.As<T>(PackedMap.Take(ref bytes));

    private static void Require(bool condition, string problem)
    {
        if (!condition)
            throw new InvalidDataException(problem);
    }
}
