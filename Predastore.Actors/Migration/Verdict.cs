using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Apply;

namespace Predastore.Actors.Migration;

/// <summary>Whether the bytes that came are those that the old store has promised.</summary>
/// <param name="Digest">Names the bytes that came.</param>
/// <param name="Differs">What they do not match: "ETag" or "checksum"; null if all that could be compared is equal.</param>
/// <param name="SizeOnly">True if nothing but the size could be compared.</param>
internal sealed record Verdict(string Digest, string? Differs, bool SizeOnly)
{
    private const int Md5Digits = 32;

    /// <summary>Judges what was read.</summary>
    /// <param name="listed">The version.</param>
    /// <param name="told">Its headers.</param>
    /// <param name="read">Its parts as they came, or all of it as one.</param>
    /// <param name="inParts">True if those are the parts of the old store.</param>
    public static Verdict Of(ListedVersion listed, SourceObject told, List<PartRow> read, bool inParts)
    {
        inParts |= listed.PartsByEtag() == 1;
        string digest = inParts ? CommandApplier.EtagOf(read) : read[0].Etag;
        string md5 = listed.Etag.Split('-')[0];
        bool hasMd5 = !told.HasOpaqueEtag && md5.Length == Md5Digits && md5.All(char.IsAsciiHexDigit)
            && inParts == listed.Etag.Contains('-', StringComparison.Ordinal);

        Checksum? promised = told.Headers.Checksum;
        Checksum? found = promised switch
        {
            null => null,
            { Type: ChecksumType.ChecksumComposite } when !inParts => null,
            { Type: ChecksumType.ChecksumFullObject } when read.Count == 1 => read[0].Checksum,
            _ => MultipartChecksum.Of(
                new UploadRow { ChecksumAlgorithm = promised.Algorithm, ChecksumType = promised.Type }, read, FeatureLevels.Max),
        };

        // A checksum that matches proves the bytes, whatever the ETag was made of.
        string? differs = found is not null
            ? found.Value == promised!.Value ? null : "checksum"
            : hasMd5 && !Preconditioning.SameEtag(digest, listed.Etag) ? "ETag" : null;
        return new Verdict(digest, differs, SizeOnly: found is null && !hasMd5 && listed.Size > 0);
    }
}
