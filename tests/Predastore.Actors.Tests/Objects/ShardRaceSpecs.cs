using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Tests.Client;
using Predastore.Shards.Crypto;
using Predastore.Shards.Striping;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Objects;

public sealed class ShardRaceSpecs
{
    private const int Cell = StripeLayout.CellBytes;

    [Fact]
    public async Task Shard_whose_first_read_ends_after_its_second_should_count_once()
    {
        await using var fixture = new StreamFixture(3, 1, 4);
        byte[] body = Noise.Bytes(3 * Cell, 1);
        DataRow stored = await fixture.StoreAsync(body);
        DataRow row = stored;

        // The first two are continued where they are set: whoever waits for them has seen the one before the other comes.
        var second = new TaskCompletionSource();
        var first = new TaskCompletionSource();
        var parity = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        fixture.Shards.Down[row.Placement[1]] = true;
        fixture.Shards.OnRead = (storage, read) => storage == row.Placement[0]
            ? read == 1 ? first.Task : second.Task
            : storage == row.Placement[3] ? parity.Task : Task.CompletedTask;
        using var reader = fixture.OpenData(row);

        // One fragment of the first shard is wanted, two of the others: to compute, it is read again for two.
        var whole = new IndexRange(0, 2);
        Task<Dictionary<int, ShardRun>> race = Task.Run(() => reader.ReadShardsAsync(
            new Dictionary<int, IndexRange> { [0] = new(0, 1), [1] = whole, [2] = whole }, CancellationToken.None));
        await ScriptedMetadata.UntilAsync(
            () => fixture.Shards.Reads.GetValueOrDefault(row.Placement[0]) == 2 && fixture.Shards.Reads.ContainsKey(row.Placement[3]));
        await Task.Run(second.SetResult);
        await Task.Run(first.SetResult);
        parity.SetResult();

        Dictionary<int, ShardRun> runs = await race.WaitAsync(WaitLimit.Seconds(20));
        foreach (int shard in new[] { 0, 1, 2 })
        {
            Assert.Equal(
                body.AsSpan(shard * Cell, 2 * FragmentLayout.BodyBytesMax),
                runs[shard].Slice(whole, reader.Layout.ShardBytes).Span);
            runs[shard].Dispose();
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Node_that_stops_should_be_read_only_where_there_is_no_choice(bool choice)
    {
        await using var fixture = new StreamFixture(2, 1, 3);
        byte[] body = Noise.Bytes(2 * Cell, 5);
        DataRow stored = await fixture.StoreAsync(body);
        uint leaving = stored.Placement[0];
        fixture.Shards.Leaving[leaving] = true;
        if (!choice)
            fixture.Shards.Down[stored.Placement[2]] = true;
        using var reader = fixture.OpenData(stored);

        var whole = new IndexRange(0, 1);
        Dictionary<int, ShardRun> runs = await reader.ReadShardsAsync(new Dictionary<int, IndexRange> { [0] = whole, [1] = whole }, CancellationToken.None);

        Assert.Equal(body.AsSpan(0, FragmentLayout.BodyBytesMax), runs[0].Slice(whole, reader.Layout.ShardBytes).Span);
        Assert.Equal(choice ? 0 : 1, fixture.Shards.Reads.GetValueOrDefault(leaving));
        foreach (ShardRun run in runs.Values)
            run.Dispose();
    }

    [Theory]
    [InlineData(100, true)]
    [InlineData(100, false)]
    [InlineData(2 * Cell, true)]
    [InlineData(2 * Cell, false)]
    public async Task Slow_disk_should_be_read_only_where_there_is_no_choice(int length, bool choice)
    {
        await using var fixture = new StreamFixture(2, 1, 3) { Hedge = new HedgeDelay(new FakeTimeProvider()) };
        await using StagedShards staged = await fixture.UploadAsync(Noise.Bytes(2 * Cell, 5));
        fixture.Shards.Slow = staged.Row.Placement[0];
        if (!choice)
            fixture.Shards.Down[staged.Row.Placement[2]] = true;
        using var reader = fixture.OpenData(staged.Row);

        using PlainPiece piece = await reader.ReadAsync(0, length, CancellationToken.None);

        Assert.Equal(choice ? 0 : 1, fixture.Shards.Reads.GetValueOrDefault(staged.Row.Placement[0]));
    }

    [Fact]
    public async Task Parity_should_wait_while_more_reads_are_late_than_it_can_replace()
    {
        var time = new FakeTimeProvider();
        await using var fixture = new StreamFixture(2, 1, 3) { Hedge = new HedgeDelay(time) };
        DataRow stored = await fixture.StoreAsync(Noise.Bytes(2 * Cell, 3));
        var data = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        fixture.Shards.OnRead = (_, _) => data.Task;
        using DataReader reader = fixture.OpenData(stored);
        long started = time.GetTimestamp();

        Task<Dictionary<int, ShardRun>> race = reader.ReadShardsAsync(
            new Dictionary<int, IndexRange> { [0] = new(0, 1), [1] = new(0, 1) }, CancellationToken.None);
        await ScriptedMetadata.UntilAsync(() =>
        {
            time.Advance(HedgeDelay.Min);
            return fixture.Shards.Reads.ContainsKey(stored.Placement[2]);
        });

        Assert.InRange(time.GetElapsedTime(started), HedgeDelay.Max, TimeSpan.MaxValue);
        data.SetResult();
        foreach (ShardRun run in (await race.WaitAsync(WaitLimit.Seconds(20))).Values)
            run.Dispose();
    }

    [Fact]
    public async Task Missing_shard_should_be_computed_without_the_disk_that_was_slowest()
    {
        var time = new FakeTimeProvider();
        await using var fixture = new StreamFixture(2, 2, 4);
        DataRow stored = await fixture.StoreAsync(Noise.Bytes(2 * Cell, 3));
        DataRow row = stored.Clone();
        row.Missing.Add(0);
        fixture.Shards.OnRead = (storage, _) =>
        {
            time.Advance(TimeSpan.FromMilliseconds(storage == row.Placement[1] ? 100 : 0));
            return Task.CompletedTask;
        };
        DataKey key = fixture.Keys.Unwrap(fixture.Bucket, row.Keys);
        using var reader = new DataReader(fixture.Shards, row, key, new(time), static _ => { }) { Speeds = new DiskSpeeds(time) };

        for (int i = 0; i < 3; i++)
            (await reader.ReadShardsAsync(new Dictionary<int, IndexRange> { [0] = new(0, 1) }, default))[0].Dispose();

        Assert.Equal(1, fixture.Shards.Reads[row.Placement[1]]);
    }

    [Fact]
    public async Task Both_late_reads_of_a_shard_should_be_cut()
    {
        var time = new FakeTimeProvider();
        await using var fixture = new StreamFixture(2, 1, 3) { Hedge = new HedgeDelay(time) };
        DataRow stored = await fixture.StoreAsync(Noise.Bytes(2 * Cell, 3));
        DataRow row = stored;

        // Continued where it is set: when the first of the two has ended, everybody knows.
        var first = new TaskCompletionSource();
        var second = new TaskCompletionSource();
        var others = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        fixture.Shards.OnRead = (storage, read) => storage != row.Placement[0] ? others.Task : read == 1 ? first.Task : second.Task;
        using var reader = fixture.OpenData(row);
        Task<Dictionary<int, ShardRun>> race = Task.Run(() => reader.ReadShardsAsync(
            new Dictionary<int, IndexRange> { [0] = new(0, 1), [1] = new(0, 2) }, CancellationToken.None));
        await ScriptedMetadata.UntilAsync(() =>
        {
            time.Advance(HedgeDelay.Max);
            return fixture.Shards.Reads.GetValueOrDefault(row.Placement[0]) == 2 && fixture.Shards.Reads.ContainsKey(row.Placement[2]);
        });
        others.SetResult();
        foreach (ShardRun run in (await race.WaitAsync(WaitLimit.Seconds(20))).Values)
            run.Dispose();
        Assert.Equal(2, fixture.Shards.OpenReads);

        await Task.Run(first.SetResult);
        await ScriptedMetadata.UntilAsync(() =>
        {
            time.Advance(TimeSpan.FromSeconds(1));
            return fixture.Shards.OpenReads == 0;
        });
    }

    [Fact]
    public async Task Cancelled_read_should_not_cut_those_of_its_shards_at_once()
    {
        var time = new FakeTimeProvider();
        await using var fixture = new StreamFixture(2, 1, 3) { Hedge = new HedgeDelay(time) };
        DataRow stored = await fixture.StoreAsync(Noise.Bytes(2 * Cell, 4));
        DataRow row = stored;
        fixture.Shards.OnRead = static (_, _) => Task.Delay(Timeout.Infinite);
        using var reader = fixture.OpenData(row);
        using var cancel = new CancellationTokenSource();
        Task<Dictionary<int, ShardRun>> race = Task.Run(() => reader.ReadShardsAsync(
            new Dictionary<int, IndexRange> { [0] = new(0, 1), [1] = new(0, 1) }, cancel.Token));
        await ScriptedMetadata.UntilAsync(() => fixture.Shards.OpenReads == 2);

        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => race.WaitAsync(WaitLimit.Seconds(20)));
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(2, fixture.Shards.OpenReads);

        await ScriptedMetadata.UntilAsync(() =>
        {
            time.Advance(TimeSpan.FromSeconds(1));
            return fixture.Shards.OpenReads == 0;
        });
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Read_should_wait_a_moment_for_storage_that_does_not_answer(bool returns)
    {
        var time = new FakeTimeProvider();
        await using var fixture = new StreamFixture(2, 1, 3) { Hedge = new HedgeDelay(time) };
        byte[] body = Noise.Bytes(100_000, 5);
        DataRow stored = await fixture.StoreAsync(body);
        fixture.Shards.Down[1] = fixture.Shards.Down[2] = true;
        int asked = 0;
        fixture.Metadata.OnQuery = _ =>
        {
            Interlocked.Increment(ref asked);
            return Task.FromResult(new QueryResult { Data = stored });
        };
        long started = time.GetTimestamp();
        Task<byte[]> read = fixture.ReadAsync(stored, 0, body.Length);
        await ScriptedMetadata.UntilAsync(() =>
        {
            time.Advance(TimeSpan.FromMilliseconds(10));
            if (returns && time.GetElapsedTime(started) > DataReader.SilenceMax / 2)
                fixture.Shards.Down.Clear();
            return read.IsCompleted;
        });

        Assert.Equal(1, asked);
        if (returns)
        {
            Assert.Equal(body, await read);
            return;
        }

        StoreException error = await Assert.ThrowsAsync<StoreException>(() => read);
        Assert.Equal(StoreFailure.Unavailable, error.Failure);
        Assert.True(time.GetElapsedTime(started) >= DataReader.SilenceMax);
    }

    [Fact]
    public async Task Read_without_places_should_be_busy_and_not_damaged()
    {
        await using var fixture = new StreamFixture(2, 1, 3);
        DataRow stored = await fixture.StoreAsync(Noise.Bytes(100_000, 2));
        fixture.Shards.Busy[1] = fixture.Shards.Busy[2] = true;
        StoreException error = await Assert.ThrowsAsync<StoreException>(() => fixture.ReadAsync(stored, 0, 100_000));
        Assert.Equal(StoreFailure.Busy, error.Failure);
    }
}
