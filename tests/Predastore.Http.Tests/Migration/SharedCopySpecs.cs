using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Actors.Objects;
using Predastore.Actors.Remotes;
using Predastore.Http.Tests.Door;
using Predastore.Simulation.Tests.Store;

namespace Predastore.Http.Tests.Migration;

/// <summary>
/// No migration waits for the whole copy of another, or without saying why. Each test runs on one thread without a
/// synchronization context, so that advancing the clock runs all that is due.
/// </summary>
public sealed class SharedCopySpecs : IMigrationCluster, IDisposable
{
    private const int ObjectBytes = 1000;
    private const string Huge = "a-huge-one";

    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly ModelStore _store = new();
    private readonly SourceBuckets _source = new();
    private readonly CancellationTokenSource _end = new();
    private readonly MigrationService _service;
    private SpacePlan? _plan;
    private Task _round = Task.CompletedTask;

    public SharedCopySpecs()
    {
        _store.NowMs = () => _time.GetUtcNow().ToUnixTimeMilliseconds();
        _service = new MigrationService(_store, Open, _time, cluster: this);
    }

    bool IMigrationCluster.IsNearlyFull => false;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Bandwidth_limit_should_not_hold_up_another_remote(bool startsLater) => Task.Run(async () =>
    {
        await StartAsync("slow", "limited", objects: 40, bytesPerSecond: 1);
        if (startsLater)
            await CopyAsync(seconds: 3);
        await StartAsync("fast", "unlimited", objects: 40);

        await CopyAsync(seconds: 3);

        Assert.Equal((39, 0), ((await RowAsync("slow")).RemoteVersions, (await RowAsync("fast")).RemoteVersions));
    });

    [Fact]
    public Task Buckets_of_a_remote_should_take_turns_within_its_limit() => Task.Run(async () =>
    {
        await StartAsync("large", "old", objects: 300, bytesPerSecond: ObjectBytes);
        await StartAsync("small", "old", objects: 2, bytesPerSecond: ObjectBytes);

        await CopyAsync(seconds: 60);

        Assert.Equal(0, (await RowAsync("small")).RemoteVersions);
        Assert.InRange(302 - (await RowAsync("large")).RemoteVersions, 25, 62);
        await CopyAsync(seconds: 600);
        Assert.Equal((0, 302), ((await RowAsync("large")).RemoteVersions, _store.Bodies));
    });

    [Fact]
    public Task Turn_should_not_end_between_the_versions_of_a_key() => Task.Run(async () =>
    {
        for (int i = 0; i < 40; i++)
            _source.Put("history", "k", isNull: false, MigratingGateway.OldMs, new byte[ObjectBytes]);
        await StartAsync("history", "old", objects: 0, bytesPerSecond: ObjectBytes);
        await StartAsync("other", "old", objects: 40, bytesPerSecond: ObjectBytes);

        await CopyAsync(seconds: 45);

        Assert.Equal(0, (await RowAsync("history")).RemoteVersions);
    });

    [Fact]
    public Task Bucket_that_cannot_be_stored_should_say_so_and_not_hold_up_the_next() => Task.Run(async () =>
    {
        await StartAsync("first", "old", objects: 1);
        await StartAsync("second", "old", objects: 1);
        _store.BeforeBody = _
            => _store.Bodies == 1 ? throw new StoreException(StoreFailure.Unavailable, "no disk responds") : Task.CompletedTask;

        await CopyAsync(seconds: 1);

        MigrationRow first = await RowAsync("first");
        Assert.Equal(
            ("The copy failed. This cluster cannot store the data: no disk responds", false, 0),
            (first.Error, first.IsSourceUnusable, (await RowAsync("second")).RemoteVersions));
        await CopyAsync(seconds: 1);
        Assert.Equal(("", 0), await RowAsync("first") is var row ? (row.Error, row.RemoteVersions) : default);
    });

    [Fact]
    public Task Error_should_not_be_shown_for_the_whole_of_a_slow_pass() => Task.Run(async () =>
    {
        await StartAsync("slow", "old", objects: 40, bytesPerSecond: ObjectBytes / 10);
        await ChangeAsync(new() { Bucket = "slow", Error = "The copy failed. It is away." });

        await CopyAsync(seconds: 20);

        Assert.Equal("", (await RowAsync("slow")).Error);
    });

    [Fact]
    public Task Version_that_fits_only_if_it_is_compressed_should_be_named() => Task.Run(async () =>
    {
        _plan = new SpacePlan(Needed: ObjectBytes / 10, Room: ObjectBytes / 2);
        await StartAsync("logs", "old", objects: 1);

        await CopyAsync(seconds: 1);

        Assert.Contains("lack the room for k000", (await RowAsync("logs")).Error, StringComparison.Ordinal);
    });

