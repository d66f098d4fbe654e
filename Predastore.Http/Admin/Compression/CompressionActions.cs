using System.Text.Json.Serialization;
using Predastore.Actors.Maintenance;

namespace Predastore.Http.Admin.Compression;

/// <summary>The compression settings, and the conversion of existing data.</summary>
public static class CompressionActions
{
    public static readonly AdminContract<NoArguments, CompressionStatus> Status = new(
        "compression/status", AdminEffect.Reads, NoArguments.Form, Json.CompressionStatus,
        "Show the compression settings, and the progress of a conversion.")
    { Needs = ["admin:ServerInfo"], Examples = ["compression status"] };

    public static readonly AdminContract<CompressionChange, CompressionStatus> Set = new(
        "compression/set", AdminEffect.Converges, Json.CompressionChange, Json.CompressionStatus,
        "Turn the compression of new objects on or off, as the store's default or for one bucket.")
    {
        Needs = ["admin:ManageCompression"],
        UnderLock = LockRule.Allowed,
        AuditName = "SetCompression",
        Flags =
        [
            new("--mode VALUE", "With default, a bucket follows the store.")
            { IsRequired = true, Choices = ["on", "off", "default"] },
            new("--bucket BUCKET", "One bucket, instead of the store's default."),
        ],
        Examples = ["compression set --mode on", "compression set --mode off --bucket volumes"],
    };

    public static readonly AdminContract<ConversionRequest, ConversionEstimate> Estimate = new(
        "compression/estimate", AdminEffect.Reads, Json.ConversionRequest, Json.ConversionEstimate,
        "Estimate from a sample how much space a conversion would save.")
    { Needs = ["admin:ManageCompression"], IsStrict = true, Flags = [Bucket], Examples = ["compression estimate --bucket logs"] };

    public static readonly AdminContract<ConversionRequest, CompressionStatus> Convert = new(
        "compression/convert", AdminEffect.Converges, Json.ConversionRequest, Json.CompressionStatus,
        "Compress existing objects in the background, or decompress those of a bucket that has compression off.")
    {
        Needs = ["admin:ManageCompression"],
        UnderLock = LockRule.Allowed,
        AuditName = "StartConversion",
        Flags = [Bucket],
        Examples = ["compression convert --yes", "compression convert --bucket logs --yes --no-wait"],
    };

    public static readonly AdminContract<NoArguments, CompressionStatus> Cancel = new(
        "compression/cancel", AdminEffect.Changes, NoArguments.Form, Json.CompressionStatus,
        "Stop the running conversion. Objects that are already converted stay so.")
    {
        Needs = ["admin:ManageCompression"],
        UnderLock = LockRule.Allowed,
        AuditName = "CancelConversion",
        Examples = ["compression cancel"],
    };

    internal static AdminContract[] All => [Status, Set, Estimate, Convert, Cancel];

    private static AdminFlag Bucket => new("--bucket BUCKET", "One bucket, instead of all buckets that have compression on.");

    private static CompressionJson Json => CompressionJson.Default;
}

/// <summary>A new compression setting.</summary>
/// <param name="Mode"><c>on</c>, <c>off</c>, or for a bucket also <c>default</c>.</param>
/// <param name="Bucket">Null for the store's default.</param>
public sealed record CompressionChange([property: JsonRequired] string Mode, string? Bucket = null);

/// <summary>The data to convert.</summary>
/// <param name="Bucket">Null for all buckets that have compression on.</param>
public sealed record ConversionRequest(string? Bucket = null);

/// <summary>The compression settings.</summary>
/// <param name="OnByDefault">Applies to all buckets that are not listed.</param>
/// <param name="Conversion">The running or the last one; null if there was none.</param>
public sealed record CompressionStatus(
    bool OnByDefault, IReadOnlyList<string> BucketsOn, IReadOnlyList<string> BucketsOff, ConversionStatus? Conversion);

/// <summary>The JSON form of the compression actions, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(CompressionChange))]
[JsonSerializable(typeof(CompressionStatus))]
[JsonSerializable(typeof(ConversionRequest))]
[JsonSerializable(typeof(ConversionEstimate))]
public sealed partial class CompressionJson : JsonSerializerContext;
