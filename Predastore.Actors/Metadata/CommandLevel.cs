using Op = Predastore.Actors.Metadata.Command.OpOneofCase;

namespace Predastore.Actors.Metadata;

/// <summary>
/// The feature level that a command needs: the lowest one whose programs apply it as it is meant. It follows from what the command says, and
/// not from the program that proposes it, so that a newer node can serve beside older replicas, which halt on a level that they do not know.
/// <c>command-levels.txt</c> of the tests lists every field, and a field that is missing there fails a test.
/// </summary>
public static class CommandLevel
{
    /// <summary>The level to write into <see cref="Command.FeatureLevel"/>.</summary>
    /// <param name="command">The command.</param>
    /// <param name="settings">The levels of the documents that only the gate reads, by name.</param>
    /// <exception cref="ArgumentException">The command, or a document that it stores, has no level yet.</exception>
    public static uint Of(Command command, IReadOnlyDictionary<string, uint>? settings = null)
        => Highest(
            From(Feature.Audit, command.Audit is not null), From(Feature.Fencing, command.Fence is not null),
            From(Feature.AuthorizedCommands, command.AuthorizedAt != 0), From(Feature.StoreLimits, command.Unlimited),
            OfOperation(command, settings));

    /// <summary>The level from which gateways enforce the status of an identity.</summary>
    internal static uint OfStatus(IdentityRow? row) => Highest(
        From(Feature.DisabledUsers, row is { Inactive: true, Kind: IdentityType.IdentityUser or IdentityType.IdentityGroup }),
        From(Feature.Administrators, row is { AffectsAdministration: true }),
        From(Feature.Ldap, row is { Directory: not null } or { Ldap: not null }),
        From(Feature.LdapGroupIds,
            row is { Kind: IdentityType.IdentityGroup, Directory: { EntryId: not "" } or { Revoked: not "" } }),
        From(Feature.Creators, row is { Creators.Count: > 0 } or { DisabledWith: not "" }),
        From(Feature.ImportRecords, row is { Kind: IdentityType.IdentityImportRecord }),
        From(Feature.SafeMigrations, row is { Kind: IdentityType.IdentityImportRecord, Description.Length: > 0 }));

