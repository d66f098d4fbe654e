using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;
using Predastore.Http.Minio.Volume;
using Predastore.Testing;

namespace Predastore.Http.Tests.Minio.Volume;

/// <summary>What MinIO responded about a version. A delete marker has no ETag.</summary>
internal sealed record SampleVersion(
    string Bucket, string Key, string VersionId, long ModifiedMs, string? Etag, long Size, string? Sha256, string? Checksum,
    string? Tags, bool IsHeld, bool IsRetained);

/// <summary>The eight drives of a real MinIO, as <c>Samples/record.py</c> has recorded them.</summary>
internal sealed class MinioSample
{
    public const string JsonKeys = "2023-08-23", BinaryKeys = "2025-01-20";

    private static readonly MinioSample[] Both = [new(JsonKeys), new(BinaryKeys)];

    private readonly string _release;

    private MinioSample(string release)
    {
        _release = release;
        string path = Path.Join(Checkout.Root, "tests/Predastore.Http.Tests/Minio/Volume/Samples", $"{release}.tar.gz");
        using var archive = new TarReader(new GZipStream(File.OpenRead(path), CompressionMode.Decompress));
        while (archive.GetNextEntry() is { DataStream: { } content } entry)
            content.ReadExactly(Files[entry.Name] = new byte[entry.Length]);
        Versions = JsonSerializer.Deserialize<SampleVersion[]>(Files["responses.json"])!;
    }

    public static IReadOnlyList<MinioSample> All => Both;

    public static MinioKms Kms { get; } = MinioKms.TryParse("my-key:AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=")!;

    public static byte[] ClientKey => [.. Enumerable.Repeat((byte)'k', 32)];

    /// <summary>By their path in the archive. They must not be changed.</summary>
    public SortedDictionary<string, byte[]> Files { get; } = new(StringComparer.Ordinal);

    /// <summary>In the order of a listing.</summary>
    public IReadOnlyList<SampleVersion> Versions { get; }

    public static MinioSample Of(string release) => Both.Single(sample => sample._release == release);

    public static MinioKeys? KeysOf(string bucket, string key, XlVersion version)
        => version.Encryption is null ? null : new MinioKeys(bucket, key, version, Kms, ClientKey);

    /// <summary>The <c>xl.meta</c> files of a key, in the order of their set.</summary>
    public (string Drive, byte[] File)[] FilesOf(string bucket, string key) =>
    [
        .. Files.Where(file => file.Key[2..] == $"/{bucket}/{KeyTree.StoredName(key)}/xl.meta")
            .Select(file => (file.Key[..2], file.Value)),
    ];

    public XlVersion VersionOf(string bucket, string key) => XlMeta.Parse(FilesOf(bucket, key)[0].File).Versions[0];

    /// <summary>The stored bytes of one of MinIO's own objects.</summary>
    public byte[] SystemObject(string key)
    {
        XlVersion[] copies = [.. FilesOf(".minio.sys", key).Select(one => XlMeta.Parse(one.File).Versions[0])];
        return [.. copies.Index().OrderBy(copy => copy.Item.Distribution[copy.Index])
            .SelectMany(copy => copy.Item.Inline[HighwayHash.SizeBytes..].ToArray()).Take((int)copies[0].Size)];
    }

    public ScratchDrives Unpack()
    {
        var drives = new ScratchDrives();
        foreach ((string path, byte[] bytes) in Files)
            drives.Write(path, bytes);
        return drives;
    }
}
