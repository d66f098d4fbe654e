using static Predastore.Actors.Problems.Severity;

namespace Predastore.Actors.Problems;

/// <summary>
/// The table of all problems. A cause stands before the kinds that it explains. After a change, regenerate the alert rules and
/// the troubleshooting page: see "A problem" in CONTRIBUTING.md.
/// </summary>
public static class ProblemKinds
{
    /// <summary>The subjects of problems that belong to no host, disk or remote.</summary>
    public const string OfCluster = "cluster", OfMetadata = "metadata", OfObjects = "objects";

    private const string Status = "s3d status --verbose", Replication = "s3d admin replication status";
    private const string Site = "s3d admin site status", Recovery = "s3d admin recovery status";

    private static readonly TimeSpan Minutes = TimeSpan.FromMinutes(10), Hour = TimeSpan.FromHours(1), Day = TimeSpan.FromDays(1);
    private static readonly List<ProblemKind> Rows = [];

    // Hosts and the network

    public static readonly ProblemKind CommandFails = Add(new(
        "metadata-command-fails", Down, "The metadata replicas cannot apply a command",
        "Keep all files, and report the error. Stop all hosts, run 's3d recover' on one of them, and start them again.",
        Status, "recovery.md#a-command-that-cannot-be-applied"));

    public static readonly ProblemKind QuorumLost = Add(new(
        "quorum-lost", Down, "The metadata has lost its quorum",
        "Start s3d on the hosts that are named, or repair the network to them. Recover only if their metadata is lost for good.",
        Status, "recovery.md#choose-the-procedure")
    { Causes = [CommandFails] });

    public static readonly ProblemKind ServerStopped = Add(new(
        "server-stopped", Down, "A single server cannot start, or has failed",
        "Do what the message says, and start the server again. Its log has the same error.",
        "journalctl --unit predastore-server", "recovery.md#choose-the-procedure"));

    public static readonly ProblemKind Maintenance = Add(new(
        "maintenance", Warning, "A host is in maintenance mode",
        "End the maintenance when the host is back.", Status, "upgrading.md#planned-maintenance")
    { Delay = Day });

    public static readonly ProblemKind HostOffline = Add(new(
        "host-offline", Degraded, "A host does not respond",
        "Start s3d on that host, for example with 'systemctl start predastore-server'. With a cluster file, the unit is "
            + "'predastore'. If the host is lost, replace it.",
        Status, "hosts.md#replace-a-host")
    { Causes = [QuorumLost] });

    public static readonly ProblemKind LinkBroken = Add(new(
        "link-broken", Degraded, "A running host cannot be reached on one of its ports",
        "Allow that port in the firewalls, in both directions. For an MTU of 1500, 'ping -M do -s 1472 HOST' must work.",
        Status, "planning.md#network-ports"));

    public static readonly ProblemKind HostUnreachable = Add(new(
        "host-unreachable", Degraded, "A running host is not a full member of the cluster",
        "Check the connections to its peer port, and its log.", Status, "planning.md#network-ports")
    { Causes = [QuorumLost, LinkBroken] });

    public static readonly ProblemKind HostSlow = Add(new(
        "host-slow", Warning, "A host is much slower than the others",
        "Check it for swapping, CPU load and network errors. If it is merely far away, raise the threshold.",
        "s3d admin trace --slower 100ms", "../reference/failures.md#slow-nodes-and-disks")
    { Delay = Minutes, AlertName = "PredastoreSlowNodeAvoided" });

    public static readonly ProblemKind ClockDiffers = Add(new(
        "clock-differs", Warning, "The clock of a host differs from the others",
        "Synchronize it with NTP. From 15 minutes on, the host rejects signed requests.", Status, "recovery.md#wrong-clock"));

    public static readonly ProblemKind CertificateExpiring = Add(new(
        "certificate-expiring", Warning, "A certificate expires soon, or has expired",
        "Replace the certificate and its key in their files. The node loads them without a restart.",
        Status, "tls.md#serve-https")
    { AlertName = "PredastoreCertificateEnds" });

    // Disks

    public static readonly ProblemKind DiskFailed = Add(new(
        "disk-failed", Degraded, "A disk has failed",
        "If the disk was only unmounted, mount it again. Otherwise mount an empty disk at the same path, make the user of the "
            + "server its owner, and only if the failure stays, confirm the replacement with 's3d admin disk renew --id DISK'.",
        "s3d admin disk list", "disks.md#replace-a-failed-disk"));

