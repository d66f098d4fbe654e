using Microsoft.Extensions.Logging;

namespace Predastore.Actors.MetadataCopies;

/// <summary>Log messages about the copies of the metadata.</summary>
internal static partial class Log
{
    [LoggerMessage(170, LogLevel.Warning, "The metadata copy {Directory} cannot be used: {Why}")]
    public static partial void Damaged(ILogger log, string directory, string why);

    [LoggerMessage(171, LogLevel.Warning, "Writing the metadata copy on disk {StorageId} failed and will be retried: {Why}")]
    public static partial void NotWritten(ILogger log, uint storageId, string why);

    [LoggerMessage(172, LogLevel.Warning, "The metadata copy {Directory} has changes that the running metadata lacks. It is kept "
        + "until 's3d admin recovery release-shards'. To return to it, stop all nodes and run 's3d recover'")]
    public static partial void Ahead(ILogger log, string directory);
}
