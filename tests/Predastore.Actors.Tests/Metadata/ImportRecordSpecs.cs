using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Tests.Golden;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Tests.Metadata;

public sealed class ImportRecordSpecs
{
    /// <summary>With <c>GOLDEN_LOGS</c> it writes their golden log.</summary>
    [Fact]
    public void Records_should_need_their_level_and_not_keep_an_empty_cluster_from_becoming_a_standby()
    {
        using var bench = new Bench();
        for (uint level = 2; level <= Feature.ImportRecords; level++)
            bench.Execute(new Command { RaiseLevel = new() { Level = level, Origin = 7 }, FeatureLevel = level });
        var record = new IdentityRow { Kind = IdentityType.IdentityImportRecord, Id = "hash", Folded = "hash" };
        var change = new Command { ChangeIdentities = new() { Account = "1", Puts = { record } } };
        Assert.Equal(Feature.ImportRecords, change.FeatureLevel = CommandLevel.Of(change));
        Assert.Equal(Feature.ImportRecords, Setting.Of(record).Level);

        Assert.Equal(ResultCode.ResultOk, bench.Execute(change).Code);

        using IKvView view = bench.Store.View();
        Assert.True(new MetadataReader(view).IsEmptySite());
        if (Environment.GetEnvironmentVariable("GOLDEN_LOGS") is { } folder)
            new GoldenLog(GoldenLog.HashOf(bench.Store), bench.Log).Write(Path.Combine(folder, "import-record.log.gz"));
    }
}