    public static readonly ProblemKind DiskFull = Add(new(
        "disk-full", Warning, "A disk is full, or nearly full",
        "Delete objects or other files on its file system, or add a disk.", "s3d admin usage", "disks.md#full-disks"));

    public static readonly ProblemKind DiskSlow = Add(new(
        "disk-slow", Warning, "A disk is much slower than the others",
        "Check its SMART values, and replace it if it stays slow. If it is merely an HDD among SSDs, raise the threshold.",
        "s3d admin trace --slower 100ms", "../reference/failures.md#slow-nodes-and-disks")
    { Delay = Minutes, AlertName = "PredastoreSlowDiskAvoided" });

    public static readonly ProblemKind DirectoryUnused = Add(new(
        "directory-unused", Warning, "A host does not use a directory as its command line says",
        "Correct the mount or the command line as the message says, and restart the host.", "s3d admin disk list",
        "disks.md#add-a-disk"));

    // Metadata

    public static readonly ProblemKind ReplicaFailed = Add(new(
        "replica-failed", Warning, "A metadata replica has stopped",
        "Check the drive that holds it, and the log of its host.", Status, "recovery.md#choose-the-procedure")
    { Causes = [CommandFails, DiskFailed] });

    public static readonly ProblemKind NoLeader = Add(new(
        "no-leader", Down, "The metadata group has no leader, or does not respond",
        "Look for offline replicas, slow metadata disks and packet loss.", Status, "recovery.md#choose-the-procedure")
    { Causes = [CommandFails, QuorumLost] });

    public static readonly ProblemKind MetadataFull = Add(new(
        "metadata-disk-full", Warning, "The disk of a metadata replica is full",
        "Free some space on its file system, or move the metadata to a larger one.", "s3d admin usage", "disks.md#full-disks"));

    public static readonly ProblemKind MetadataDiverged = Add(new(
        "metadata-diverged", Degraded, "The metadata replicas differ",
        "Check that the replica is being replaced. Until then, deletions free no space.", Recovery,
        "recovery.md#diverged-metadata-replicas"));

    public static readonly ProblemKind VotersMissing = Add(new(
        "voters-missing", Degraded, "Voters of the metadata group are missing",
        "Bring their hosts back. A new replica becomes a voter by itself once it has caught up.", Status,
        "hosts.md#replace-a-host")
    { Delay = Minutes, Causes = [QuorumLost, HostOffline, LinkBroken, HostUnreachable, ReplicaFailed, DiskFailed] });

    public static readonly ProblemKind ReplicaBehind = Add(new(
        "replica-behind", Degraded, "A metadata replica is behind the others",
        "Stop no other host until it has caught up. If it does not, check the space and the speed of its drive, and its network.",
        Status, "upgrading.md#planned-maintenance")
    { Delay = Minutes, Causes = [CommandFails, DiskFailed, ReplicaFailed] });

    public static readonly ProblemKind ReplicaWaiting = Add(new(
        "replica-waiting", Warning, "A metadata replica is not a member of the metadata group",
        "Wait until the cluster adds it. If that does not happen, add the node yourself.", Status, "hosts.md#add-a-host")
    { Delay = Hour });

    public static readonly ProblemKind MetadataFragile = Add(new(
        "metadata-not-redundant", Warning, "One failure can take the metadata offline",
        "Add hosts or a witness, or keep the metadata on mirrored disks and schedule backups.", Status,
        "planning.md#choose-the-number-of-hosts")
    { Delay = Hour });

    public static readonly ProblemKind MetadataCopiesMissing = Add(new(
        "metadata-copies-missing", Warning, "Copies of the metadata on the data disks are missing",
        "Bring offline disks back, or free some space. The nodes then write the copies.", "s3d admin disk list",
        "disks.md#replace-a-failed-disk")
    { Delay = Minutes, Causes = [QuorumLost, HostOffline, DiskFailed, DiskFull] });

    // Objects

