using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Shards.Disk;
using Predastore.Testing;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Raft;

/// <summary>When the disk of a replica counts as failing, and when it is used again.</summary>
public sealed class FolderWatchSpecs : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly string _folder = $"/{Guid.NewGuid()}";
    private readonly FolderWatch _watch;
    private readonly IOrderedKv _journal;
    private Action _duringWrite = static () => { };

    public FolderWatchSpecs()
    {
        _watch = new FolderWatch(new MemoryDisk(), new Scripted(this), _folder);
        _journal = _watch.Open("/journal", new OrderedKvOptions());
        _watch.Start(null!, _time);
    }

    public void Dispose() => _watch.Dispose();

    [Fact]
    public void Slow_disk_should_stay_in_service()
    {
        for (int write = 0; write < 20; write++)
            Write(() => Assert.Null(TroubleAfter(8)));
    }

    [Theory]
    [InlineData(12)]
    [InlineData(600)]
    public void Hung_disk_should_be_used_again_as_soon_as_it_responds(int seconds)
    {
        Write(() => Assert.Equal("no response for more than 10 seconds", TroubleAfter(seconds)));

        Assert.Null(TroubleAfter(2));
    }

    [Fact]
    public void Error_should_count_for_a_few_seconds()
    {
        Assert.Throws<KvException>(() => Write(() => throw new KvException(KvFailure.Io, "EIO")));

        Assert.Equal("EIO", TroubleAfter(6));
        Assert.Null(TroubleAfter(2));
    }

    private void Write(Action during)
    {
        _duringWrite = during;
        _journal.Write(new KvBatch(), sync: true);
    }

    private string? TroubleAfter(int seconds)
    {
        for (int second = 0; second < seconds; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));

            // Virtual time would else outrun the look, which then counts as hung.
            Assert.True(DiskQueue.Of(_folder).Share<string?>(_watch, () => null).Wait(WaitLimit.Seconds(60)));
        }

        return _watch.Health.Trouble;
    }

    private sealed class Scripted(FolderWatchSpecs test) : IOrderedKvFactory, IOrderedKv
    {
        public IOrderedKv Open(string directory, OrderedKvOptions options) => this;

        public void Write(KvBatch batch, bool sync) => test._duringWrite();

        public byte[]? Get(ReadOnlySpan<byte> key) => throw new NotSupportedException();

        public void Delete(string directory) => throw new NotSupportedException();

        public void Flush() => throw new NotSupportedException();

        public IKvView View() => throw new NotSupportedException();

        public void Dispose()
        {
        }
    }
}
