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
    /// <exception cref="ArgumentException">The command, or a document that it stores, has no level yet.</exception>
    public static uint Of(Command command) => Highest(From(Feature.Audit, command.Audit is not null), command.OpCase switch
    {
        Op.InitCluster or Op.SetRing or Op.RegisterStorage or Op.RegisterReplica or Op.RemoveStorage => 1,
        Op.OpenSession or Op.ReportSession or Op.CloseSession or Op.DeleteBucket or Op.AbortUpload => 1,
        Op.PlaceShards or Op.ReplaceData or Op.QueueHeal or Op.CollectGarbage or Op.ExpandGarbage or Op.HealedPartition => 1,
        Op.UseMasterKey or Op.WrapAnew or Op.RetireMasterKeys or Op.CountUsage or Op.SetAccountQuota => 2,
        Op.PutTarget or Op.RemoveTarget or Op.SettleEvents or Op.MoveOutbox => 2,
        Op.RaiseLevel => command.RaiseLevel.Level,
        Op.CreateBucket => Of(command.CreateBucket),
        Op.UpdateBucket => Of(command.UpdateBucket),
        Op.PutVersion => Of(command.PutVersion),
        Op.DeleteVersions => From(2, command.DeleteVersions is not { Origin: null, DecidedOn: null }),
        Op.UpdateVersion => From(2, command.UpdateVersion is not { Origin: null, HasStorageClass: false }),
        Op.CreateUpload => Of(command.CreateUpload.Upload),
        Op.PutPart => Highest(From(2, command.PutPart.Part is { InnerSalt.IsEmpty: false }), Of(command.PutPart.Part?.Checksum)),
        Op.CompleteUpload => Of(command.CompleteUpload),
        Op.ChangeIdentities => Highest([2, .. command.ChangeIdentities.Puts.Select(Of)]),
        _ => throw new ArgumentException($"The command {command.OpCase} has no feature level: add it to {nameof(CommandLevel)}."),
    });

    private static uint Of(CreateBucket create)
        => Highest([From(2, create.Tags.Count > 0), .. create.Documents.Keys.Select(DocumentLevels.OfBucket)]);

    private static uint Of(UpdateBucket update) => Highest(
    [
        From(2, update is not { Quota: null, Notifications: null, TestOrigin: null }),
        From(Feature.BucketGeneration, update.HasIfGeneration),
        From(Feature.MinioEvents, update.Notifications?.Rules.Any(rule => rule.MinioForm) == true),
        .. update.PutDocuments.Keys.Select(DocumentLevels.OfBucket),
    ]);

    private static uint Of(PutVersion put) => Highest(From(2, put is not { Origin: null, DecidedOn: null }), Of(put.Version));

    private static uint Of(CompleteUpload complete) => Highest(
    [
        From(2, complete.Origin is not null),
        Of(complete.ExpectedChecksum),
        .. complete.Parts.Select(part => Of(part.Checksum)),
    ]);

    private static uint Of(IdentityRow row) => Highest(
    [
        From(Feature.ProviderCa, !row.Ca.IsEmpty),
        From(Feature.SessionFacts,
            row is { SessionsFromMs: not 0, Kind: IdentityType.IdentityKey or IdentityType.IdentitySettings }),
        .. row.Documents.Keys.Select(DocumentLevels.OfIdentity),
    ]);

    private static uint Of(UploadRow? upload) => upload is null ? 1 : Highest(
        From(2, upload.InnerSeal is not null),
        From(Feature.UploadHeaders, upload.FirstHeaders is not null),
        Of(upload.ChecksumAlgorithm),
        Of(upload.Completed));

    private static uint Of(VersionRow? version) => Highest(From(2, version?.InnerSeal is not null), Of(version?.Checksum));

    private static uint Of(Checksum? checksum) => checksum is null ? 1 : Of(checksum.Algorithm);

    private static uint Of(ChecksumAlgorithm algorithm) => From(2, algorithm > ChecksumAlgorithm.ChecksumSha256);

    private static uint From(uint level, bool isUsed) => isUsed ? level : 1;

    private static uint Highest(params ReadOnlySpan<uint> levels)
    {
        uint highest = 1;
        foreach (uint level in levels)
            highest = Math.Max(highest, level);
        return highest;
    }
}
