namespace Predastore.Actors.Metadata;

/// <summary>
/// The feature level from which a cluster has each feature. Nothing of a feature is written or sent below its level.
/// </summary>
public static class Feature
{
    /// <summary>Users, groups, roles, their keys and their policies.</summary>
    public const uint Identities = 2;

    /// <summary>A row of the audit in any command.</summary>
    public const uint Audit = 2;

    /// <summary>
    /// The documents of a bucket: policy, CORS, website, logging, encryption, limits and public access.
    /// </summary>
    public const uint BucketSettings = 2;

    /// <summary>Tags and documents in the command that makes a bucket.</summary>
    public const uint CreateWithSettings = 2;

    /// <summary>Lifecycle rules of buckets, and the change of a storage class that they make.</summary>
    public const uint Lifecycle = 2;

    /// <summary>Quotas, and the count of what buckets and accounts use.</summary>
    public const uint Quotas = 2;

    /// <summary>Notifications, their targets and their outboxes.</summary>
    public const uint Events = 2;

    /// <summary>More than one master key.</summary>
    public const uint MasterKeys = 2;

    /// <summary>Objects that are sealed with a client's key or a named key.</summary>
    public const uint InnerSeals = 2;

    /// <summary>Checksums beyond CRC32, CRC32C, CRC64NVME, SHA-1 and SHA-256.</summary>
    public const uint AllChecksums = 2;

    /// <summary>Any CRC on the parts of an upload that names no algorithm.</summary>
    public const uint AnyPartCrc = 2;

    /// <summary>Ids of uploads that sort by the time at which the uploads began.</summary>
    public const uint OrderedUploads = 2;

    /// <summary>A write that is decided on a cached row of its bucket, and holds only if that row is still current.</summary>
    public const uint QuickWrites = 2;

    /// <summary>Background jobs that run on the leader of the metadata group.</summary>
    public const uint LeaderJobs = 2;

    /// <summary>The replicas refuse a node whose program cannot serve the level in force.</summary>
    public const uint ProgramChecks = 2;

    /// <summary>Restored metadata that notes the restore and accepts new disks.</summary>
    public const uint RestoredDisks = 2;

    /// <summary>Questions to other nodes about traces.</summary>
    public const uint Traces = 2;

    /// <summary>Questions to other nodes about what their gates serve.</summary>
    public const uint Traffic = 2;

    /// <summary>A disk that was replaced is taken back when it returns to its node.</summary>
    public const uint DiskReturns = 3;

    /// <summary>Rows of the audit that are kept apart by their <see cref="AuditKind"/>.</summary>
    public const uint AuditKinds = 3;

    /// <summary>A change of a bucket that holds only if nothing else has changed the bucket since it was read.</summary>
    public const uint BucketGeneration = 3;

    /// <summary>
    /// Sessions that carry tags, a source identity and the key that made them, and the end of all sessions of a root.
    /// </summary>
    public const uint SessionFacts = 3;

    /// <summary>The certificates of the CA of an OpenID Connect provider in its row.</summary>
    public const uint ProviderCa = 3;

    /// <summary>The headers that began a multipart upload in its row, so that policies judge its parts by them.</summary>
    public const uint UploadHeaders = 3;

    /// <summary>The document of a bucket which says that a client has switched MFA delete off.</summary>
    public const uint MfaDeleteOff = 3;

    /// <summary>Websites that redirect to a host name with a path.</summary>
    public const uint RedirectPaths = 3;

    /// <summary>The stored cursors of background jobs.</summary>
    public const uint JobCursors = 3;

    /// <summary>Rules of notifications whose events have the names and the form of MinIO.</summary>
    public const uint MinioEvents = 3;

    /// <summary>Small objects that are stored as copies.</summary>
    public const uint Copies = 3;

    /// <summary>Small shards whose index rows are not synced, but replayed from their segment after a power cut.</summary>
    public const uint ReplayedRows = 3;

