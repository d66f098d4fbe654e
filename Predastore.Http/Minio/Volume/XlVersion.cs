namespace Predastore.Http.Minio.Volume;

/// <summary>A version or delete marker in an <c>xl.meta</c> file.</summary>
/// <param name="Id">A UUID, or "null".</param>
/// <param name="ModifiedMs">Unix time.</param>
internal sealed record XlVersion(string Id, long ModifiedMs)
{
    public bool IsDeleteMarker { get; init; }

    public long Size { get; init; }

    /// <summary>Includes the ETag, the tags and the locks. Names are in lower case.</summary>
    public Dictionary<string, string> Headers { get; init; } = [];

    /// <summary>The S3 checksum in MinIO's encoding; empty if the version has none.</summary>
    public ReadOnlyMemory<byte> Checksum { get; init; }

    public IReadOnlyList<XlPart> Parts { get; init; } = [];

    /// <summary>The directory with the part files, beside <c>xl.meta</c>.</summary>
    public Guid DataDirectory { get; init; }

    /// <summary>The content of the only part file of a small object; empty if the parts are files.</summary>
    public ReadOnlyMemory<byte> Inline { get; init; }

    /// <summary>
    /// If false, <see cref="Inline"/> counts only if there is no part file. Before release 2024-04-18, MinIO dropped its inline
    /// flag when the metadata of an object was replaced, and kept the data.
    /// </summary>
    public bool PrefersInline { get; init; }

    /// <summary>How much data one bitrot checksum covers.</summary>
    public int BlockBytes { get; init; }

    /// <summary>Why only MinIO can read this version, such as "encrypted"; null if it can be imported.</summary>
    public string? Unsupported { get; init; }
}

/// <summary>A part of a version. An object of one PUT has one part.</summary>
internal sealed record XlPart(uint Number, long Size);
