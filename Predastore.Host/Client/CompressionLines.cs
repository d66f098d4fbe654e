using Predastore.Actors.Maintenance;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Compression;
using Predastore.Shards;

namespace Predastore.Host.Client;

/// <summary>Formats the compression settings and conversions.</summary>
internal static class CompressionLines
{
    public static IEnumerable<string> Of(CompressionStatus status)
    {
        yield return $"Compression of new objects is {(status.OnByDefault ? "on" : "off")} by default.";
        if (status.BucketsOn.Count > 0)
            yield return $"It is on for: {string.Join(", ", status.BucketsOn)}";
        if (status.BucketsOff.Count > 0)
            yield return $"It is off for: {string.Join(", ", status.BucketsOff)}";
        if (status.Conversion is { } conversion)
            yield return $"Conversion {Of(conversion)}.";
    }

    /// <summary>It follows the word "conversion".</summary>
    public static string Of(ConversionStatus conversion)
    {
        string state = conversion.State switch
        {
            ConversionStatus.Running => $"{conversion.Percent} % scanned",
            ConversionStatus.Cancelled => "cancelled by a command or a changed setting",
            _ => conversion.State,
        };
        return $"of {(conversion.Bucket is { } bucket ? $"bucket {bucket}" : "all buckets with compression on")}: {state}, "
            + $"{Plural.Count(conversion.Objects, "object")} {(conversion.Decompresses ? "decompressed" : "compressed")} "
            + $"from {StatusTable.Bytes(conversion.BytesBefore)} to {StatusTable.Bytes(conversion.BytesAfter)}"
            + (conversion.FailedObjects > 0 ? $"; {conversion.FailedObjects} lack disk space or failed, and are retried" : "")
            + (conversion.PausedBecause is { } reason ? $"; paused, because {reason}" : "");
    }

    public static string Of(ConversionEstimate estimate)
        => $"Estimate from a sample: {(estimate.Decompresses ? "decompressing" : "compressing")} "
            + $"{Plural.Count(estimate.Objects, "object")} takes {StatusTable.Bytes(estimate.BytesBefore)} to "
            + (estimate.BytesAfter is { } after
                ? $"about {StatusTable.Bytes(after)}, before erasure coding."
                : "an unknown size, because this node could not read the sample.")
            + (estimate.ExcludedObjects > 0
                ? $"\nLeft out: {Plural.Count(estimate.ExcludedObjects, "object")} used by buckets with compression off."
                : "");
}