    private static uint OfOperation(Command command, IReadOnlyDictionary<string, uint>? settings) => command.OpCase switch
    {
        Op.InitCluster or Op.SetRing or Op.RemoveStorage => 1,
        Op.RegisterReplica => From(Feature.LogMarks, command.RegisterReplica is not { Opened: 0, Held: 0 }),
        Op.RegisterStorage => From(Feature.DiskSpace, command.RegisterStorage.Space is not null),
        Op.ReportSession => From(Feature.Pins, command.ReportSession.Pins is not null),
        Op.OpenSession or Op.CloseSession or Op.DeleteBucket or Op.AbortUpload => 1,
        Op.PlaceShards or Op.QueueHeal or Op.CollectGarbage or Op.ExpandGarbage or Op.HealedPartition => 1,
        Op.UseMasterKey or Op.RetireMasterKeys => Feature.MasterKeys,
        Op.WrapAnew => Highest(
            Feature.MasterKeys,
            From(Feature.Moves, command.WrapAnew.Items.Any(item => item.Remote.Length > 0)),
            From(Feature.Links, command.WrapAnew.Items.Any(item => item.LinkKey.Length > 0)),
            From(Feature.Alerts, command.WrapAnew.Items.Any(item => item.AlertTarget.Length > 0)),
            Highest([.. command.WrapAnew.Items.Select(item => Of(item.Kind))])),
        Op.PutLinkKey when command.PutLinkKey.Creators.Count > 0 => Feature.Creators,
        Op.PutLinkKey when command.PutLinkKey.Restores => Feature.Losses,
        Op.PutLinkKey or Op.RemoveLinkKey => Feature.Links,
        Op.ChangeLink => Of(command.ChangeLink),
        Op.ShareTarget => Feature.TargetClaims,
        Op.MergeOffer => Highest(
            Feature.Links, From(Feature.CarriedTokens, command.MergeOffer.Token is not null),
            Highest([.. command.MergeOffer.Items.Select(item => Highest(Of(item.Version), Of(item.Removed)))])),
        Op.ChangeRewind when command.ChangeRewind.Restore?.KeptDocuments.Count > 0 => Feature.KeptDocuments,
        Op.ChangeRewind when command.ChangeRewind.Restore?.Starter is not null => Feature.RestoreStarters,
        Op.ChangeRewind when command.ChangeRewind.Restore?.Limits is not null => Feature.LimitedRestores,
        Op.ChangeRewind when command.ChangeRewind.Restore is { Incident: not null } or { KeepSettings: true }
            => Feature.UndoableRestores,
        Op.ChangeRewind when command.ChangeRewind is { Evict: not null } or { HasLimitBytes: true } => Feature.RewindByNeed,
        Op.ChangeRewind => Feature.Rewind,
        Op.RecordClock => command.RecordClock.ResetStamps ? Feature.StampReset : Feature.ClockChecks,
        Op.CompareReplicas when HasRange(command.CompareReplicas) => Feature.StateRanges,
        Op.CompareReplicas => Feature.ReplicaHashes,
        Op.MarkRollback => Feature.RollbackDetection,
        Op.ChangeSite => Of(command.ChangeSite),
        Op.ChangeHistory => command.ChangeHistory.Token?.Window is null ? Feature.RollbackDetection : Feature.CarriedTokens,
        Op.PutRemote => Highest(
            Feature.Moves, From(Feature.RemoteOptions, command.PutRemote.HasOptions),
            From(Feature.MinioOriginals, command.PutRemote.MinioSettings.Count > 0),
            From(Feature.Creators, command.PutRemote.Creators.Count > 0),
            From(Feature.RemoteUses, command.PutRemote is not { NotForSite: false, NotForMigration: false })),
        Op.RemoveRemote => Feature.Moves,
        Op.ChangeMove => Of(command.ChangeMove),
        Op.MergeListing when command.MergeListing.Found.Concat(command.MergeListing.Gone).Any(HasDriveFacts) => Feature.Reclaim,
        Op.MergeListing => command.MergeListing.Mode == MergeMode.MergeVerify ? Feature.VerifiedMoves : Feature.Moves,
        Op.VerifyMove => Feature.VerifiedMoves,
        Op.CountUsage or Op.SetAccountQuota => Feature.Quotas,
        Op.ReportReads => Feature.ReadEvents,
        Op.PutTarget when HasOptions(command.PutTarget) => Feature.TargetOptions,
        Op.PutTarget when command.PutTarget.MinioSettings.Count > 0 => Feature.MinioOriginals,
        Op.PutTarget or Op.RemoveTarget or Op.SettleEvents or Op.MoveOutbox => Feature.Events,
        Op.ChangeAlertTarget => Feature.Alerts,
        Op.SetJobCursor => Feature.JobCursors,
        Op.SetDefinition => Feature.ClusterDefinition,
        Op.PlaceMany => Feature.RowBatches,
        Op.CountShapes => Feature.Shapes,
        Op.SetMaintenance => Feature.Maintenance,
        Op.ChangeCompression when command.ChangeCompression.HasMarkIncompressible => Feature.IncompressibleMarks,
        Op.ChangeCompression => Feature.Compression,
        Op.StageKeys => Feature.StagedKeys,
        Op.ChangeLoss => Feature.Losses,
        Op.ReplaceData => Highest(Of(command.ReplaceData.Data), From(Feature.Compression, command.ReplaceData.Conversion != 0)),
        Op.RaiseLevel => Highest(
            command.RaiseLevel.Level, From(Feature.Rewind, command.RaiseLevel.RewindSeconds > 0),
            From(Feature.Compression, command.RaiseLevel.Compresses),
            From(Feature.PrivateByDefault, command.RaiseLevel.IgnoresPublicAcls)),
        Op.CreateBucket => Of(command.CreateBucket, settings),
        Op.UpdateBucket => Of(command.UpdateBucket, settings),
        Op.PutVersion => Of(command.PutVersion),
        Op.DeleteVersions => Of(command.DeleteVersions),
        Op.UpdateVersion => Of(command.UpdateVersion),
        Op.RenameKey => Feature.Rename,
        Op.CreateUpload => Of(command.CreateUpload.Upload),
        Op.PutPart => Of(command.PutPart),
        Op.CompleteUpload => Of(command.CompleteUpload),
        Op.ChangeIdentities => Highest(
        [
            Feature.Identities,
            .. command.ChangeIdentities.Puts.Select(Of),
            .. command.ChangeIdentities.Deletes.Select(name => Of(name.Kind)),
        ]),
        _ => throw new ArgumentException($"The command {command.OpCase} has no feature level: add it to {nameof(CommandLevel)}."),
    };

