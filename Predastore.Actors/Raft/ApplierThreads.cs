using Predastore.Shards;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft;

/// <summary>The threads of a <see cref="LogApplier"/>. Each starts when it is first needed. Thread-safe.</summary>
internal sealed class ApplierThreads : IDisposable
{
    public const string Execute = "raft-apply", Encode = "raft-encode", Write = "raft-write", Prefetch = "raft-prefetch";

    private readonly DiskQueue _prefetch = new(Prefetch, MachineLimits.Current.PrefetchThreads, TimeProvider.System);
    private readonly SerialThread _execute = new(Execute), _encode = new(Encode), _write = new(Write);

    /// <inheritdoc cref="IReplicaHost.RunStage"/>
    public void Run(ApplyStage stage, Action work)
    {
        if (stage == ApplyStage.Prefetch)
            _prefetch.Post(work);
        else
            _ = (stage switch { ApplyStage.Execute => _execute, ApplyStage.Encode => _encode, _ => _write }).Start(work);
    }

    public void Dispose()
    {
        _execute.Dispose();
        _encode.Dispose();
        _write.Dispose();
    }
}