    /// <summary>Requests to other nodes to take an empty disk in the place of a lost one.</summary>
    public const uint RenewedDisks = 3;

    /// <summary>Questions to other nodes for sealed fragments on a plain connection.</summary>
    public const uint PlainReads = 3;

    /// <summary>The store of <c>s3d server</c>. It never serves at a lower level.</summary>
    public const uint Alone = 3;

    /// <summary>Questions to other nodes for the events that a client listens to.</summary>
    public const uint Listening = 3;

    /// <summary>The log of a replica on disk, and snapshots that go on after their transfer was cut.</summary>
    public const uint RaftHistory = 3;

    /// <summary>The count of data rows by their shape.</summary>
    public const uint Shapes = 3;

    /// <summary>A ring whose erasure code differs from that of the ring before.</summary>
    public const uint NewCodes = 3;

    /// <summary>Commands and queries for many data rows at once, and short questions about the load of a node.</summary>
    public const uint RowBatches = 3;

    /// <summary>The size and the free space of a disk in its row.</summary>
    public const uint DiskSpace = 3;

    /// <summary>Nodes whose absence moves no shard.</summary>
    public const uint Maintenance = 3;

    /// <summary>The usage row decides whether a bucket is empty.</summary>
    public const uint EmptyByUsage = 3;

    /// <summary>One replica whose folder stands on several disks.</summary>
    public const uint Mirrors = 3;

    /// <summary>The totals of segments in the index of a disk.</summary>
    public const uint SegmentTotals = 3;

    /// <summary>Stamps as the ids of versions, and versions from outside that keep theirs.</summary>
    public const uint Stamps = 3;

    /// <summary>Remotes, and buckets that move in from them.</summary>
    public const uint Moves = 3;

    /// <summary>Links of buckets, and the keys with which other clusters merge.</summary>
    public const uint Links = 3;

    /// <summary>A primary site and its standby.</summary>
    public const uint Sites = 3;

    /// <summary>Disks and sites remember how far the metadata has come, and an older copy of it is marked as rolled back.</summary>
    public const uint RollbackDetection = 4;

    /// <summary>The encrypted copy of the metadata and of the tail of its log on the data disks.</summary>
    public const uint MetadataOnDisks = 4;

    /// <summary>The hosts and shared settings of a cluster without a cluster file.</summary>
    public const uint ClusterDefinition = 4;

    /// <summary>Nodes probe each other and their disks, and avoid the slow ones.</summary>
    public const uint SlowDetection = 4;

    /// <summary>The store-wide setting for public ACLs, and the document that marks a bucket from MinIO.</summary>
    public const uint StoreAcls = 4;

    /// <summary>Users and groups that are disabled.</summary>
    public const uint DisabledUsers = 4;

    /// <summary>Directories have a space reserve, and the key files of <c>s3d server</c> have spare copies.</summary>
    public const uint SpareFiles = 4;

    /// <summary>Migrations are verified against second listings, and can take current objects only.</summary>
    public const uint VerifiedMoves = 4;

    /// <summary>Buckets that drop the leading slashes of keys, as MinIO does.</summary>
    public const uint LeadingSlashes = 4;

    /// <summary>A restore or a replication stream replaces the unreadable data of a version that exists.</summary>
    public const uint DataRepair = 4;

    /// <summary>RenameObject and its client tokens.</summary>
    public const uint Rename = 4;

    /// <summary>A copied part that shares the data of its source.</summary>
    public const uint SharedParts = 4;

    /// <summary>Traces name the caller and the reason of a denial, and can be filtered by them.</summary>
    public const uint TracedCallers = 4;

    /// <summary>A range read asks only for the parts up to its last byte.</summary>
    public const uint PartsOfRange = 4;

    /// <summary>As <see cref="ReplayedRows"/>, for shards of up to 16 MiB and with several extents.</summary>
    public const uint ReplayedLargeShards = 4;

    /// <summary>Versions stay covered through edits of replication rules, and changes wait while no rule fits.</summary>
    public const uint RuleHistory = 4;

