using Microsoft.Extensions.Time.Testing;
using Predastore.Shards.Disk;
using Predastore.Testing;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Shards.Tests.Disk;

public sealed class DiskThreadsSpecs : IDisposable
{
    private static readonly TimeSpan Limit = WaitLimit.Seconds(60);

    private readonly FakeTimeProvider _time = new();
    private readonly TaskCompletionSource _released = new();
    private int _hung;

    public void Dispose() => _released.TrySetResult();

    [Fact]
    public async Task Hung_queue_should_time_out_refuse_further_calls_and_work_again_afterwards()
    {
        var queue = new DiskQueue("test", 2, _time);
        Task<bool>[] calls = [.. Enumerable.Range(0, 50).Select(_ => queue.RunAsync(Hang, default))];
        await Poll.UntilAsync(() => _hung == 2, Limit);
        _time.Advance(DiskDeadlines.QueueStuck);
        await Assert.ThrowsAsync<DiskTimeoutException>(() => queue.RunAsync(Hang, default).WaitAsync(Limit));
        _time.Advance(DiskDeadlines.Hung);
        foreach (Task<bool> call in calls)
            await Assert.ThrowsAsync<DiskTimeoutException>(() => call.WaitAsync(Limit));

        var onPool = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        queue.Post(() => onPool.SetResult(Thread.CurrentThread.IsThreadPoolThread));
        _released.SetResult();
        Assert.False(await onPool.Task.WaitAsync(Limit));
        Assert.Equal(2, await queue.RunAsync(() => _hung, default));
    }

    [Fact]
    public async Task New_drive_should_not_wait_for_the_calls_to_the_hung_one_at_its_path()
    {
        (string mount, int looks) = ("old", 0);
        var queues = new DirectoryQueues(_ => (mount, looks++).mount, _time);
        _time.Advance(DiskDeadlines.Hung);
        DiskQueue old = queues.Of("/mnt/d");
        Assert.Equal(0, looks);
        _ = Enumerable.Range(0, DirectoryQueues.ThreadsMax).Select(key => old.Share(key, Hang)).ToArray();
        await Poll.UntilAsync(() => _hung == DirectoryQueues.ThreadsMax, Limit);

        // The same drive gets no more threads, however long it hangs.
        for (int round = 0; round < 3; round++)
        {
            _time.Advance(DiskDeadlines.Hung);
            Assert.Same(old, queues.Of("/mnt/d"));
        }

        mount = "new";
        _time.Advance(DiskDeadlines.Look);
        Assert.True(await queues.Of("/mnt/d").Share(0, () => true).WaitAsync(Limit));
    }

    [Fact]
    public async Task Repeated_call_should_hold_one_thread_of_a_hung_disk_and_delay_nobody_after_its_limit()
    {
        var queue = new DiskQueue("test", 2, _time);
        TimeSpan second = TimeSpan.FromSeconds(1);
        Task<bool>[] calls = [.. Enumerable.Range(0, 50).Select(_ => queue.Share("hung", Hang, second))];
        Assert.Equal("size", await queue.Share("other", () => "size", second).WaitAsync(Limit));
        Assert.Null(await queue.Share<string>("other", () => throw new IOException("EIO"), second).WaitAsync(Limit));

        _time.Advance(second);

        Assert.DoesNotContain(true, await Task.WhenAll(calls).WaitAsync(Limit));
        Assert.False(await queue.Share("hung", () => true, second).WaitAsync(Limit));
        _released.SetResult();
        await Poll.UntilAsync(() => queue.Share("hung", () => true).Result, Limit);
        Assert.Equal(1, _hung);
    }

    [Fact]
    public async Task Hung_directory_should_hold_a_bounded_number_of_threads_and_none_of_another()
    {
        string directory = $"/{Guid.NewGuid()}";
        Task<bool>[] calls = [.. Enumerable.Range(0, 50).Select(_ => DiskQueue.Of(directory).Call(Hang))];
        await Poll.UntilAsync(() => _hung >= 16, Limit);

        Assert.Equal("silent", DiskQueue.Of(directory).AnswerOr("silent", () => "works"));
        Assert.False(await DiskQueue.Of($"{directory}-2").Call(() => Thread.CurrentThread.IsThreadPoolThread).WaitAsync(Limit));
        Assert.Equal(16, _hung);
        _released.SetResult();
        Assert.DoesNotContain(false, await Task.WhenAll(calls).WaitAsync(Limit));
    }

    [Fact]
    public async Task Abandoned_write_should_not_store_what_its_buffer_holds_later()
    {
        byte[] buffer = [1, 2, 3];
        byte[]? stored = null;
        using var cancel = new CancellationTokenSource();
        Task write = new DiskThreads(1, _time).WriteAsync(buffer, bytes => stored = Hang() ? bytes.ToArray() : [], cancel.Token);
        await Poll.UntilAsync(() => _hung == 1, Limit);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => write);
        Array.Clear(buffer);
        _released.SetResult();
        await Poll.UntilAsync(() => stored is not null, Limit);
        Assert.Equal([1, 2, 3], stored!);
    }

    [Fact]
    public async Task Large_transfers_should_keep_their_bytes_in_order()
    {
        byte[] bytes = new byte[1_000_001], read = new byte[2_000_000];
        new Random(1).NextBytes(bytes);
        var threads = new DiskThreads(1, _time);
        using IDiskFile file = new MemoryDisk().Open("/a", DiskOpenMode.CreateNew);
        await threads.WriteAsync(bytes, step => file.Write(file.Length, step.Span), default);
        int count = await threads.ReadAsync(file, 1, read, default);
        Assert.True(read.AsSpan(0, count).SequenceEqual(bytes.AsSpan(1)));
    }

    [Fact]
    public void Cached_lookup_should_find_a_row_only_once_it_is_in_memory()
    {
        using var temp = new TemporaryFolder();
        using IOrderedKv index = new RocksKvFactory().Open(Path.Combine(temp.Path, "index"), new OrderedKvOptions());
        index.Write(new KvBatch().Put([1], [2]), sync: false);
        index.Flush();
        Assert.Null(CachedLookup.Try(() => index.Get([1])));
        Assert.Equal([2], index.Get([1])!);
        Assert.Equal([2], CachedLookup.Try(() => index.Get([1]))!);
    }

    private bool Hang()
    {
        Interlocked.Increment(ref _hung);
        return _released.Task.Wait(Limit);
    }
}
