namespace Predastore.Http.Minio.Volume;

/// <summary>A version or delete marker in the <c>xl.meta</c> file of one drive.</summary>
/// <param name="Id">A UUID, or "null".</param>
/// <param name="ModifiedNs">Unix time.</param>
internal sealed record XlVersion(string Id, long ModifiedNs)
{
    /// <summary>How the names of <see cref="System"/> start.</summary>
    public const string Internal = "x-minio-internal-";

    public long ModifiedMs => Math.Max(0, ModifiedNs / 1_000_000);

    public bool IsDeleteMarker { get; init; }

    /// <summary>The bytes that are erasure-coded, after compression and encryption.</summary>
    public long StoredSize { get; init; }

    /// <summary>The bytes that a client gets.</summary>
    public long Size { get; init; }

    /// <summary>Includes the ETag, the tags and the locks. Names are in lower case.</summary>
    public Dictionary<string, string> Headers { get; init; } = [];

    /// <summary>MinIO's own fields, in the same form.</summary>
    public Dictionary<string, string> System { get; init; } = [];

    public IReadOnlyList<XlPart> Parts { get; init; } = [];

    /// <summary>The directory with the part files, beside <c>xl.meta</c>.</summary>
    public Guid DataDirectory { get; init; }

    /// <summary>
    /// The content of the only part file of a small object; empty if the parts are files, or if it was not read.
    /// </summary>
    public ReadOnlyMemory<byte> Inline { get; init; }

    /// <summary>
    /// If false, <see cref="Inline"/> counts only if there is no part file. Before release 2024-04-18, MinIO dropped its inline
    /// flag when the metadata of an object was replaced, and kept the data.
    /// </summary>
    public bool PrefersInline { get; init; }

    /// <summary>How much data is erasure-coded together. Each shard of such a block has one bit rot checksum.</summary>
    public int BlockBytes { get; init; }

    public int DataShards { get; init; }

    /// <summary>For each drive of the erasure set, the number of its shard from 0. It has K+M entries.</summary>
    public IReadOnlyList<int> Distribution { get; init; } = [];

    public bool IsCompressed { get; init; }

    /// <summary>"SSE-S3", "SSE-KMS" or "SSE-C"; null if it is not encrypted.</summary>
    public string? Encryption { get; init; }

    /// <summary>Why only MinIO can read this version, such as "in a remote tier"; null if it can be imported.</summary>
    public string? Unsupported { get; init; }
}

/// <summary>A part of a version. An object of one PUT has one part. Each part is compressed and encrypted by itself.</summary>
/// <param name="Number">As the client gave it.</param>
/// <param name="StoredSize">As <see cref="XlVersion.StoredSize"/>.</param>
/// <param name="Size">The bytes that a client gets.</param>
/// <param name="Index">The seek index of a large compressed part; else empty.</param>
internal sealed record XlPart(uint Number, long StoredSize, long Size, ReadOnlyMemory<byte> Index);