    /// <summary>A second source for a target bucket needs the consent of an administrator.</summary>
    public const uint TargetClaims = 4;

    /// <summary>A comparison counts what it skips, looks at replicas that no rule covers, and can repair replicas.</summary>
    public const uint FullComparisons = 4;

    /// <summary>Remotes with a session token, virtual-host addressing, requester pays or a proxy.</summary>
    public const uint RemoteOptions = 4;

    /// <summary>The nodes of two sites keep comparing their root keys and settings.</summary>
    public const uint SiteComparison = 4;

    /// <summary>
    /// Replicas at a third-party target that lack attributes or must be written again, and objects that record SSE-S3.
    /// </summary>
    public const uint DegradedReplicas = 4;

    /// <summary>The metadata records the time, so that a clock that has jumped changes no retention and expires nothing.</summary>
    public const uint ClockChecks = 4;

    /// <summary>Every version passes the rules of its bucket, and a replica keeps what its target set.</summary>
    public const uint Admission = 4;

    /// <summary>Nodes tell each other about corrupted shards and failed disks.</summary>
    public const uint DiskNews = 5;

    /// <summary>Voters tell each other if their disk is full or failing, and metadata copies avoid a voter's only disk.</summary>
    public const uint VoterDisks = 5;

    /// <summary>The history of deleted and overwritten objects, with point-in-time reads and restores.</summary>
    public const uint Rewind = 4;

    /// <summary>Nodes ask each other what takes space in their directories.</summary>
    public const uint SpaceReports = 5;

    /// <summary>Long reads pin only the data that they need, and replaced shards wait for the metadata copies.</summary>
    public const uint Pins = 5;

    /// <summary>Every node accepts thousands of concurrent shards from one peer.</summary>
    public const uint ManyShardsPerPeer = 5;

    /// <summary>The shared settings may have <c>disk_reserve</c>, with which an older node would not start.</summary>
    public const uint DiskReserve = 5;

    /// <summary>Eviction takes single versions and counts shared data once. The history can have a size limit.</summary>
    public const uint RewindByNeed = 5;

    /// <summary>A restore protects what it replaces from eviction, and reports the keys that it leaves out.</summary>
    public const uint UndoableRestores = 5;

    /// <summary>A restore stays within the permissions of the user who starts it.</summary>
    public const uint LimitedRestores = 5;

    /// <summary>The changes of a bucket are grouped into incidents, and include overwrites in versioned buckets.</summary>
    public const uint RewindIncidents = 5;

    /// <summary>A former primary keeps its unreplicated writes until both sites have them.</summary>
    public const uint SafeRejoin = 5;

    /// <summary>Running replicas compare a hash of their state at one log index.</summary>
    public const uint ReplicaHashes = 5;

    /// <summary>Replication offers carry the tokens of the rollback check, and several tokens may be unconfirmed.</summary>
    public const uint CarriedTokens = 5;

    /// <summary>Single servers and cluster files have a definition too. It has zones, weights, ports and witnesses.</summary>
    public const uint OneDefinition = 5;

    /// <summary>The leader adds, replaces and removes replicas and disks until the cluster matches its definition.</summary>
    public const uint Reconciler = 5;

    /// <summary>The replicas of a cluster with several hosts are mirrored, if the parity requires it.</summary>
    public const uint MirroredVoters = 5;

    /// <summary>Hosts follow a recovery by themselves, and a disk that was replaced after it may return.</summary>
    public const uint Recoveries = 5;

    /// <summary>Policies, keys, event targets and remotes keep what a client of MinIO wrote. Rules may use its ARNs.</summary>
    public const uint MinioOriginals = 5;

    /// <summary>Policies can grant admin actions and restores. Two sites record each other's feature level.</summary>
    public const uint Administrators = 5;

    /// <summary>The LDAP configuration, and the users and groups of the directory.</summary>
    public const uint Ldap = 5;

