using Predastore.Actors.Metadata;
using Predastore.Http.Policies;
using Predastore.Http.Requests.Encryption;
using Predastore.Http.Settings;

namespace Predastore.Http.Requests.Rights;

/// <summary>
/// A part cannot say how its object is encrypted, tagged or locked. So policies judge the parts and the end of an upload by what
/// began it.
/// </summary>
internal static class UploadFacts
{
    /// <summary>What the row of a new upload keeps of its request; null while older nodes may be in the cluster.</summary>
    public static FirstHeaders? HeadersOf(S3Request request) => request.Store.FeatureLevel < Feature.UploadHeaders ? null : new()
    {
        Items = { Given(S3ConditionKeys.HeadersOfObjects.Select(name => (name, request.Header(name)))) },
    };

    /// <summary>What an upload will set.</summary>
    public static Written Of(UploadRow upload)
        => new(upload.Tags, upload.Retention ?? new Retention(),
            upload.LegalHold || upload.LegalHoldKnown ? upload.LegalHold : null)
        {
            Headers = [.. upload.FirstHeaders?.Items ?? Given(Guess(upload))],
            AtMs = upload.CreatedMs,
        };

    /// <summary>What a rename will set: as if the object were uploaded as it is stored, without its ACL and locks.</summary>
    public static Written Of(VersionRow renamed) => Of(new UploadRow
    {
        Tags = { renamed.Tags },
        InnerSeal = renamed.InnerSeal,
        Attributes = renamed.Attributes is { } stored ? new Attributes(stored) { Acl = "" } : null,
    });

    // An upload from before feature level 3 tells how it is stored, and not whether the client asked for that.
    private static (string, string?)[] Guess(UploadRow upload) =>
    [
        ("x-amz-acl", upload.Attributes?.Acl),
        ("x-amz-storage-class", upload.Attributes?.StorageClass),
        ("x-amz-website-redirect-location", upload.Attributes?.WebsiteRedirect),
        (KeyName.Header, upload.InnerSeal?.KeyId),
        upload.InnerSeal?.Kind switch
        {
            InnerSealKind.InnerSealCustomer => (CustomerKey.Own.Algorithm, "AES256"),
            InnerSealKind.InnerSealKms => (KmsHeaders.Method, KmsHeaders.Kms),
            _ => (KmsHeaders.Method, "AES256"),
        },
    ];

    private static IEnumerable<Pair> Given(IEnumerable<(string Name, string? Value)> headers)
        => headers.Where(header => !string.IsNullOrEmpty(header.Value))
            .Select(header => new Pair { Name = header.Name, Value = header.Value });
}
