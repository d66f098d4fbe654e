using Predastore.Actors.Metadata;
using Predastore.Http.Requests;

namespace Predastore.Http.Admin.Exposure;

/// <summary>The actions of the area <c>public-access</c>.</summary>
public sealed class PublicAccessAdmin(Gate gate, IMinioOrigins minio)
{
    public IEnumerable<AdminAction> Actions() =>
    [
        PublicAccessActions.List.By(ListAsync),
        PublicAccessActions.Set.By(SetAsync),
        PublicAccessActions.Repair.By((asked, caller, cancel) => new AccessRepair(gate, asked, minio).RunAsync(caller, cancel)),
    ];

    private async Task<ExposureReport> ListAsync(ExposureRequest asked, CancellationToken cancel)
    {
        if (asked.Scan < 0)
            throw new AdminException(AdminFault.Invalid, "The number of versions to scan cannot be negative.");
        List<BucketExposure> buckets = [];
        ScanCursor? next = await new AclScanner(gate, asked.Scan).RunAsync(asked.Bucket, asked.After, (bucket, objects) =>
        {
            buckets.Add(Exposures.Of(gate, bucket, objects, _ => true));
            return Task.CompletedTask;
        }, cancel);
        return new ExposureReport(gate.Identities.IgnoresPublicAcls, buckets, next);
    }

    private async Task<PublicAclState> SetAsync(PublicAclChange asked, AdminCaller caller, CancellationToken cancel)
    {
        bool ignores = asked.Acls switch
        {
            "ignore" => true,
            "honour" or "honor" => false,
            _ => throw new AdminException(AdminFault.Invalid, "Specify how to treat public ACLs: ignore or honour."),
        };
        if (asked.Bucket is null)
            return await SetStoreAsync(ignores, caller, cancel);
        BucketRow bucket = await AclScanner.BucketAsync(gate, asked.Bucket, cancel);
        if (!ignores && gate.Identities.IgnoresPublicAcls)
        {
            throw new AdminException(
                AdminFault.Refused,
                "The whole store ignores public ACLs, and a bucket cannot override that. "
                + "Publish with a bucket policy, or repeat the command without --bucket.");
        }

        if (PublicAclSettings.OwnBlock(bucket).IgnoresAcls != ignores
            || !await UnchangedRows.ConfirmAsync(gate.Store, bucket, cancel))
        {
            await new AdminRows(gate, Feature.BucketSettings, "public access blocks").ChangeAsync(
                new Command { UpdateBucket = PublicAclSettings.Change(bucket, ignores, gate.Store.FeatureLevel) },
                PublicAclSettings.ActionOf(ignores), $"bucket {bucket.Name}", cancel);
            bucket = await AclScanner.BucketAsync(gate, bucket.Name, cancel);
        }

        return new PublicAclState(bucket.Name, PublicAclSettings.IgnoredBy(gate, bucket));
    }

    private async Task<PublicAclState> SetStoreAsync(bool ignores, AdminCaller caller, CancellationToken cancel)
    {
        await new AdminRows(gate, Feature.StoreAcls, "store-wide settings")
            .QueryAsync(new Query { FindIdentities = new FindIdentities() }, cancel);
        var audit = new AuditRow { Who = caller.Name, From = caller.From, RequestId = caller.RequestId };
        CommandResult result = await PublicAclSettings.SetStoreAsync(gate.Store, ignores, audit, cancel);
        StoreResults.Require(result.Code, result.Message);
        return new PublicAclState(null, ignores ? PublicAclSettings.OfStore : null);
    }
}