    /// <summary>Nodes pass a new master key to each other.</summary>
    public const uint KeyDistribution = 5;

    /// <summary>Objects and parts may be compressed.</summary>
    public const uint Compression = 5;

    /// <summary>Imports record the identities that they create, so that a repeated import restores no removed one.</summary>
    public const uint ImportRecords = 6;

    /// <summary>The replicas are compared one key range at a time.</summary>
    public const uint StateRanges = 6;

    /// <summary>Requests to other nodes to run the consistency check of a partition.</summary>
    public const uint SpreadCensus = 6;

    /// <summary>The shared setting for the size up to which objects are stored in the metadata.</summary>
    public const uint InlineSize = 6;

    /// <summary>Session tokens have a wrapping key of their own, and those under the key of stored secrets are refused.</summary>
    public const uint SessionTokenKey = 6;

    /// <summary>LDAP groups record their UUID, and whether the directory still has them.</summary>
    public const uint LdapGroupIds = 6;

    /// <summary>The state machine refuses a delayed change of something that has changed since.</summary>
    public const uint Fencing = 6;

    /// <summary>The state machine refuses a command if identities have changed since its caller was authorized.</summary>
    public const uint AuthorizedCommands = 6;

    /// <summary>The keys of data that many buckets share are replaced in several commands, and copies drop dead ones.</summary>
    public const uint StagedKeys = 6;

    /// <summary>A conversion records the data that does not shrink.</summary>
    public const uint IncompressibleMarks = 6;

    /// <summary>A restore names the documents that a bucket keeps, instead of carrying them.</summary>
    public const uint KeptDocuments = 6;

    /// <summary>A restore records who started it, so that it stops when they lose the permission.</summary>
    public const uint RestoreStarters = 6;

    /// <summary>Large Raft messages travel in pieces on the control connection while the data port does not work.</summary>
    public const uint MessagePieces = 6;

    /// <summary>Replicas tell each other how much of the log they hold, so that one that starts with less is refused.</summary>
    public const uint LogMarks = 6;

    /// <summary>The state machine applies all <see cref="Metadata.VersionRules"/> to versions from outside.</summary>
    public const uint VersionRules = 6;

    /// <summary>Nodes store a history of figures, and ask each other for it and for the files of a support archive.</summary>
    public const uint Diagnostics = 6;

    /// <summary>The leader hands the data transfers of replication and migration to the storage nodes.</summary>
    public const uint Transfers = 6;

    /// <summary>A hybrid clock that is far ahead can be reset.</summary>
    public const uint StampReset = 6;

    /// <summary>A version with a timestamp that no clock has issued can be deleted despite a compliance retention.</summary>
    public const uint ForgedVersions = 6;

    /// <summary>A remote records the uses for which its author lacked the permission.</summary>
    public const uint RemoteUses = 6;

    /// <summary>The session key of a pair of sites ends with the pair, and with a master key of either site.</summary>
    public const uint PairSessionsEnd = 6;

    /// <summary>Notification rules with an ARN of MinIO can ask for reads.</summary>
    public const uint ReadEvents = 6;

    /// <summary>Event targets with core NATS, a declared exchange, AMQP options or an authorization scheme.</summary>
    public const uint TargetOptions = 6;

    /// <summary>The result of <see cref="ExpandGarbage"/> says whether the upload has more parts.</summary>
    public const uint RemainingParts = 6;

    /// <summary>The heal queue records which data is lost, and an administrator can give it up.</summary>
    public const uint Losses = 6;

    /// <summary>The shared settings may have <c>[transport]</c>, with which an older node would not start.</summary>
    public const uint SharedTransport = 6;

    /// <summary>The metadata holds alert targets, and nodes store and exchange the problem log.</summary>
    public const uint Alerts = 6;

    /// <summary>An undo keeps the new key of a renamed object if it replaces that object under the old key.</summary>
    public const uint KeptRenames = 6;

