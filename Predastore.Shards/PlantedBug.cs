namespace Predastore.Shards;

/// <summary>Bugs that a simulation can plant, to prove that it would find them.</summary>
internal enum PlantedBug
{
    None,

    /// <summary>A shard is acknowledged before its segment is synced.</summary>
    SegmentNotSynced,

    /// <summary>The directory of a new segment is not synced.</summary>
    DirectoryNotSynced,

    /// <summary>The row that makes a shard readable is not synced.</summary>
    IndexRowNotSynced,

    /// <summary>A sync that failed counts as one that worked.</summary>
    FailedSyncIgnored,

    /// <summary>Compaction points rows at copies that are not durable.</summary>
    CompactedNotSynced,

    /// <summary>The name of a write's shards lacks most of its write id.</summary>
    UnversionedShardKey,

    /// <summary>A write is acknowledged as soon as it can be read.</summary>
    QuorumTooSmall,

    /// <summary>An upload is acknowledged with all its shards on one host.</summary>
    HostsNotCounted,

    /// <summary>The shards of a write that was proposed are deleted when its request ends.</summary>
    AbortAfterPropose,

    /// <summary>Fragments that do not open are served.</summary>
    DamageServed,

    /// <summary>An extent of a session that is alive counts as an orphan.</summary>
    LiveSessionCollected,

    /// <summary>Garbage is collected under open reads.</summary>
    GarbageCollectedEarly,

    /// <summary>The object that a long read has pinned is collected.</summary>
    PinsIgnored,

    /// <summary>Results of write ids are not kept: a retry is applied again.</summary>
    ResultsForgotten,

    /// <summary>A write is retried after its client has gone, and applied over newer ones.</summary>
    LateWriteApplied,

    /// <summary>Writes of closed sessions are applied.</summary>
    ClosedSessionApplied,

    /// <summary>A copy does not count as a reference.</summary>
    CopyNotCounted,

    /// <summary>A part that shares the data of its source does not count as a reference.</summary>
    SharedPartNotCounted,

    /// <summary>Preconditions are not decided when a command is applied.</summary>
    PreconditionsIgnored,

    /// <summary>Placements change without a look at the generation.</summary>
    GenerationIgnored,

    /// <summary>The applied position lags by one: entries are applied again after a restart.</summary>
    ReplayedTwice,

    /// <summary>The time of a version is its command's, whatever came before.</summary>
    ModifiedGoesBack,

    /// <summary>Queries are answered without a read index.</summary>
    LocalRead,

    /// <summary>A snapshot is taken without a look at its checksum.</summary>
    SnapshotNotVerified,

    /// <summary>Request ids of a replica start from 0 in every life.</summary>
    RequestIdsRepeat,

    /// <summary>A session that was closed by others is asked for again with its old nonce.</summary>
    NonceKept,

    /// <summary>A snapshot carries no configuration.</summary>
    SnapshotWithoutConfiguration,

    /// <summary>The disk of the journal ignores syncs.</summary>
    JournalNotSynced,

    /// <summary>Of several attempts in a place that a row names, all are kept.</summary>
    SupersededKept,

    /// <summary>A copy takes the key that its source had when it was read, though the data was written anew since.</summary>
    CopyWithOldKey,

    /// <summary>The journal is cut before the state in front of it is durable.</summary>
    CutBeforeFlush,

    /// <summary>A partition of a new disk counts as whole although shards of it could not be rebuilt.</summary>
    HealedUnseen,

    /// <summary>A row names the target of a move before the shard is durable there.</summary>
    MoveNotCommitted,

    /// <summary>A change of a bucket is applied although the bucket has changed since it was read.</summary>
    BucketGenerationIgnored,

    /// <summary>A replaced disk that returns counts as whole.</summary>
    ReturnedDiskNotHealed,

    /// <summary>A store opens without the rows that it has not synced.</summary>
    TailNotReplayed,

    /// <summary>A move answers from its rows for keys that it has not compared with the old store.</summary>
    UnwalkedKeysBelieved,

    /// <summary>A version that is deleted during a move leaves no tombstone.</summary>
    MoveTombstoneDropped,

    /// <summary>Tags and locks that were read before the cut of a move count as final.</summary>
    HeadersNotReadAgain,

    /// <summary>A key is deleted at the source of a migration before all its versions are copied.</summary>
    UncopiedKeyReclaimed,

    /// <summary>A version is removed because the source lacks it, although the migration has deleted it there.</summary>
    ReclaimedKeyFollowed,

    /// <summary>The reader of MinIO's drives exchanges two data shards, so their bit rot checksums still match.</summary>
    MinioShardsSwapped,

    /// <summary>A listing that was read before the cut of a move is merged after it.</summary>
    StaleListingMerged,

