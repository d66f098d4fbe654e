using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Tests.Metadata;

public sealed class ImportRecordSpecs : BenchSpecs
{
    /// <summary>With <c>GOLDEN_LOGS</c> it writes their golden log.</summary>
    [Fact]
    public void Records_should_need_their_level_and_not_keep_an_empty_cluster_from_becoming_a_standby()
    {
        _bench.RaiseTo(Feature.ImportRecords);
        var record = new IdentityRow { Kind = IdentityType.IdentityImportRecord, Id = "hash", Folded = "hash" };
        var change = new Command { ChangeIdentities = new() { Account = "1", Puts = { record } } };
        Assert.Equal(Feature.ImportRecords, change.FeatureLevel = CommandLevel.Of(change));
        Assert.Equal(Feature.ImportRecords, Setting.Of(record).Level);

        Assert.Equal(ResultCode.ResultOk, _bench.Execute(change).Code);

        using IKvView view = _bench.Store.View();
        Assert.True(new MetadataReader(view).IsEmptySite());
        _bench.WriteGoldenLog("import-record");
    }
}