    public static readonly ProblemKind ObjectsLost = Add(new(
        "objects-lost", Critical, "Objects are lost",
        "Restore them with 's3d admin damage restore --from REPOSITORY' or 's3d admin damage restore --from-replica'. "
        + "If no copy exists, run 's3d admin damage give-up'.",
        "s3d admin damage list --state lost", "recovery.md#lost-objects"));

    public static readonly ProblemKind DisksOffline = Add(new(
        "disks-offline", Degraded, "Objects have less redundancy, because disks are offline",
        "Bring the disks back, or replace them. Until then, restart no other host.", "s3d admin disk list",
        "disks.md#replace-a-failed-disk")
    { Delay = Minutes, Causes = [QuorumLost, HostOffline, LinkBroken, DiskFailed] });

    public static readonly ProblemKind UploadsFail = Add(new(
        "uploads-fail", Down, "Too few disks can take uploads",
        "Bring a disk or a host back, or replace one. If disks are full, delete objects or add a disk.",
        "s3d admin disk list", "disks.md#replace-a-failed-disk")
    { Causes = [QuorumLost, HostOffline, LinkBroken, DiskFailed] });

    public static readonly ProblemKind DisksHealing = Add(new(
        "disks-healing", Degraded, "Disks are being filled after a replacement",
        "Wait, and restart no other host until they are complete.", Status, "disks.md#replace-a-failed-disk")
    { Delay = Day });

    public static readonly ProblemKind ObjectsAtRisk = Add(new(
        "objects-at-risk", Degraded, "Objects survive fewer failures than new ones",
        "Keep all hosts running until healing, rebalancing or re-encoding has finished.", Status,
        "hosts.md#change-the-erasure-coding-scheme")
    { Delay = Hour, Causes = [QuorumLost, HostOffline, LinkBroken, DiskFailed, DisksOffline, DisksHealing] });

    public static readonly ProblemKind HealBacklog = Add(new(
        "heal-backlog", Degraded, "Objects are waiting to be healed",
        "Make sure that enough disks work and have space.", Status, "../reference/failures.md#while-a-disk-or-a-host-is-missing")
    {
        Delay = Hour,
        Causes = [QuorumLost, HostOffline, LinkBroken, DiskFailed, DisksOffline, DisksHealing],
        AlertName = "PredastoreDataAtRisk",
    });

    public static readonly ProblemKind SchemeTooWeak = Add(new(
        "scheme-too-weak", Warning, "New objects cannot survive the loss of a host",
        "Finish adding the hosts, or change the erasure coding scheme.", Status, "hosts.md#change-the-erasure-coding-scheme")
    { Delay = Hour });

    public static readonly ProblemKind ScrubOverdue = Add(new(
        "scrub-overdue", Notice, "A disk has not been scrubbed for five weeks",
        "Start a scrub, and let the host run until it has finished.", "s3d admin disk scrub", "monitoring.md#check-consistency")
    { Delay = Hour });

    public static readonly ProblemKind GarbageBacklog = Add(new(
        "garbage-backlog", Notice, "Deleted data is not being removed",
        "Look for offline hosts, long backups and paused jobs.", Status, "monitoring.md#disk-space")
    { Delay = Hour, Causes = [HostOffline] });

    // Backups, recovery and rewind

    public static readonly ProblemKind BackupFailed = Add(new(
        "backup-failed", Warning, "The scheduled backup has failed, is overdue, or is damaged",
        "Repair the cause, such as a repository that is missing or full. A failed backup is tried again within five minutes.",
        "s3d admin backup status", "backups.md#schedule-backups")
    { AlertName = "PredastoreBackupOld" });

    public static readonly ProblemKind BackupWaiting = Add(new(
        "backup-waiting", Warning, "The scheduled backup is paused, or lacks migrated objects",
        "Finish the upgrade or the recovery, and keep a migration source until a backup has its objects.",
        "s3d admin backup status", "backups.md#schedule-backups")
    { Delay = Hour });

    public static readonly ProblemKind BackupExposed = Add(new(
        "backup-exposed", Warning, "The backups would be lost together with the store",
        "Schedule them to another machine or another S3 store.", "s3d admin backup status", "backups.md#schedule-backups")
    { Delay = Minutes });

    public static readonly ProblemKind Restored = Add(new(
        "restored", Warning, "The metadata was restored within the last day",
        "Check which objects are missing.", "s3d admin fsck", "recovery.md#after-a-recovery"));

