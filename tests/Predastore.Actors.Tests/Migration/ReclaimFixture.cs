using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Actors.Tests.Maintenance;
using Predastore.Simulation.Tests.Store;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Migration;

/// <summary>
/// The jobs of a migration between a model of a source and a whole object store. They run only when a test says so.
/// </summary>
internal sealed class ReclaimFixture : IMigrationCluster, IAsyncDisposable
{
    // Large enough to be erasure-coded.
    public const int PartBytes = 140_000;

    private readonly MigrationService _service;
    private int _bodies;

    public ReclaimFixture(uint level = FeatureLevels.Max)
    {
        Way = new ModelMigrationSource(Source, static () => Task.CompletedTask);
        Migration = new MigrationDriver(Bucket, Store.Metadata.Apply, Store.Metadata.Ask);
        for (uint next = 2; next <= level; next++)
            Migration.Run(new() { RaiseLevel = new() { Level = next, Origin = 1 } });
        Store.Refresh();
        Migration.Start();
        long nowMs = Store.Time.GetUtcNow().ToUnixTimeMilliseconds();
        Migration.Run(new() { TimeMs = nowMs, ChangeMove = new() { Bucket = Bucket, Cut = true } });
        _service = new MigrationService(Store.Store, _ => Way, Store.Time, cluster: this);
    }

    public MaintenanceFixture Store { get; } = new(2, 1, 3);

    public SourceBuckets Source { get; } = new();

    public ModelMigrationSource Way { get; }

    public MigrationDriver Migration { get; }

    public string Bucket => Store.Bucket.Name;

    /// <summary>Tells whether the metadata copies have a log index.</summary>
    public Func<ulong, bool> HasMetadataCopies { get; set; } = static _ => true;

    /// <summary>The key of each version that the source has.</summary>
    public string Left => string.Join(' ', Source.All(Bucket).Select(entry => entry.Listed.Key));

    public bool IsNearlyFull => false;

    /// <summary>Writes a version to the source; without parts, a delete marker.</summary>
    public SourceEntry Put(string key, int parts = 1, bool isNull = false) => Source.Put(
        Bucket, key, isNull, MigrationDriver.WrittenMs,
        [.. Enumerable.Range(0, parts).Select(_ => MaintenanceFixture.Bytes(PartBytes, ++_bodies))]);

    public Task ScanAsync() => RunAsync(job: 0, rounds: 2);

    public Task CopyAsync() => RunAsync(job: 1, rounds: 1);

    /// <summary>Enough rounds for a pass that deletes, and one that finds nothing more.</summary>
    public Task DeleteAsync() => RunAsync(job: 2, rounds: 3);

    public async Task ScanCopyAndAgreeAsync()
    {
        await ScanAsync();
        await CopyAsync();
        Migration.Agree();
    }

    public Task<SpacePlan?> PlanAsync(IReadOnlyList<MigrationRow> migrations, CancellationToken cancel)
        => Task.FromResult<SpacePlan?>(null);

    public Task<string?> ReadBackAsync(DataRow row, BucketRow bucket, CancellationToken cancel)
        => new ShardReadBack(Store.Parts).RunAsync(row, bucket, cancel);

    public Task<bool> HaveMetadataCopiesAsync(ulong index, CancellationToken cancel)
    {
        // So the deletion gives up at once, and needs no timer.
        Store.Time.Advance(TimeSpan.FromMinutes(1));
        return Task.FromResult(HasMetadataCopies(index));
    }

    public ValueTask DisposeAsync() => Store.DisposeAsync();

    // Every backoff is over before each round.
    private async Task RunAsync(int job, int rounds)
    {
        for (int i = 0; i < rounds; i++)
        {
            Store.Time.Advance(TimeSpan.FromHours(2));
            await _service.Jobs[job].Round(new JobRound(default)).WaitAsync(WaitLimit.Seconds(60));
        }
    }
}
