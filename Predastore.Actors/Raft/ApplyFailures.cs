using Google.Protobuf;
using Predastore.Shards;

namespace Predastore.Actors.Raft;

/// <summary>
/// Notices a replica that fails at the same entries after each restart, as it does with a wrong row or a bug. It never skips
/// them, because another replica or an earlier run may have acknowledged them. Its node replaces it only after a read at the
/// leader, which has then applied those entries. So a command that no replica can apply replaces none. One actor at a time.
/// </summary>
internal sealed class ApplyFailures
{
    private const int FailuresMax = 3;

    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(1), PauseMax = TimeSpan.FromMinutes(1);

    // The entry that fails is at or before this index. Batches end elsewhere after a restart.
    private ulong _end = ulong.MaxValue;
    private int _failures;

    /// <summary>Null unless the replica keeps failing.</summary>
    public ReplicaFault? Fault { get; private set; }

    /// <summary>How long a replica with a <see cref="Fault"/> waits before it tries again.</summary>
    public TimeSpan Pause => ExponentialBackoff.Delay(_failures - FailuresMax, PauseMin, PauseMax);

    /// <summary>True if an entry or a row has caused the error. Drives, memory and old programs have their own repairs.</summary>
    public static bool IsOfEntry(Exception error) => error.GetBaseException() is not (OutOfMemoryException
        or ObjectDisposedException or OperationCanceledException or UnknownCommandException
        or (IOException and not InvalidProtocolBufferException));

    /// <summary>Notes that a batch has failed.</summary>
    public void Note(ulong lastIndex, Exception error)
    {
        if (!IsOfEntry(error))
            return;
        _end = Math.Min(_end, lastIndex);
        if (++_failures >= FailuresMax)
            Fault ??= new(ReplicaFaultKind.Damaged, $"it cannot apply the log up to entry {_end}: {error.Message}");
    }

    /// <summary>Notes the progress of the replica. Returns true if that ends its <see cref="Fault"/>.</summary>
    public bool NoteApplied(ulong index)
    {
        if (index < _end)
            return false;
        bool hadFault = Fault is not null;
        (_end, _failures, Fault) = (ulong.MaxValue, 0, null);
        return hadFault;
    }
}