    public static readonly ProblemKind RecoveryWaiting = Add(new(
        "recovery-waiting", Warning, "Work is paused after a restore or a rollback",
        "Unless this is a test copy, finish the steps after a recovery.", Recovery, "recovery.md#after-a-recovery"));

    public static readonly ProblemKind ClockJumped = Add(new(
        "clock-jumped", Warning, "The clock has jumped, or timestamps are in the future",
        "Correct the clock, or accept it if it is right.", Recovery, "recovery.md#wrong-clock"));

    public static readonly ProblemKind RewindUnlocking = Add(new(
        "rewind-unlocking", Warning, "A locked rewind window is about to be unlocked or shortened",
        "If nobody intended that, an administrator key may be stolen. Replace the keys, and lock the window again.",
        "s3d admin rewind status", "rewind.md#what-a-lock-does"));

    public static readonly ProblemKind RewindHoldsSpace = Add(new(
        "rewind-holds-space", Warning, "Locked rewind history keeps a disk full",
        "Add disks, or wait until the history expires.", "s3d admin rewind status", "rewind.md#disk-space"));

    public static readonly ProblemKind RewindEvicted = Add(new(
        "rewind-evicted", Notice, "A rewind window is shorter than its setting",
        "Add disks, raise the size limit of the history, or shorten the window.", "s3d admin rewind status",
        "rewind.md#disk-space")
    { Delay = Hour });

    // Other sites and systems

    public static readonly ProblemKind SiteNeedsDecision = Add(new(
        "site-needs-decision", Warning, "A pair of sites waits for a failover, a rejoin or a comparison",
        "Decide which site is the primary, and run the command that the message names on that site.", Site,
        "failover.md#after-a-restore-or-rollback-of-a-site"));

    public static readonly ProblemKind StandbyStalled = Add(new(
        "standby-stalled", Warning, "The primary and the standby site have lost contact",
        "Start the other site, or repair the network to it. Replication then catches up by itself.", Site,
        "failover.md#set-up-a-standby-site"));

    public static readonly ProblemKind SitesDiffer = Add(new(
        "sites-differ", Warning, "The standby could not serve as the primary does",
        "Give both sites the settings that the message names.", Site, "failover.md#set-up-a-standby-site")
    { Delay = Minutes });

    public static readonly ProblemKind ReplicationPaused = Add(new(
        "replication-paused", Warning, "Replication is paused",
        "Resume it. The changes stay queued until then.", Replication, "replication.md#pause-or-change-replication")
    { Delay = Hour });

    public static readonly ProblemKind ReplicationBlocked = Add(new(
        "replication-blocked", Warning, "A replication target is unreachable, or rejects a whole bucket",
        "Repair the cause at the target. The changes stay queued until it accepts them.", Replication,
        "troubleshooting.md#replication-fails")
    { Causes = [StandbyStalled] });

    public static readonly ProblemKind ReplicationFails = Add(new(
        "replication-fails", Warning, "Some versions cannot be replicated",
        "Repair the cause that the replication status gives for each version.", Replication,
        "troubleshooting.md#replication-fails")
    { Delay = Minutes, Causes = [StandbyStalled] });

    public static readonly ProblemKind ReplicationLags = Add(new(
        "replication-lags", Warning, "Replication is more than five minutes behind",
        "Without an error in the replication status, the bandwidth is too low.", Replication, "replication.md#check-and-repair")
    { Causes = [StandbyStalled, ReplicationPaused, ReplicationBlocked, ReplicationFails] });

    public static readonly ProblemKind ReplicationDiffers = Add(new(
        "replication-differs", Warning, "A verification found differences that resending cannot repair",
        "Repair the versions that the findings list, and verify again.", Replication, "replication.md#check-and-repair"));

    public static readonly ProblemKind ReplicationSilent = Add(new(
        "replication-silent", Notice, "A replication source has not made contact for ten minutes",
        "Check the source. If it is retired, revoke its key.", Replication, "replication.md#check-and-repair"));

    public static readonly ProblemKind ReplicationRolledBack = Add(new(
        "replication-rolled-back", Warning, "One end of a replication was restored, rolled back or cloned",
        "Shut down a clone, or follow the message if the copy is the real one.", Replication,
        "recovery.md#rollbacks-and-clones"));

