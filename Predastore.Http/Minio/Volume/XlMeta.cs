using System.IO.Hashing;
using Predastore.Actors.Metadata;

namespace Predastore.Http.Minio.Volume;

/// <summary>
/// An <c>xl.meta</c> file, which has all versions of one key. After "XL2 " and the format 1.3 come MessagePack values:
/// <code>
/// binary   two format numbers, the number of versions, and for each version two binaries: a summary and a map
/// integer  the low 32 bits of the XXH64 of that binary
/// 1, map   only with inline data: version ID to the content of its part file
/// </code>
/// </summary>
/// <param name="Versions">Newest first.</param>
/// <param name="Digest">Changes with the metadata of any version.</param>
internal sealed record XlMeta(IReadOnlyList<XlVersion> Versions, ulong Digest)
{
    public const string FileName = "xl.meta";

    private const string Internal = "x-minio-internal-";
    private const int ObjectType = 1, MarkerType = 2, FormatMax = 3, PartsMax = 10_000, BlockBytesMax = 16 << 20;
    private const long PartBytesMax = 5L << 40;

    // How the name of an internal field starts, and what that means for the version.
    private static readonly (string Field, string State)[] UnsupportedStates =
    [
        ($"{Internal}server-side-encryption", "encrypted"), ($"{Internal}encrypted", "encrypted"),
        ($"{Internal}compression", "compressed"), ($"{Internal}transition-status", "in a remote tier"),
        ($"{Internal}purgestatus", "waiting for a replicated deletion"),
    ];

    private static ReadOnlySpan<byte> Magic => "XL2 \u0001\0\u0003\0"u8;

    /// <exception cref="InvalidDataException">The file is damaged, or has another format.</exception>
    public static XlMeta Parse(ReadOnlyMemory<byte> file)
    {
        Require(file.Span.StartsWith(Magic), "it does not have the format XL2 1.3");
        file = file[Magic.Length..];
        ReadOnlyMemory<byte> body = Take<ReadOnlyMemory<byte>>(ref file);
        ulong digest = XxHash64.HashToUInt64(body.Span);
        Require(Take<long>(ref file) == (uint)digest, "its checksum is wrong");
        Require(file.IsEmpty || Take<long>(ref file) == 1, "its inline data has an unknown format");
        PackedMap inline = file.IsEmpty ? new PackedMap() : PackedMap.Parse(file);

        _ = Take<long>(ref body);
        Require(Take<long>(ref body) <= FormatMax, "its versions have an unknown format");
        List<XlVersion> versions = [];
        for (long left = Take<long>(ref body); left > 0; left--)
        {
            _ = PackedMap.Take(ref body);
            if (VersionOf(PackedMap.Parse(Take<ReadOnlyMemory<byte>>(ref body)), inline) is { } version)
                versions.Add(version);
        }

        Require(versions.DistinctBy(version => version.Id).Count() == versions.Count, "it has a version ID twice");
        return new XlMeta(versions, digest);
    }

    // Returns null for an entry that only reminds MinIO to clean up a remote tier.
    private static XlVersion? VersionOf(PackedMap entry, PackedMap inline)
    {
        long type = entry.Number("Type");
        Require(type is ObjectType or MarkerType, $"it has a version of the unknown type {type}");
        PackedMap fields = entry.Map(type == ObjectType ? "V2Obj" : "DelObj");
        Dictionary<string, string> system = fields.Map("MetaSys").ToHeaders();
        Guid id = UuidOf(fields, "ID");
        var version = new XlVersion(id == Guid.Empty ? VersionId.Null : $"{id}", Math.Max(0, fields.Number("MTime") / 1_000_000))
        {
            Unsupported = Array.Find(UnsupportedStates, known => system.Any(
                one => one.Value.Length > 0 && one.Key.StartsWith(known.Field, StringComparison.Ordinal))).State,
        };
        if (type == MarkerType)
            return system.ContainsKey($"{Internal}free-version") ? null : version with { IsDeleteMarker = true };

        Require(
            (fields.Number("EcM"), fields.Number("EcN"), fields.Number("CSumAlgo")) == (1, 0, 1),
            "it is erasure-coded across several drives, or has an unknown bitrot checksum");
        Require(fields.Number("EcBSize") is > 0 and <= BlockBytesMax, "its block size is invalid");
        return version with
        {
            Size = fields.Number("Size"),
            Headers = fields.Map("MetaUsr").ToHeaders(),
            Checksum = fields.Map("MetaSys").Bytes($"{Internal}crc"),
            Parts = version.Unsupported is null ? PartsOf(fields) : [],
            DataDirectory = UuidOf(fields, "DDir"),
            Inline = inline.Bytes(version.Id),
            PrefersInline = id == Guid.Empty || system.ContainsKey($"{Internal}inline-data"),
            BlockBytes = (int)fields.Number("EcBSize"),
        };
    }

    private static XlPart[] PartsOf(PackedMap fields)
    {
        long[] numbers = fields.Numbers("PartNums"), sizes = fields.Numbers("PartSizes");
        Require(
            numbers.Length == sizes.Length && sizes.Length <= PartsMax && numbers.All(number => number is >= 0 and <= PartsMax)
                && sizes.All(size => size is >= 0 and <= PartBytesMax) && sizes.Sum() == fields.Number("Size"),
            "its parts do not add up to its size");
        return [.. numbers.Zip(sizes, (number, size) => new XlPart((uint)number, size))];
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