    private static bool HasRange(CompareReplicas compare)
        => compare.BytesMax > 0 || compare.Begin.Append(compare.Report).Any(replica => replica is { End.IsEmpty: false });

    // Older nodes can neither parse the query of an AMQP address, nor find a target by a name with its kind.
    private static bool HasOptions(TargetRow target)
        => target is not { CoreNats: false, Declare: null, DropUnrouted: false, AuthScheme: "" }
            || target.Address.Contains('?') || target.Name.Contains('.');

    private static uint Of(CreateBucket create, IReadOnlyDictionary<string, uint>? settings) => Highest(
    [
        From(Feature.CreateWithSettings, create.Tags.Count > 0),
        OfDocuments(create.Documents.Keys, settings),
    ]);

    private static uint Of(UpdateBucket update, IReadOnlyDictionary<string, uint>? settings) => Highest(
    [
        From(Feature.Quotas, update.Quota is not null),
        From(Feature.Events, update is not { Notifications: null, TestOrigin: null }),
        From(Feature.BucketGeneration, update.HasIfGeneration),
        From(Feature.Links, update.Links is not null),
        From(Feature.Compression, update.HasCompression),
        From(Feature.MinioEvents, update.Notifications?.Rules.Any(rule => rule.MinioForm) == true),
        From(Feature.ReadEvents, update.Notifications?.Rules.Any(EventNames.CoversReads) == true),
        OfDocuments(update.PutDocuments.Keys, settings),
    ]);

    private static uint Of(ChangeLink change) => Highest(
        Feature.Links,
        OfForeignCopies(change),
        From(Feature.CarriedTokens, change.TokenNonce != 0),
        From(Feature.WatchedKeys, change.Unwatch.Count > 0 || change.Acknowledged.Any(row => row.Watch is not null)),
        From(Feature.FullComparisons, change.Check is { Repair: true } or { Skipped: not null }),
        From(Feature.FullComparisons, change.Compared is { } range
            && (range.Skipped is not null || range.Findings.Any(one => one is not { Outrank: null, Displaced: null }))));

    private static uint Of(ChangeSite change) => Highest(
    [
        change.HasResign ? Feature.RollbackDetection : Feature.Sites,
        From(Feature.Administrators, change.HasPeerLevel),
        From(Feature.StoreTasks, change.HasResume),
        From(Feature.SafeRejoin, change is { StandbySeenMs: not 0 } or { Settle: { HasChanges: true } or { Kept.Count: > 0 } }),
        From(Feature.MinioOriginals, change.Piece?.Page?.Items.Any(setting => setting.Identity?.Minio is not null) == true),
        .. (change.Piece?.Page?.Items ?? []).Select(setting => OfStatus(setting.Identity)),
        .. (change.Piece?.Page?.Items ?? []).SelectMany(setting => setting.Bucket?.Documents.Keys ?? [])
            .Select(name => DocumentLevels.Buckets.GetValueOrDefault(name)),
    ]);

    private static uint OfDocuments(IEnumerable<string> names, IReadOnlyDictionary<string, uint>? settings)
        => Highest([.. names.Select(name => DocumentLevels.OfBucket(name, settings))]);

    private static uint Of(PutVersion put) => Highest(
        From(Feature.Events, put.Origin is not null), From(Feature.QuickWrites, put.DecidedOn is not null), Of(put.Version), Of(put.Data),
        Of(put.Fill), From(Feature.Stamps, put.Merge), From(Feature.Links, put.Link is not null),
        From(Feature.Rewind, put.Source?.Until > 0));

    private static uint Of(PutPart put) => Highest(
        Of(put.Part), Of(put.Data), Of(put.Fill), From(Feature.Links, put.Link is not null),
        From(Feature.SharedParts, put.Shared is not null));

    private static uint Of(ChangeMove change) => Highest(
        Feature.Moves,
        From(Feature.VerifiedMoves,
            change.CurrentOnly || change.Accept || change.Notes.Any(note => note.Kind == NoteKind.NoteMismatch)),
        From(Feature.Reclaim, change is not { Consent: null, StopReclaim: false, Progress: null }
            || change.Notes.Any(note => note.Kind == NoteKind.NoteKept)),
        From(Feature.SafeMigrations, change is not { SourceCreatedMs: 0, Resume: false, Follow: false, Settings.Count: 0 }));

    private static uint Of(Fill? fill) => fill is null ? 1 : Highest(
        Feature.Moves, From(Feature.Reclaim, fill.Proof != CopyProof.Unknown || HasDriveFacts(fill.Version)));

