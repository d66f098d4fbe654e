using Predastore.Shards.Disk;

namespace Predastore.Benchmarks.Scale;

/// <summary>RocksDB, whose flushes take longer when it is told so.</summary>
internal sealed class SlowFlushes : IOrderedKvFactory
{
    private readonly RocksKvFactory _rocks = new();

    public TimeSpan FlushDelay { get; set; }

    public int SlowFlushesBegun { get; private set; }

    public int SlowFlushesEnded { get; private set; }

    public IOrderedKv Open(string directory, OrderedKvOptions options) => new Database(this, _rocks.Open(directory, options));

    public void Delete(string directory) => _rocks.Delete(directory);

    private sealed class Database(SlowFlushes owner, IOrderedKv rocks) : IOrderedKv
    {
        public bool IsStalled => rocks.IsStalled;

        public int Scale => rocks.Scale;

        public void Flush()
        {
            if (owner.FlushDelay > TimeSpan.Zero)
            {
                owner.SlowFlushesBegun++;
                Thread.Sleep(owner.FlushDelay);
                (owner.FlushDelay, owner.SlowFlushesEnded) = (TimeSpan.Zero, owner.SlowFlushesEnded + 1);
            }

            rocks.Flush();
        }

        public KvCheckpoint? SaveCheckpoint(string directory, byte[] markKey) => rocks.SaveCheckpoint(directory, markKey);

        public IKvView View() => rocks.View();

        public byte[]? Get(ReadOnlySpan<byte> key) => rocks.Get(key);

        public void Write(KvBatch batch, bool sync) => rocks.Write(batch, sync);

        public void Dispose() => rocks.Dispose();
    }
}
