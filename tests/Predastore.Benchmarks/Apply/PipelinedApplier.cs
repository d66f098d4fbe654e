using System.Diagnostics.CodeAnalysis;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Raft;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Benchmarks.Apply;

/// <summary>This version, with the threads of a node. The caller takes the place of the Raft loop.</summary>
[SuppressMessage("Reliability", "CA2213", Justification = "Its threads outlive each database, and end with the process")]
internal sealed class PipelinedApplier(string folder) : Applier(folder, FeatureLevels.Max), IReplicaHost, IOrderedKvFactory
{
    private readonly ApplierThreads _threads = new();
    private readonly RocksKvFactory _databases = new();
    private readonly SemaphoreSlim _finished = new(0);
    private MetadataMachine _machine = null!;
    private long _serialReads;

    /// <summary>
    /// How often a serial stage has asked the database. The kernel's count includes the garbage collector's files.
    /// </summary>
    public long SerialReads => Interlocked.Read(ref _serialReads);

    public override string[] SerialThreads { get; } = [ApplierThreads.Execute, ApplierThreads.Encode, ApplierThreads.Write];

    public override void Open() => (_machine = new MetadataMachine(Folder, new FileDisk(), this)).Open("");

    IOrderedKv IOrderedKvFactory.Open(string directory, OrderedKvOptions options)
        => new Watched(this, _databases.Open(directory, options with { MemtableBytes = MemtableBytes }));

    void IOrderedKvFactory.Delete(string directory) => _databases.Delete(directory);

    void IReplicaHost.RunStage(ApplyStage stage, Action work) => _threads.Run(stage, work);

    void IReplicaHost.Post(object message) => _finished.Release();

    void IReplicaHost.Persist(JournalEvent saved, Action durable) => throw new NotSupportedException();

    void IReplicaHost.DeleteEarlierEvents() => throw new NotSupportedException();

    void IReplicaHost.RunAside(Func<Task> work) => throw new NotSupportedException();

    protected override List<ReadOnlyMemory<byte>> Run(List<List<Entry>> batches)
    {
        var applier = new LogApplier(_machine, null, this, null, RaftShellSettings.PrefetchEntriesDefault);
        List<ReadOnlyMemory<byte>> results = [];
        for (int next = 0; next < batches.Count || applier.Pending > 0;)
        {
            if (next < batches.Count && applier.Pending < LogApplier.BatchesMax)
                applier.Enqueue(batches[next++]);
            else if (!_finished.Wait(TimeSpan.FromMinutes(1)))
                throw new TimeoutException("The applier has stopped.");
            else if (applier.TryTake(out LogApplier.Batch? batch))
                results.AddRange(batch.Results);
        }

        return results;
    }

    protected override void Flush() => _machine.Flush();

    protected override void Close() => _machine.Dispose();

    private T Count<T>(T read)
    {
        if (SerialThreads.Contains(Thread.CurrentThread.Name))
            Interlocked.Increment(ref _serialReads);
        return read;
    }

    private sealed class Watched(PipelinedApplier owner, IOrderedKv database) : KvWrapper(database)
    {
        public override IKvView View() => new WatchedView(owner, base.View());
    }

    private sealed class WatchedView(PipelinedApplier owner, IKvView view) : IKvView
    {
        public byte[]? Get(ReadOnlySpan<byte> key) => owner.Count(view.Get(key));

        public IKvCursor Cursor() => owner.Count(view.Cursor());

        public IKvCursor CursorBefore(byte[] end) => owner.Count(view.CursorBefore(end));

        public void Dispose() => view.Dispose();
    }
}
