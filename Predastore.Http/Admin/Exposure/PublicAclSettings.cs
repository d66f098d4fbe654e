using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Requests;
using Predastore.Http.Settings;

namespace Predastore.Http.Admin.Exposure;

/// <summary>The settings that make public ACLs void.</summary>
public static class PublicAclSettings
{
    internal const string OfStore = "the store-wide setting";

    /// <summary>
    /// The document of a bucket that was once made to ignore public ACLs because it came from MinIO. If such a bucket honours
    /// them, its owner wanted that. It has no content.
    /// </summary>
    internal const string FromMinio = "fromMinio";

    private const int AttemptsMax = 10;

    /// <summary>Changes the store-wide setting, unless it has that value. It needs <see cref="Feature.StoreAcls"/>.</summary>
    public static async Task<CommandResult> SetStoreAsync(
        IObjectStore store, bool ignores, AuditRow audit, CancellationToken cancel)
    {
        var name = new IdentityName { Kind = IdentityType.IdentitySettings, Id = StoreSettings.Id };
        string document = BucketSettings.PublicAccessBlock.Document;
        (audit.Action, audit.Target) = (ActionOf(ignores), "all buckets");
        for (int attempt = 1; ; attempt++)
        {
            QueryResult found = await store.QueryAsync(
                new Query { FindIdentities = new FindIdentities { Names = { name } } }, cancel);
            if (found.Identities[0].Documents.ContainsKey(document) == ignores
                && (ChangeScope.Current is null || await UnchangedRows.ConfirmAsync(store, "", found.IdentitiesChanged, cancel)))
                return new CommandResult();
            IdentityRow row = StoreSettings.With(found.Identities[0], ignores);
            var change = new ChangeIdentities { Expected = found.IdentitiesChanged, Puts = { row }, Audit = audit };
            CommandResult result = await store.ExecuteAsync(new Command { ChangeIdentities = change }, cancel);
            if (result.Code != ResultCode.ResultConflict || attempt == AttemptsMax)
                return result;
        }
    }

    /// <summary>The name of a change in the audit.</summary>
    internal static string ActionOf(bool ignores) => ignores ? "IgnorePublicAcls" : "HonourPublicAcls";

    /// <summary>The bucket's own public access block, without that of its account and the store.</summary>
    internal static PublicAccess OwnBlock(BucketRow bucket) => BucketRules.Read(bucket).PublicAccess;

    /// <summary>Sets IgnorePublicAcls and keeps the other three flags. It is a conflict if the bucket has changed.</summary>
    internal static UpdateBucket Change(BucketRow bucket, bool ignores, uint level, bool isFromMinio = false)
    {
        byte[] block = RightsDocuments.BytesOf(OwnBlock(bucket) with { IgnoresAcls = ignores });
        var update = new UpdateBucket { Name = bucket.Name, BucketId = bucket.Id };
        update.PutDocuments.Add(BucketSettings.PublicAccessBlock.Document, ByteString.CopyFrom(block));
        if (level >= Feature.BucketGeneration)
            update.IfGeneration = bucket.Generation;
        if (isFromMinio && level >= Feature.StoreAcls)
            update.PutDocuments.Add(FromMinio, ByteString.Empty);
        return update;
    }

    /// <summary>The setting that makes the public ACLs of a bucket void; null if they are honoured.</summary>
    internal static string? IgnoredBy(Gate gate, BucketRow bucket) => gate.Rules.Of(bucket) switch
    {
        { HasNoLists: true } => "the object ownership BucketOwnerEnforced",
        { PublicAccess.IgnoresAcls: false } => null,
        _ when OwnBlock(bucket).IgnoresAcls => "IgnorePublicAcls of the bucket",
        _ => gate.Identities.IgnoresPublicAcls ? OfStore : "the public access block of the account",
    };
}
