using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;

namespace Predastore.Http.Operations;

/// <summary>Which checksum algorithms may be stored, and how those of parts become one of the object.</summary>
internal static class ChecksumChoice
{
    private const ChecksumAlgorithm LastOfLevel1 = ChecksumAlgorithm.ChecksumSha256;

    /// <summary>The algorithm of a name in a header.</summary>
    /// <exception cref="S3Exception">InvalidRequest.</exception>
    public static ChecksumAlgorithm Parse(S3Request request, string name)
    {
        if (ChecksumNames.TryParse(name, out ChecksumAlgorithm algorithm) && IsAllowed(request, algorithm))
            return algorithm;
        IEnumerable<string> valid = ChecksumNames.All.Where(known => IsAllowed(request, known)).Select(ChecksumNames.Name);
        throw S3Error.InvalidRequest.Because(
            $"Checksum algorithm provided is unsupported. Please try again with any of the valid types: [{string.Join(", ", valid)}]");
    }

    /// <summary>
    /// The algorithm for a body without a checksum: the one that an SDK says it uses, and lost on the way, else CRC64NVME as in S3.
    /// </summary>
    public static ChecksumAlgorithm OfSdk(S3Request request)
        => request.Header("x-amz-sdk-checksum-algorithm") is { } name && ChecksumNames.TryParse(name, out ChecksumAlgorithm algorithm)
            && IsAllowed(request, algorithm)
            ? algorithm
            : ChecksumAlgorithm.ChecksumCrc64Nvme;

    /// <summary>Refuses a checksum that rows must not hold yet.</summary>
    /// <exception cref="S3Exception">InvalidRequest.</exception>
    public static void Require(S3Request request, ChecksumAlgorithm algorithm)
    {
        if (!IsAllowed(request, algorithm))
            throw S3Error.InvalidRequest.Because($"The checksum algorithm of {ChecksumNames.Header(algorithm)} is not supported.");
    }

    /// <summary>The type that a multipart upload gets: CRCs can be joined to that of the object, hashes cannot.</summary>
    /// <param name="algorithm">Of the upload.</param>
    /// <param name="asked">The text of <c>x-amz-checksum-type</c>; null if there is none.</param>
    /// <exception cref="S3Exception">InvalidRequest.</exception>
    public static ChecksumType TypeOf(ChecksumAlgorithm algorithm, string? asked)
    {
        bool hasFullObject = ChecksumHash.CrcOf(algorithm) is not null;
        bool hasComposite = algorithm != ChecksumAlgorithm.ChecksumCrc64Nvme;
        if (asked is null)
            return hasComposite ? ChecksumType.ChecksumComposite : ChecksumType.ChecksumFullObject;
        ChecksumType type = ParseType(asked);
        return (type == ChecksumType.ChecksumComposite ? hasComposite : hasFullObject)
            ? type
            : throw S3Error.InvalidRequest.Because(
                $"The {asked} checksum type cannot be used with the {ChecksumNames.Name(algorithm).ToLowerInvariant()} checksum algorithm.");
    }

    /// <summary>Reads <c>x-amz-checksum-type</c>.</summary>
    /// <exception cref="S3Exception">InvalidRequest.</exception>
    public static ChecksumType ParseType(string text) => text switch
    {
        "COMPOSITE" => ChecksumType.ChecksumComposite,
        "FULL_OBJECT" => ChecksumType.ChecksumFullObject,
        _ => throw S3Error.InvalidRequest.Because("Value for x-amz-checksum-type header is invalid."),
    };

    private static bool IsAllowed(S3Request request, ChecksumAlgorithm algorithm)
        => algorithm <= LastOfLevel1 || request.Store.FeatureLevel >= Feature.AllChecksums;
}
