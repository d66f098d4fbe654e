using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Quotas;

/// <summary>The share of a bucket's usage that its noncurrent versions take.</summary>
public static class NoncurrentActions
{
    public static readonly AdminContract<NoncurrentRequest, NoncurrentPage> Count = new(
        "usage/noncurrent", AdminEffect.Reads, NoncurrentJson.Default.NoncurrentRequest, NoncurrentJson.Default.NoncurrentPage,
        "Count the noncurrent versions among the next 10,000 versions of a bucket. Add up the pages for the total.")
    { Needs = ["admin:DataUsageInfo"], IsStrict = true };

    internal static AdminContract[] All => [Count];
}

/// <summary>Requests one page of the count of noncurrent versions.</summary>
/// <param name="After"><see cref="NoncurrentPage.Next"/> of the previous page.</param>
public sealed record NoncurrentRequest(string Bucket, VersionMarker? After = null);

/// <summary>The last version that a page has scanned.</summary>
public sealed record VersionMarker(string Key, string VersionId);

/// <summary>The noncurrent versions of one page, without delete markers.</summary>
/// <param name="Scanned">All versions and delete markers of the page; 0 if the bucket has never had versioning.</param>
/// <param name="Next">Null on the last page.</param>
public sealed record NoncurrentPage(long Bytes, long Versions, long Scanned, VersionMarker? Next);

/// <summary>The JSON form of the count of noncurrent versions, made without reflection.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(NoncurrentRequest))]
[JsonSerializable(typeof(NoncurrentPage))]
public sealed partial class NoncurrentJson : JsonSerializerContext;
