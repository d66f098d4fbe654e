using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Replica;

/// <summary>
/// The state at the entry that began a comparison, kept until the range of that comparison is hashed. A database cannot be
/// repaired or replaced while a view is open. So any thread may release it at any time, without waiting for a read.
/// </summary>
internal sealed class PinnedState : IDisposable
{
    private readonly Lock _lock = new();
    private readonly StateLease _lease;
    private readonly IKvView _view;
    private StateHasher? _hasher;
    private bool _isReading, _isReleased;

    public PinnedState(StateLease lease)
    {
        (_lease, _view, Index) = (lease, lease.Store.View(), lease.Store.AppliedIndex);
        lease.Rent();
    }

    public ulong Index { get; }

    /// <summary>Empty until all rows are read.</summary>
    public byte[] Hash { get; private set; } = [];

    /// <inheritdoc cref="StateHasher.End"/>
    public byte[] End => Hash.Length == 0 ? [] : _hasher!.End;

    /// <summary>Hashes the next rows. False once the state is hashed or released. One caller at a time.</summary>
    public bool Step(int bytes)
    {
        lock (_lock)
        {
            if (_isReleased)
                return false;
            _isReading = true;
        }

        // After a failed read the hash has a part of the step, and must not go on.
        bool hasMore = false;
        try
        {
            _hasher ??= new StateHasher(_view, new MetadataReader(_view).ReplicaComparison().Range) { SkipsResults = true };
            Hash = _hasher.Step(bytes) ?? [];
            hasMore = Hash.Length == 0;
        }
        finally
        {
            lock (_lock)
            {
                hasMore &= !_isReleased;
                (_isReading, _isReleased) = (false, !hasMore);
            }

            if (!hasMore)
                Close();
        }

        return hasMore;
    }

    public void Dispose()
    {
        bool closes;
        lock (_lock)
            (closes, _isReleased) = (!_isReleased && !_isReading, true);
        if (closes)
            Close();
    }

    private void Close()
    {
        _hasher?.Dispose();
        _view.Dispose();
        _lease.Return();
    }
}
