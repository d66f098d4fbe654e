using Microsoft.Extensions.Logging;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Maintenance;

/// <summary>What maintenance says.</summary>
internal static partial class Log
{
    [LoggerMessage(1, LogLevel.Debug, "Maintenance of partition {Partition} is waiting: {Why}")]
    public static partial void Waiting(ILogger log, int partition, string why);

    [LoggerMessage(2, LogLevel.Debug, "Healed shard {Shard} of {ObjectHash} on disk {StorageId}")]
    public static partial void Healed(ILogger log, uint shard, string objectHash, uint storageId);

    [LoggerMessage(3, LogLevel.Warning, "Could not heal shard {Shards} of {ObjectHash} yet: {Why}")]
    public static partial void NotHealed(ILogger log, string shards, string objectHash, string why);

    [LoggerMessage(4, LogLevel.Error, "Did not store rebuilt shard {Shard} of {ObjectHash}, because its digest differs from the original")]
    public static partial void WrongDigest(ILogger log, uint shard, string objectHash);

    [LoggerMessage(5, LogLevel.Information, "Deleted {Count} orphaned shards on disk {StorageId}")]
    public static partial void Orphans(ILogger log, int count, uint storageId);

    [LoggerMessage(6, LogLevel.Debug, "Could not delete garbage on disk {StorageId} yet: {Why}")]
    public static partial void GarbageKept(ILogger log, uint storageId, string why);

    [LoggerMessage(7, LogLevel.Warning, "A read found a bad shard: {Fault}")]
    public static partial void Fault(ILogger log, string fault);

    [LoggerMessage(8, LogLevel.Information, "Aborted the abandoned upload of {Key}, which began at {Begun:u}")]
    public static partial void Reaped(ILogger log, string key, DateTimeOffset begun);

    [LoggerMessage(9, LogLevel.Debug, "Re-encoded {ObjectHash} as {Geometry}: {Outcome}")]
    public static partial void Rewritten(ILogger log, string objectHash, string geometry, string outcome);

    [LoggerMessage(10, LogLevel.Warning, "Could not re-encode {ObjectHash} with all its shards yet: {Why}")]
    public static partial void NotRewritten(ILogger log, string objectHash, string why);

    [LoggerMessage(11, LogLevel.Debug, "Moved shard {Shard} of {ObjectHash} from disk {From} to {To}")]
    public static partial void Moved(ILogger log, uint shard, string objectHash, uint from, uint to);

    [LoggerMessage(12, LogLevel.Warning, "Could not move shards of {ObjectHash} yet: {Why}")]
    public static partial void NotMoved(ILogger log, string objectHash, string why);

    [LoggerMessage(13, LogLevel.Information, "The replacement for disk {StorageId} is fully rebuilt")]
    public static partial void DiskHealed(ILogger log, uint storageId);

    [LoggerMessage(14, LogLevel.Debug, "Could not list the replacement for disk {StorageId}: {Why}")]
    public static partial void DiskSilent(ILogger log, uint storageId, string why);

    [LoggerMessage(15, LogLevel.Warning,
        "Scrub found a problem: shard {Shard} of {ObjectHash} on disk {StorageId}: {Fault}; it will be healed")]
    public static partial void ScrubFault(ILogger log, uint shard, string objectHash, uint storageId, string fault);

    [LoggerMessage(16, LogLevel.Information,
        "Scrub of disk {StorageId} finished: {Shards} shards, {Bytes} bytes, {Faults} bad or missing")]
    public static partial void Scrubbed(ILogger log, uint storageId, ulong shards, ulong bytes, ulong faults);

    [LoggerMessage(17, LogLevel.Warning, "Scrub of disk {StorageId} failed: {Why}")]
    public static partial void ScrubFailed(ILogger log, uint storageId, string why);

    [LoggerMessage(18, LogLevel.Debug, "Could not save the cursor of a background job on disk {StorageId}: {Why}")]
    public static partial void PositionNotSaved(ILogger log, uint storageId, string why);

    [LoggerMessage(19, LogLevel.Warning, "This node's clock is {Ahead} ahead of the cluster median, "
        + "so old uploads and sessions are not removed: synchronize the clock")]
    public static partial void ClockHeld(ILogger log, TimeSpan ahead);

    [LoggerMessage(20, LogLevel.Information, "This node's clock is close to the cluster median again")]
    public static partial void ClockTrusted(ILogger log);

    [LoggerMessage(21, LogLevel.Information, "Healing started: objects with missing or damaged shards are being repaired")]
    public static partial void HealBegan(ILogger log);

    [LoggerMessage(22, LogLevel.Information,
        "Healing continues: {Shards} shards ({MiB} MiB) rebuilt and {Objects} objects re-encoded in {Seconds} s; "
            + "{Failures} attempts failed and will be retried")]
    public static partial void HealGoesOn(ILogger log, long shards, long miB, long objects, long seconds, long failures);

    [LoggerMessage(23, LogLevel.Information,
        "Healing finished: {Shards} shards ({MiB} MiB) rebuilt and {Objects} objects re-encoded in {Seconds} s; "
            + "{Failures} attempts failed")]
    public static partial void HealEnded(ILogger log, long shards, long miB, long objects, long seconds, long failures);

    [LoggerMessage(24, LogLevel.Information,
        "Found {Shards} shards on disk {StorageId} that were moved there after the backup was taken")]
    public static partial void FoundMoved(ILogger log, int shards, uint storageId);

    [LoggerMessage(25, LogLevel.Information,
        "Write session {Session} of node {Node} was idle for {Time}: closing it returned {Code}")]
    public static partial void SessionSilent(ILogger log, uint session, uint node, TimeSpan time, ResultCode code);

    [LoggerMessage(26, LogLevel.Warning,
        "Data {ObjectHash} in bucket {Bucket} is lost, because {Bad} of its {Shards} shards are missing or corrupted")]
    public static partial void DataLost(ILogger log, string objectHash, string bucket, int bad, int shards);

    [LoggerMessage(27, LogLevel.Information, "Data {ObjectHash} in bucket {Bucket} was lost, and is readable again")]
    public static partial void DataFound(ILogger log, string objectHash, string bucket);

    [LoggerMessage(28, LogLevel.Error,
        "Object {Bucket}/{Key} is lost (version '{VersionId}', data {ObjectHash}). 's3d admin damage list' shows all")]
    public static partial void ObjectLost(ILogger log, string bucket, string key, string versionId, string objectHash);

    [LoggerMessage(29, LogLevel.Warning, "The consistency check of partition {Partition} failed: {Error}")]
    public static partial void CensusFailed(ILogger log, uint partition, string error);

    [LoggerMessage(30, LogLevel.Warning,
        "Node {Node} did not finish partition {Partition} of the consistency check, so the partition is repeated")]
    public static partial void CensusRepeated(ILogger log, uint node, uint partition);
}
