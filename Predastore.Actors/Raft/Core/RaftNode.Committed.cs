namespace Predastore.Actors.Raft.Core;

/// <content>Hands out entries to be applied: each once, in order, and only if it is committed and locally durable.</content>
public sealed partial class RaftNode
{
    private ulong _handedOut;

    /// <summary>While this is set, no entries are handed out to be applied.</summary>
    public bool HoldsCommitted { get; set; }

    /// <summary>
    /// Back-pressure: while this is set there is no Ready, so nothing is written or acknowledged. It counts as a running write,
    /// and so it ends the heartbeats after <see cref="RaftSettings.WriteTicksMax"/>.
    /// </summary>
    public bool AwaitsApplier { get; set; }

    /// <summary>True from when a snapshot is accepted until its Ready is persisted.</summary>
    public bool IsInstalling => _install is not null || _installOut;

    /// <summary>True if the last batch has left committed entries for later, because it had many bulk entries.</summary>
    public bool HasBulkBacklog { get; private set; }

    /// <summary>
    /// True if <see cref="TakeCommitted()"/> may be called. A Ready that is due goes first, or a backlog would starve it.
    /// </summary>
    public bool HasCommitted => Applicable > _handedOut && !AwaitsApplier && !IsInstalling && (_readyOut || !HasOutput);

    private ulong Applicable => AwaitsState || HoldsCommitted ? 0 : Math.Min(Commit, Log.Persisted);

    /// <summary>Takes the next entries to apply without a Ready, also while one is being persisted.</summary>
    public IReadOnlyList<Entry> TakeCommitted() => TakeCommitted(_settings.AppliedBytesMax);

    private IReadOnlyList<Entry> TakeCommitted(long bytesMax)
    {
        IReadOnlyList<Entry> committed = Applicable > _handedOut ? Log.Slice(_handedOut + 1, Applicable, bytesMax) : [];
        int fitting = CountWithinBulkLimit(committed);
        HasBulkBacklog = fitting < committed.Count;
        _handedOut += (ulong)fitting;
        return HasBulkBacklog ? [.. committed.Take(fitting)] : committed;
    }

    private int CountWithinBulkLimit(IReadOnlyList<Entry> entries)
    {
        if (entries.Count <= _settings.BulkEntriesMax)
            return entries.Count;
        for (int count = 0, bulk = 0; count < entries.Count; count++)
        {
            if (entries[count] is { Kind: EntryKind.EntryCommand } entry && _settings.IsBulk(entry.Data.Memory)
                && ++bulk > _settings.BulkEntriesMax)
                return count;
        }

        return entries.Count;
    }
}
