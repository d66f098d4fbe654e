using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Apply;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Tests.Metadata;

namespace Predastore.Actors.Tests.Rewind;

/// <summary>A replica that catches up applies a mass deletion and its restore in one batch.</summary>
public sealed class RestoreCostSpecs : HistoryBench
{
    private const int Keys = 300;

    [Theory]
    [InlineData(Versioning.Off)]
    [InlineData(Versioning.Enabled)]
    public void Restore_should_not_step_over_the_deletions_of_its_batch(Versioning versioning)
    {
        BucketRow bucket = Bench.Bucket(versioning: versioning);
        PutMany(bucket, Keys, "e");
        using var view = new CountingView(Bench.Store.View());
        int first = Bench.Log.Count;
        DeleteAllVersions();
        RestoreRow job = Restore(new() { Point = new() { BucketId = bucket.Id }, Mode = RestoreMode.Undelete });

        var batch = new MetadataWriter(view);
        List<CommandResult> results = Bench.Log[first..]
            .ConvertAll(entry => CommandApplier.Apply(batch, CommandApplier.Parse(entry), entry.Index, FeatureLevels.Max));

        Assert.Equal((Keys, job), (job.Counts.Restored, results[^1].Rewind.Restores[0]));
        Assert.InRange(view.Moves, Keys, 30 * Keys);
    }
}