    [Fact]
    public Task Drives_should_be_copied_while_another_remote_cannot_be_listed() => Task.Run(async () =>
    {
        await StartAsync("unlisted", "away", objects: 1);
        await ChangeAsync(new() { Bucket = "unlisted", Cut = true });
        await StartAsync("local", "drives", objects: 1);

        await CopyAsync(seconds: 1);

        Assert.Equal((1, 0), await RowAsync("local") is var row ? (row.Versions, row.RemoteVersions) : default);
    });

    [Theory]
    [InlineData("weak", false)]
    [InlineData("other", true)]
    public Task Version_that_does_not_fit_should_not_hold_up_its_bucket(string remote, bool isBesideSlow) => Task.Run(async () =>
    {
        _plan = new SpacePlan(Needed: 90_000, Room: 100_000);
        if (isBesideSlow)
            await StartAsync("a-slow", "limited", objects: 40, bytesPerSecond: 1);
        _source.Put("logs", Huge, isNull: true, MigratingGateway.OldMs, new byte[200_000]);
        await StartAsync("logs", remote, objects: 5);

        await CopyAsync(seconds: 30);

        Assert.Equal(1, (await RowAsync("logs")).RemoteVersions);
    });

    [Fact]
    public Task Version_that_does_not_fit_should_be_named_during_a_slow_pass() => Task.Run(async () =>
    {
        _plan = new SpacePlan(Needed: 50_000, Room: 100_000);
        _source.Put("logs", Huge, isNull: true, MigratingGateway.OldMs, new byte[200_000]);
        await StartAsync("logs", "other", objects: 100, bytesPerSecond: ObjectBytes / 10);

        await CopyAsync(seconds: 30);

        Assert.Contains($"lack the room for {Huge}", (await RowAsync("logs")).Error, StringComparison.Ordinal);
    });

    [Fact]
    public Task Cancelled_migration_should_not_fetch_what_waited_for_bandwidth() => Task.Run(async () =>
    {
        await StartAsync("slow", "limited", objects: 40, bytesPerSecond: 1);
        await CopyAsync(seconds: 3);

        await ChangeAsync(new() { Bucket = "slow", Cancel = true });
        await CopyAsync(seconds: 5);

        Assert.Equal(1, _store.Bodies);
    });

    public void Dispose()
    {
        _end.Cancel();
        _end.Dispose();
        _store.Dispose();
    }

    Task<SpacePlan?> IMigrationCluster.PlanAsync(IReadOnlyList<MigrationRow> migrations, CancellationToken cancel)
        => Task.FromResult(_plan);

    Task<string?> IMigrationCluster.ReadBackAsync(DataRow row, BucketRow bucket, CancellationToken cancel)
        => throw new NotSupportedException();

    Task<bool> IMigrationCluster.HaveMetadataCopiesAsync(ulong index, CancellationToken cancel)
        => throw new NotSupportedException();

    private ModelMigrationSource Open(RemoteRow remote) => new(
        _source, () => remote.Name == "away" ? throw new RemoteStoreException(RemoteStoreFault.Unusable, "") : Task.CompletedTask)
    {
        IsOnDrives = remote.Name is "drives" or "weak",
        IsWeak = remote.Name == "weak" ? key => key == Huge : null,
    };

    private Task<CommandResult> ChangeAsync(ChangeMove change) => _store.MustAsync(new Command { ChangeMove = change });

    private async Task<MigrationRow> RowAsync(string bucket)
        => (await _store.QueryAsync(new Query { ListMoves = new() { Bucket = bucket } }, default)).Moves.Moves[0];

    // Starts a migration, and lists its source.
    private async Task StartAsync(string bucket, string remote, int objects, ulong bytesPerSecond = 0)
    {
        for (int i = 0; i < objects; i++)
            _source.Put(bucket, $"k{i:000}", isNull: true, MigratingGateway.OldMs, new byte[ObjectBytes]);
        await _store.MustAsync(new Command { CreateBucket = new() { Name = bucket, Owner = "o" } });
        await _store.MustAsync(new Command { PutRemote = new() { Name = remote } });
        await ChangeAsync(new() { Bucket = bucket, Start = remote, BytesPerSecond = bytesPerSecond });
        await _service.Jobs[0].Round(new JobRound(default));
    }

    // As on a node, a round begins only when the last has ended.
    private async Task CopyAsync(int seconds)
    {
        for (int i = 0; i < seconds; i++)
        {
            if (_round.IsCompleted)
            {
                await _round;
                _round = _service.Jobs[1].Round(new JobRound(_end.Token));
            }

            _time.Advance(TimeSpan.FromSeconds(1));
        }
    }
}