    public static readonly ProblemKind ReplicationShared = Add(new(
        "replication-target-shared", Warning, "Several sources replicate to one bucket",
        "Remove all sources but one, or allow the sharing.", Replication, "replication.md#set-it-up"));

    public static readonly ProblemKind MigrationStalled = Add(new(
        "migration-stalled", Warning, "A migration or an import cannot use its source",
        "Start the source, or repair its address and its key.", "s3d admin migrate status",
        "migration.md#keep-the-source-healthy"));

    public static readonly ProblemKind MigrationPaused = Add(new(
        "migration-paused", Warning, "The source of a migration has changed, so this store may have the only copy",
        "Give the source its data back. Or else keep what was copied, or agree to follow the source.", "s3d admin migrate status",
        "migration.md#if-the-source-loses-its-data"));

    public static readonly ProblemKind MigrationTooLarge = Add(new(
        "migration-too-large", Warning, "The rest of a migration does not fit on the disks",
        "Add disks, or let the migration delete each key at its source.", "s3d admin migrate status",
        "migration.md#if-the-data-does-not-fit"));

    public static readonly ProblemKind MinioDrivesOffline = Add(new(
        "minio-drives-offline", Warning, "Objects that are still in the format of MinIO have lost redundancy",
        "Bring the drives back, or convert the objects. Nothing heals them in MinIO's format.", "s3d admin migrate status",
        "takeover.md#drives-that-fail"));

    public static readonly ProblemKind EventsWait = Add(new(
        "events-wait", Notice, "Events have waited ten minutes for their target",
        "Repair the target. A full queue drops its oldest events.", "s3d admin events list", "events.md#delivery"));

    public static readonly ProblemKind AlertsFail = Add(new(
        "alerts-fail", Notice, "An alert target does not accept messages",
        "Repair the target or its settings, and test it.", "s3d admin alert list", "alerts.md#when-a-target-fails")
    { Delay = Minutes });

    // Keys, settings and jobs

    public static readonly ProblemKind KeyNotSaved = Add(new(
        "master-key-not-saved", Warning, "The master key is not saved outside the cluster",
        "Export the key to a safe place, or confirm the copy that you have. No backup can be restored without it.",
        "s3d admin master-key list", "master-key.md#save-the-key")
    { Delay = Hour });

    public static readonly ProblemKind KeyMissing = Add(new(
        "master-key-missing", Warning, "A key file lacks a master key that the cluster needs",
        "Replace it with the key file of another host, or with your saved copy.", "s3d admin master-key list",
        "master-key.md#rotate-the-key"));

    public static readonly ProblemKind VaultFails = Add(new(
        "vault-fails", Warning, "A host cannot use its Vault, now or soon",
        "Unseal Vault, or renew the token of the host.", Status, "../reference/s3.md#encryption"));

    public static readonly ProblemKind SettingsWrong = Add(new(
        "settings-wrong", Warning, "A setting has no effect, or cannot be used",
        "Correct the setting that the message names.", "s3d admin settings show", "deploy.md#change-the-settings"));

    public static readonly ProblemKind ChangePending = Add(new(
        "change-pending", Warning, "A change of hosts, disks or settings is not complete",
        "It continues by itself while all hosts run. If it does not, the message says what it waits for.", Status,
        "deploy.md#change-the-settings")
    { Delay = Hour, Causes = [QuorumLost, HostOffline, DiskFailed] });

    public static readonly ProblemKind JobFails = Add(new(
        "job-fails", Warning, "A background job is failing",
        "Repair the cause that the message names. The node keeps trying.", Status, "../reference/metrics.md#background-jobs")
    { Delay = Minutes, Causes = [QuorumLost] });

    public static readonly ProblemKind Other = Add(new(
        "other", Warning, "A node of another version reports a problem",
        "Follow the message, and finish the upgrade.", Status, "upgrading.md#upgrade")
    { Delay = Minutes });

    public static IReadOnlyList<ProblemKind> All => Rows;

    /// <summary><see cref="Other"/> for a code of a later version.</summary>
    public static ProblemKind Of(string code) => Rows.Find(kind => kind.Code == code) ?? Other;

    private static ProblemKind Add(ProblemKind kind)
    {
        Rows.Add(kind);
        return kind;
    }
}
