using System.Text;
using Google.Protobuf;
using Microsoft.AspNetCore.WebUtilities;
using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;
using Predastore.Http.Minio.Volume;
using Predastore.Http.Protocol;
using Predastore.Http.Remotes;
using Predastore.Shards;

namespace Predastore.Http.Migration.Volume;

/// <summary>Converts the metadata of the versions on MinIO's drives.</summary>
internal static class VolumeHeaders
{
    private const int Trailing = 1, Multipart = 64, HasPartChecksums = 128, FullObject = 512, Md5Digits = 32, DoubtCharsMax = 600;

    /// <summary>
    /// The versions of a key, newest first. What cannot be served has a doubt. It is listed as an object even if it may be a
    /// delete marker, so that clients get 503, and not 404.
    /// </summary>
    public static List<ListedVersion> Listed(string bucket, StoredKey key, MinioKms kms)
    {
        List<ListedVersion> versions = [.. key.Versions.Select(version => Listed(bucket, key.Key, version, kms))];
        if (key.Damage is not { } damage)
            return versions;
        if (versions is [])
        {
            long modifiedMs = Math.Max(0, (key.Modified - DateTime.UnixEpoch.Ticks) / TimeSpan.TicksPerMillisecond);
            versions.Add(new ListedVersion { Key = key.Key, Id = VersionId.Null, ModifiedMs = modifiedMs });
        }

        return [Doubted(versions[0], DamageText(damage)), .. versions.Skip(1)];
    }

    public static string DamageText(string damage) => $"Its metadata cannot be read: {damage}. Restore that file.";

    public static ListedVersion Listed(string bucket, string key, VotedVersion voted, MinioKms kms)
    {
        XlVersion version = voted.Version;
        string etag = ETags.Bare(version.Headers.GetValueOrDefault("etag", ""));
        var listed = new ListedVersion
        {
            Key = key,
            Id = version.Id,
            DeleteMarker = version.IsDeleteMarker,
            Size = (ulong)version.Size,
            ModifiedMs = version.ModifiedMs,
            StorageClass = version.Headers.GetValueOrDefault("x-amz-storage-class") is { } name and not "STANDARD" ? name : "",

            // With SSE, the ETag of a single PUT is itself encrypted. Only SSE-S3 shows clients the MD5 inside.
            Etag = version.Encryption is not null && etag.Length > Md5Digits && !etag.Contains('-') ? etag[^Md5Digits..] : etag,

            // This cluster compresses at least as well, but never what clients see as SSE-KMS or SSE-C.
            StoredSize = version is { IsCompressed: true, Encryption: null or "SSE-S3" } ? (ulong)version.StoredSize : 0,
        };
        try
        {
            if (version is { Encryption: "SSE-S3" or "SSE-KMS", Unsupported: null, IsDeleteMarker: false })
            {
                var keys = new MinioKeys(bucket, key, version, kms, []);
                if (version.Encryption == "SSE-S3" && listed.Etag != etag)
                    listed.Etag = Convert.ToHexStringLower(keys.OpenEtag(MinioKms.Json(() => Convert.FromHexString(etag))));
            }
        }
        catch (InvalidDataException error)
        {
            return Doubted(listed, $"It cannot be decrypted: {error.Message}.");
        }

        return voted switch
        {
            { Doubt: { } doubt } => Doubted(listed, $"It is undecided: {doubt}. Bring MinIO's other drives back."),
            { Version: { Unsupported: { } state, IsDeleteMarker: false } }
                => Doubted(
                    listed, $"It is {state}. Copy it from the running MinIO with an S3 client, or use an online migration."),
            _ => listed,
        };
    }

    /// <param name="version">The version.</param>
    /// <param name="keys">Null if it is not encrypted.</param>
    /// <exception cref="RemoteStoreException">The retention is invalid.</exception>
    /// <exception cref="InvalidDataException">Its checksum cannot be decrypted.</exception>
    public static RemoteObject Read(XlVersion version, MinioKeys? keys)
    {
        const string Sse = "x-amz-server-side-encryption";
        Dictionary<string, string> headers =
            version.Headers.Where(one => !one.Key.StartsWith(Sse, StringComparison.Ordinal)).ToDictionary();
        if (version.Encryption == "SSE-KMS")
            (headers[Sse], headers[$"{Sse}-aws-kms-key-id"]) = ("aws:kms", $"arn:aws:kms:{MinioKeys.KmsKeyOf(version)}");
        RemoteObject found = RemoteHeaders.Read(
            headers.Select(header => (header.Key, header.Value)), headers.GetValueOrDefault, (ulong)version.Size) with
        {
            HasOpaqueEtag = keys is not null && (version.Encryption != "SSE-S3" || Header("etag").Contains('-')),
            IsAuthenticated = keys is not null,
            IsDecodedHere = version.Distribution.Count > 1 || version.IsCompressed || keys is not null,
        };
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
        byte[] checksum = Encoding.Latin1.GetBytes(version.System.GetValueOrDefault($"{XlVersion.Internal}crc", ""));
        row.Checksum = ChecksumOf(keys?.OpenChecksum(checksum) ?? checksum);
        return row.Checksum is null && checksum.Length > 0
            ? found with { Loss = $"{found.Loss} Its checksum is of an unknown kind, and was omitted.".TrimStart() }
            : found;

        string Header(string name) => headers.GetValueOrDefault(name, "");
    }

    private static ListedVersion Doubted(ListedVersion listed, string doubt)
        => new(listed) { DeleteMarker = false, Doubt = ShortText.Cut(SafeText.Line(doubt), DoubtCharsMax) };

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
