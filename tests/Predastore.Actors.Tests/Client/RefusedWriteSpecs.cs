using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Tests.Maintenance;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Client;

public sealed class RefusedWriteSpecs
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Quick_write_should_lose_its_shards_only_if_refused(bool outdated)
    {
        await using var fixture = new MaintenanceFixture(2, 1, 3);
        fixture.RaiseLevel();
        byte[] body = Noise.Bytes(300_000, 1);
        QueryResult known = fixture.Metadata.Ask(new Query { GetBucket = new() { Name = "bucket" } });
        var basis = new DecidedOn { BucketGeneration = known.Bucket.Generation, IdentityIndex = known.IdentityIndex };
        var put = new PutVersion { Bucket = "bucket", Version = new() { Key = "key" }, DecidedOn = basis };
        if (outdated)
            fixture.Metadata.Apply(new Command { UpdateBucket = new() { Name = "bucket", Versioning = Versioning.Enabled } });

        await using (IStagedObject staged = await fixture.Store.StageAsync(known.Bucket, new MemoryStream(body), -1, default))
        {
            CommandResult result = await fixture.Store.PutAsync(staged, put, default);
            Assert.Equal(outdated ? ResultCode.ResultConflict : ResultCode.ResultOk, result.Code);
        }

        Assert.True(fixture.GateSession.Low > (uint)put.Data.WriteId);
        Assert.All(put.Data.Placement, disk => Assert.Equal(outdated ? 0 : 1, fixture.Stores.Rows(disk).Count));
    }
}