    /// <summary>Nodes without a replica send their commands and queries past Akka.Remote.</summary>
    public const uint StraightRequests = 6;

    /// <summary>A snapshot for another replica consists of the table files of the database.</summary>
    public const uint TableSnapshots = 6;

    /// <summary>An unversioned object needs no pointer, disks share rows for their counts, and a new hash no search.</summary>
    public const uint LeanRows = 6;

    /// <summary>A node says in time that it accepts a shard, even if the commit has arrived already and is slow.</summary>
    public const uint WholeShards = 6;

    /// <summary>A migration plans its space, records what proves each copy, and can delete migrated keys at its source.</summary>
    public const uint Reclaim = 7;

    /// <summary>No copy, rename, completion or rewind restore makes a version of data that is known to be lost.</summary>
    public const uint LostSources = 7;

    /// <summary>A rewind restore gives a version ID to a null version that a newer one has succeeded.</summary>
    public const uint RenamedNullVersions = 7;

    /// <summary>A shard says if its size is only announced, and rewind history is evicted only for bytes that have arrived.</summary>
    public const uint AnnouncedShards = 7;

    /// <summary>A new write says which disks it knew, so that a shard on one that was replaced meanwhile is healed.</summary>
    public const uint SeenRenewals = 7;

    /// <summary>A migration keeps the rewind history, and records which source it began with and what it has imported.</summary>
    public const uint SafeMigrations = 7;

    /// <summary>Nodes read and delete the files on each other's MinIO drives.</summary>
    public const uint MinioDrives = 7;

    /// <summary>A session says whether it has kept all claims of its web identity token.</summary>
    public const uint SessionClaims = 7;

    /// <summary>A new store ignores public ACLs.</summary>
    public const uint PrivateByDefault = 7;

    /// <summary>Access keys, remotes and replication keys record who has created them.</summary>
    public const uint Creators = 7;

    /// <summary>A host may keep its key files encrypted under a key that is split across its drives.</summary>
    public const uint SplitKeys = 7;

    /// <summary>A replica reports that it is behind, keeps failing at a command, or refuses uploads for its own disk.</summary>
    public const uint ReplicaTroubles = 7;

    /// <summary>A backup records the sizes of the packs that it refers to.</summary>
    public const uint PackSizes = 7;

    /// <summary>The definition of a cluster may have a recovery key, to which backups encrypt the master keys.</summary>
    public const uint RecoveryKey = 7;

    /// <summary>All nodes know the problem of a backup repository that would be lost together with the store.</summary>
    public const uint BackupExposure = 7;

    /// <summary>The problem log records that a problem has grown, and which alert targets know it.</summary>
    public const uint ProblemGrowth = 7;

    /// <summary>The recovery point of a site counts the backlog of a deleted bucket until the standby has deleted it.</summary>
    public const uint DroppedBacklogs = 7;

    /// <summary>Until the rejoin, a new primary remembers how the settings that it changes were at the failover.</summary>
    public const uint SettingBases = 7;

    /// <summary>A rejoin keeps a KMS key of the former primary beside the key of the same name, and reads try both.</summary>
    public const uint TwinKmsKeys = 7;

    /// <summary>A page of a listing may end inside a common prefix whose keys are deleted.</summary>
    public const uint OpenGroupMarkers = 7;

    /// <summary>The metadata records the keys for which a request may still reach a third-party S3 target.</summary>
    public const uint WatchedKeys = 7;

    /// <summary>What visits all buckets or streams takes several commands, such as a change of the role of a site.</summary>
    public const uint StoreTasks = 7;

    /// <summary>The command that deletes a bucket ends only a limited number of open uploads.</summary>
    public const uint BoundedBucketDeletion = 7;

    /// <summary>An index finds and counts buckets, users, replication streams, migrations and rewind states.</summary>
    public const uint RowIndex = 7;

    /// <summary>There are limits for buckets, users, open uploads and the versions of a key.</summary>
    public const uint StoreLimits = 7;
}
