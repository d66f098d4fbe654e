using Google.Protobuf;
using Microsoft.AspNetCore.WebUtilities;
using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;
using Predastore.Http.Minio.Volume;
using Predastore.Http.Protocol;
using Predastore.Http.Remotes;

namespace Predastore.Http.Migration.Volume;

/// <summary>Converts the metadata of a version in a MinIO volume.</summary>
internal static class VolumeHeaders
{
    private const int Trailing = 1, Multipart = 64, HasPartChecksums = 128, FullObject = 512;

    public static ListedVersion Listed(string key, XlVersion version) => new()
    {
        Key = key,
        Id = version.Id,
        DeleteMarker = version.IsDeleteMarker,
        Size = (ulong)Math.Max(0, version.Size),
        Etag = ETags.Bare(version.Headers.GetValueOrDefault("etag", "")),
        ModifiedMs = version.ModifiedMs,
        StorageClass = version.Headers.GetValueOrDefault("x-amz-storage-class") is { } name and not "STANDARD" ? name : "",
    };

    /// <exception cref="RemoteStoreException">The retention is invalid.</exception>
    public static RemoteObject Read(XlVersion version)
    {
        Dictionary<string, string> headers = version.Headers;
        RemoteObject found = RemoteHeaders.Read(
            headers.Select(header => (header.Key, header.Value)), headers.GetValueOrDefault, (ulong)version.Size);
        VersionRow row = found.Headers;
        foreach (QueryStringEnumerable.EncodedNameValuePair tag in new QueryStringEnumerable(Header("x-amz-tagging")))
            row.Tags.Add(new Pair { Name = tag.DecodeName().ToString(), Value = tag.DecodeValue().ToString() });
        if (Header("x-amz-object-lock-mode") is { Length: > 0 } mode)
        {
            row.Retention = LockModes.Parse(mode.ToUpperInvariant()) is { } known
                && HttpDate.TryParse(Header("x-amz-object-lock-retain-until-date"), out long untilMs)
                ? new Retention { Mode = known, UntilMs = untilMs }
                : throw new RemoteStoreException(RemoteStoreFault.Unreadable, "Its retention is invalid. Set it again in MinIO.");
        }

        string hold = Header("x-amz-object-lock-legal-hold");
        (row.LegalHold, row.LegalHoldKnown) = (hold.Equals("ON", StringComparison.OrdinalIgnoreCase), hold.Length > 0);
        row.Checksum = ChecksumOf(version.Checksum.Span);
        return row.Checksum is null && !version.Checksum.IsEmpty
            ? found with { Loss = $"{found.Loss} Its checksum is of an unknown kind, and was omitted.".TrimStart() }
            : found;

        string Header(string name) => headers.GetValueOrDefault(name, "");
    }

    // A varint with flags, and the digest. The digests of the parts may follow, but the copy computes those again.
    private static Checksum? ChecksumOf(ReadOnlySpan<byte> stored)
    {
        (int flags, int start) = stored switch
        {
            [< 0x80 and var only, ..] => (only, 1),
            [var low, < 0x80 and var high, ..] => ((low & 0x7F) | (high << 7), 2),
            _ => (0, 0),
        };
        (ChecksumAlgorithm algorithm, int size) = (flags & ~(Trailing | Multipart | HasPartChecksums | FullObject)) switch
        {
            2 => (ChecksumAlgorithm.ChecksumSha256, 32),
            4 => (ChecksumAlgorithm.ChecksumSha1, 20),
            8 => (ChecksumAlgorithm.ChecksumCrc32, 4),
            16 => (ChecksumAlgorithm.ChecksumCrc32C, 4),
            256 => (ChecksumAlgorithm.ChecksumCrc64Nvme, 8),
            _ => (ChecksumAlgorithm.ChecksumNone, 0),
        };
        bool isComposite = (flags & (Multipart | FullObject)) == Multipart && algorithm != ChecksumAlgorithm.ChecksumCrc64Nvme;
        return size == 0 || stored.Length < start + size ? null : new Checksum
        {
            Algorithm = algorithm,
            Type = isComposite ? ChecksumType.ChecksumComposite : ChecksumType.ChecksumFullObject,
            Value = ByteString.CopyFrom(stored.Slice(start, size)),
        };
    }
}