    /// <summary>A version that is still in the old store is deleted although its lock is not known.</summary>
    UnknownLockIgnored,

    /// <summary>A merge does not raise the clock of the stamps.</summary>
    ClockNotRaised,

    /// <summary>Lifecycle removes a lone delete marker of a bucket whose older versions may still move in.</summary>
    LoneMarkerExpiredEarly,

    /// <summary>A disk is registered with metadata that is older than its checkpoint.</summary>
    OlderMetadataBelieved,

    /// <summary>Shards that restored metadata does not know are deleted before an administrator releases them.</summary>
    UnknownShardsCollected,

    /// <summary>Lifecycle expires objects by a clock that has jumped ahead.</summary>
    JumpedClockBelieved,

    /// <summary>A completed upload does not become due on the links of its bucket.</summary>
    CompleteNotDue,

    /// <summary>A null version that replaced another leaves no tombstone if it is deleted before it is sent.</summary>
    ReplacedNullForgotten,

    /// <summary>A version that is deleted while it is on its way leaves no tombstone.</summary>
    TakenVersionForgotten,

    /// <summary>A tombstone lacks the lock fields of its version.</summary>
    TombstoneWithoutLocks,

    /// <summary>A further change moves a due row to the back.</summary>
    DueRowMovedBack,

    /// <summary>A due row is settled although it has changed since it was read.</summary>
    SettledDespiteChange,

    /// <summary>A link does not offer its versions again to a target that was restored.</summary>
    NewTargetNotWalked,

    /// <summary>A target takes offers however late they are.</summary>
    NoFloor,

    /// <summary>A target forgets a deletion while older offers are under way.</summary>
    NoGrave,

    /// <summary>A target deletes a version that its own lock holds.</summary>
    LinkIgnoresLock,

    /// <summary>A target forgets that its own clients have set a lock or an ACL of a replica.</summary>
    OwnProtectionForgotten,

    /// <summary>Of two retentions the one that arrives last wins.</summary>
    RetentionByLastWrite,

    /// <summary>Lifecycle removes a lone delete marker while a link may still bring older versions.</summary>
    LinkedMarkerExpiredEarly,

    /// <summary>A version that came and went before its link took it leaves a due row.</summary>
    UnsentVersionRemembered,

    /// <summary>Lifecycle removes a version that a link has not sent.</summary>
    PendingVersionExpired,

    /// <summary>A link counts the bytes of due rows that are gone.</summary>
    DueBytesOnlyGrow,

    /// <summary>A target deletes for ever although the link key does not allow it.</summary>
    ForbiddenDeletionTaken,

    /// <summary>A target never forgets a deletion.</summary>
    GravesKept,

    /// <summary>A primary steps down before its standby has everything.</summary>
    SwitchNotDrained,

    /// <summary>A promoted site stays in the era of the old primary.</summary>
    PromotionKeepsEra,

    /// <summary>A rejoin forgets a write that loses, and does not copy it to lost and found.</summary>
    LostWriteNotCopied,

    /// <summary>The T of a primary does not wait for its settings.</summary>
    SettingsNotAwaited,

    /// <summary>Two clusters do not compare their histories, so a rolled-back one continues as if nothing was lost.</summary>
    RollbackNotDetected,

    /// <summary>An updated version keeps the log index of its previous state, so earlier times show the update.</summary>
    RewindSinceKept,

    /// <summary>The history row of an update has no reference of its own.</summary>
    RewindReferenceMissing,

    /// <summary>A locked rewind history can be purged, evicted and shortened at once.</summary>
    RewindLockIgnored,

    /// <summary>A replica that starts with less of the log than it has held is taken for current.</summary>
    LogMarkIgnored,

    /// <summary>Every session counts its writes from 1, so a repeated session id repeats the names of shards.</summary>
    WriteIdsReused,

    /// <summary>A command does not see the writes of earlier batches until they are in the database.</summary>
    UnwrittenRowsDropped,
}

/// <summary>
/// Which bug is planted for this thread. Only the builds of the tests define PLANTED_BUGS. In every other build the answers are constants, so the
/// machine code holds no bug, and nothing can switch one on.
/// </summary>
internal static class Planted
{
#if PLANTED_BUGS
    public const bool Possible = true;

    // The crash test plants a bug in all threads of a real node.
    private static readonly PlantedBug OfProcess =
        Enum.Parse<PlantedBug>(Environment.GetEnvironmentVariable("PLANTED_BUG") ?? nameof(PlantedBug.None));

    [ThreadStatic]
    private static PlantedBug s_bug;

    public static bool Has(PlantedBug bug) => s_bug == bug || OfProcess == bug;

    public static void Set(PlantedBug bug) => s_bug = bug;
#else
    public const bool Possible = false;

    public static bool Has(PlantedBug bug) => false;
#endif
}