    private static bool HasDriveFacts(ListedVersion? listed) => listed is { StoredSize: > 0 } or { IsDoubtful: true };

    private static uint Of(DataRow? data) => Highest(
        From(Feature.Copies, data is { Copies: true }), From(Feature.Shapes, data is { Shape.IsEmpty: false }),
        From(Feature.Pins, data?.Written > 0), From(Feature.StagedKeys, data?.Staged is not null),
        From(Feature.SeenRenewals, data is { HasRenewedSeen: true }),
        From(Feature.Compression, data is { Codec: not DataCodec.CodecUntried } or { StoredSize: > 0 }));

    private static uint Of(DeleteVersions delete)
        => Highest(From(Feature.Events, delete.Origin is not null), From(Feature.QuickWrites, delete.DecidedOn is not null));

    private static uint Of(UpdateVersion update)
        => Highest(From(Feature.Events, update.Origin is not null), From(Feature.Lifecycle, update.HasStorageClass));

    private static uint OfForeignCopies(ChangeLink change) => From(
        Feature.DegradedReplicas,
        change.Compared?.Findings.Any(finding => finding.Rewrite) == true || change.Acknowledged.Any(row => row.Copy
            is { Dropped.Count: > 0 } or { Rewrite: true } or { Upload: { HasEqualParts: true } or { Dropped.Count: > 0 } }));

    private static uint Of(PartRow? part)
        => Highest(From(Feature.InnerSeals, part is { InnerSalt.IsEmpty: false }), Of(part?.Checksum));

    private static uint Of(CompleteUpload complete) => Highest(
    [
        From(Feature.Events, complete.Origin is not null),
        From(Feature.Stamps, complete.Merge is not null),
        Of(complete.Merge),
        From(Feature.Links, complete.Link is not null),
        Of(complete.ExpectedChecksum),
        .. complete.Parts.Select(part => Of(part.Checksum)),
    ]);

    private static uint Of(IdentityRow row) => Highest(
    [
        From(Feature.ProviderCa, !row.Ca.IsEmpty),
        From(Feature.MinioOriginals, row.Minio is not null),
        Of(row.Kind),
        OfStatus(row),
        From(Feature.StoreAcls, row is { Kind: IdentityType.IdentitySettings, Id: StoreSettings.Id }),
        From(Feature.SessionFacts,
            row is { SessionsFromMs: not 0, Kind: IdentityType.IdentityKey or IdentityType.IdentitySettings }),
        .. row.Documents.Keys.Select(DocumentLevels.OfIdentity),
    ]);

    private static uint Of(IdentityType kind) => Highest(
        From(Feature.Sites, kind == IdentityType.IdentitySiteKey),
        From(Feature.ImportRecords, kind == IdentityType.IdentityImportRecord));

    private static uint Of(UploadRow? upload) => upload is null ? 1 : Highest(
        From(Feature.InnerSeals, upload.InnerSeal is not null),
        From(Feature.UploadHeaders, upload.FirstHeaders is not null),
        From(Feature.Links, upload.Linked is not null),
        Of(upload.ChecksumAlgorithm),
        Of(upload.Completed));

    private static uint Of(VersionRow? version) => Highest(
        From(Feature.InnerSeals, version?.InnerSeal is not null),
        From(Feature.Stamps, version is { Stamps: not null } or { ForeignId.Length: > 0 }),
        From(Feature.Moves, version is { Remote: not null } or { Unlisted: true } or { OldKmsKey.Length: > 0 }),
        From(Feature.Reclaim, version?.Remote is { StoredSize: > 0 } or { IsDoubtful: true }),
        From(Feature.Moves, version is { Headers: not HeadersRead.HeadersFinal }),
        From(Feature.Links, version is { Replica: true } or { Expired: true }),
        From(Feature.Admission, version?.Local is not null),
        From(Feature.Rewind, version?.Since > 0),
        Of(version?.Checksum));

    private static uint Of(Checksum? checksum) => checksum is null ? 1 : Of(checksum.Algorithm);

    private static uint Of(ChecksumAlgorithm algorithm) => From(Feature.AllChecksums, algorithm > ChecksumAlgorithm.ChecksumSha256);

    private static uint From(uint level, bool isUsed) => isUsed ? level : 1;

    private static uint Highest(params ReadOnlySpan<uint> levels)
    {
        uint highest = 1;
        foreach (uint level in levels)
            highest = Math.Max(highest, level);
        return highest;
    }
}
