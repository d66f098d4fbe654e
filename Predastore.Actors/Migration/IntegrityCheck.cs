using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Apply;
using Predastore.Actors.Remotes;

namespace Predastore.Actors.Migration;

/// <summary>The result of comparing fetched data with the checksum or ETag that the source reported for it.</summary>
/// <param name="Digest">The ETag computed from the fetched data.</param>
/// <param name="Mismatch">What the data does not match: "ETag" or "checksum"; null if everything comparable is equal.</param>
/// <param name="SizeOnly">True if nothing but the size could be compared.</param>
internal sealed record IntegrityCheck(string Digest, string? Mismatch, bool SizeOnly)
{
    public const string OfEtag = "ETag";

    private const int Md5Digits = 32;

    /// <summary>Compares the data that was read.</summary>
    /// <param name="listed">The version.</param>
    /// <param name="source">Its headers.</param>
    /// <param name="parts">The parts as they were read, or the whole object as one part.</param>
    /// <param name="inParts">True if the parts have the same boundaries as in the source.</param>
    public static IntegrityCheck Of(ListedVersion listed, RemoteObject source, List<PartRow> parts, bool inParts)
    {
        inParts |= listed.PartsByEtag() == 1;
        string digest = inParts ? CommandApplier.EtagOf(parts) : parts[0].Etag;
        string md5 = listed.Etag.Split('-')[0];
        bool hasMd5 = !source.HasOpaqueEtag && md5.Length == Md5Digits && md5.All(char.IsAsciiHexDigit)
            && inParts == listed.Etag.Contains('-', StringComparison.Ordinal);

        Checksum? expected = source.Headers.Checksum;
        Checksum? actual = expected switch
        {
            null => null,
            { Type: ChecksumType.ChecksumComposite } when !inParts => null,
            { Type: ChecksumType.ChecksumFullObject } when parts.Count == 1 => parts[0].Checksum,
            _ => MultipartChecksum.Of(
                new UploadRow { ChecksumAlgorithm = expected.Algorithm, ChecksumType = expected.Type }, parts, FeatureLevels.Max),
        };

        // A matching checksum proves the data, however the ETag was computed.
        string? differs = null;
        if (actual is not null && actual.Value != expected!.Value)
            differs = "checksum";
        else if (actual is null && hasMd5 && !Preconditioning.SameEtag(digest, listed.Etag))
            differs = OfEtag;
        return new IntegrityCheck(digest, differs, SizeOnly: actual is null && !hasMd5 && listed.Size > 0);
    }
}
