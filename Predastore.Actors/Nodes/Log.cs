using Microsoft.Extensions.Logging;

namespace Predastore.Actors.Nodes;

/// <summary>What a node says.</summary>
internal static partial class Log
{
    [LoggerMessage(1, LogLevel.Information, "Node {Node} has joined the cluster")]
    public static partial void Joined(ILogger log, uint node);

    [LoggerMessage(2, LogLevel.Critical, "Node {Node} cannot join the cluster: {Why}")]
    public static partial void NotJoined(ILogger log, uint node, string why);

    [LoggerMessage(160, LogLevel.Warning, "A metadata database was quarantined: {Why}")]
    public static partial void Quarantined(ILogger log, string why);

    [LoggerMessage(3, LogLevel.Warning, "Node {Node} is joining the cluster with a problem: {What}")]
    public static partial void Joining(ILogger log, uint node, string what);

    [LoggerMessage(4, LogLevel.Warning, "QUIC to {Peer} failed, so this node uses TLS over TCP: {Why}")]
    public static partial void FellBack(ILogger log, string peer, string why);

    [LoggerMessage(5, LogLevel.Information, "Refused a data connection from {From}: {Why}")]
    public static partial void RefusedPeer(ILogger log, string from, string why);

    [LoggerMessage(6, LogLevel.Debug, "A request from node {Node} failed: {Why}")]
    public static partial void PeerFailed(ILogger log, uint node, string why);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Node {Node} has failed to transfer data for the remote {Remote}, so the other nodes take its share "
            + "for {Seconds} s: {Why}")]
    public static partial void TransfersSuspended(ILogger log, uint node, string remote, long seconds, string why);

    [LoggerMessage(7, LogLevel.Warning, "Rebuilding the index of disk {StorageId} from its segments: {Why}")]
    public static partial void IndexLost(ILogger log, uint storageId, string why);

    [LoggerMessage(8, LogLevel.Warning, "Rebuilt the index of disk {StorageId}: {Shards} shards, {Incomplete} incomplete, "
        + "{DamagedSegments} segments with a damaged header; a scrub now verifies the whole disk")]
    public static partial void IndexRebuilt(ILogger log, uint storageId, long shards, long incomplete, int damagedSegments);

    [LoggerMessage(32, LogLevel.Warning,
        "Disk {StorageId} failed during the search for its newest shards; a scrub now verifies the whole disk")]
    public static partial void TailInDoubt(ILogger log, uint storageId);

    [LoggerMessage(9, LogLevel.Error, "Disk {StorageId} is out of service because it could not be reopened; trying again: {Why}")]
    public static partial void NotReopened(ILogger log, uint storageId, string why);

    [LoggerMessage(10, LogLevel.Warning, "Reopened disk {StorageId} after a failure: {Why}")]
    public static partial void Reopened(ILogger log, uint storageId, string why);

    [LoggerMessage(11, LogLevel.Warning, "{What}")]
    public static partial void OlderDisk(ILogger log, string what);

    [LoggerMessage(13, LogLevel.Warning, "{Why}")]
    public static partial void DiskRefused(ILogger log, string why);

    [LoggerMessage(14, LogLevel.Warning, "The clock of {Whose} is {Difference} {Direction} {Others}. Synchronize all nodes with "
        + "the same NTP server: a node rejects requests whose signature time differs from its clock by more than 15 minutes")]
    public static partial void ClockDiffers(ILogger log, string whose, string difference, string direction, string others);

    [LoggerMessage(15, LogLevel.Information, "The clock of {Whose} agrees with {Others} again")]
    public static partial void ClockAgrees(ILogger log, string whose, string others);

    [LoggerMessage(16, LogLevel.Warning,
        "This node does not have the cluster's current master key: copy the key file of the other nodes to it")]
    public static partial void LacksMasterKey(ILogger log);

    [LoggerMessage(17, LogLevel.Debug, "Could not rewrap secrets with the new master key; trying again: {Why}")]
    public static partial void NotWrapped(ILogger log, string why);

    [LoggerMessage(18, LogLevel.Information,
        "All secrets are rewrapped with the new master key; 's3d admin master-key list' shows when the old key can be removed")]
    public static partial void Retired(ILogger log);

    [LoggerMessage(20, LogLevel.Error, "Disk {StorageId} is out of service, and the node continues without it: {Why}")]
    public static partial void OutOfService(ILogger log, uint storageId, string why);

    [LoggerMessage(21, LogLevel.Warning, "Disk {StorageId} is in service again, in {Folder}")]
    public static partial void InService(ILogger log, uint storageId, string folder);

    [LoggerMessage(22, LogLevel.Warning,
        "Disk {StorageId} was replaced: {Folder} is empty, so the cluster rebuilds its shards")]
    public static partial void DiskReplaced(ILogger log, uint storageId, string folder);

    [LoggerMessage(23, LogLevel.Warning,
        "Could not record where disk {StorageId} is mounted, so a missing mount may go unnoticed: {Why}")]
    public static partial void PlaceNotNoted(ILogger log, uint storageId, string why);

    [LoggerMessage(24, LogLevel.Information,
        "Disk {StorageId} uses {Folder}, although the cluster file specifies {Named} for it")]
    public static partial void FoundElsewhere(ILogger log, uint storageId, string folder, string named);

    [LoggerMessage(200, LogLevel.Warning,
        "The identity file of disk {StorageId} in {Folder} is damaged, missing or outdated, and is rewritten")]
    public static partial void IdentityRepaired(ILogger log, uint storageId, string folder);

    [LoggerMessage(201, LogLevel.Information, "Disk {StorageId} has recovered {Shards} complete shards that its index lacked")]
    public static partial void ShardsRecovered(ILogger log, uint storageId, int shards);

    [LoggerMessage(25, LogLevel.Information,
        "This node has the new disk {StorageId} in {Folder}. It gets shards once it is in the ring")]
    public static partial void DiskAdded(ILogger log, uint storageId, string folder);

    [LoggerMessage(30, LogLevel.Information, "The cluster is now at feature level {Level}")]
    public static partial void Raised(ILogger log, uint level);

    [LoggerMessage(31, LogLevel.Warning, "The new cluster stays at feature level {Level}, because node {Other} {Why}. Then run 's3d admin upgrade finish'")]
    public static partial void NotRaised(ILogger log, uint level, uint other, string why);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "This store has the format of an older version, without a copy of the metadata on its data disks. "
            + "Run 's3d admin upgrade finish'; the older version cannot open the store afterwards")]
    public static partial void UpgradeUnfinished(ILogger log);
}
