using Predastore.Actors.Client;

namespace Predastore.Actors.Objects;

/// <summary>
/// Decides how often an upload is tried while everything read of its body is still in memory, and which disks the next attempt avoids. One attempt at a
/// time; callers guard <see cref="Avoid"/>.
/// </summary>
internal sealed class UploadTries(UploadLimits limits)
{
    private readonly HashSet<uint> _avoided = [];
    private readonly long _started = limits.Time.GetTimestamp();
    private long? _firstFull;
    private bool _isRoomComing;
    private int _count;
    private IReadOnlyList<PossibleRoom> _possible = [];

    /// <summary>True if no attempt follows this one.</summary>
    public bool IsLast { get; private set; }

    /// <summary>True if no disk has failed this upload yet, and it can be tried again.</summary>
    public bool IsFirstOfSeveral => _count == 1 && !IsLast;

    /// <summary>True if a streamed body may end with only K shards, to be read back and written again.</summary>
    public bool MayReadBack { get; init; }

    /// <summary>Storage ids that failed an earlier attempt.</summary>
    public IReadOnlySet<uint> Avoided => _avoided;

    /// <inheritdoc cref="UploadLimits.IsSlow"/>
    public Func<uint, bool> IsSlow => limits.IsSlow;

    /// <summary>True if the disks have no room. Then the attempts go on only while room is being made.</summary>
    public bool IsFull { get; set; }

    /// <summary>
    /// True if a disk can take a shard once rewind history is evicted. Such a shard names no size, and asks for room as its bytes
    /// arrive, so an upload that is aborted evicts nothing for the rest.
    /// </summary>
    /// <param name="storageId">The disk.</param>
    /// <param name="shardBytes">The announced size of each shard.</param>
    /// <param name="shards">Their number.</param>
    public bool CanGetRoom(uint storageId, long shardBytes, int shards)
        => _possible.Any(room => room.Disks.Contains(storageId) && room.Bytes >= shardBytes * Math.Min(shards, room.Disks.Count));

    /// <summary>Begins an attempt.</summary>
    public void Begin()
    {
        _count++;
        IsLast = _count >= limits.BufferedAttempts && !_isRoomComing
            && (IsFull || limits.Time.GetElapsedTime(_started) >= limits.Patience);
    }

    /// <summary>Notes storage ids that failed.</summary>
    public void Avoid(IEnumerable<uint> storageIds) => _avoided.UnionWith(storageIds);

    /// <summary>Waits before the next attempt. The first ones follow at once, because they use other disks.</summary>
    public async Task PauseAsync(CancellationToken cancel)
    {
        RoomReply? reply = IsFull && _count >= limits.BufferedAttempts - 1 && limits.Room is { } room
            ? await room.WaitAsync(isMetadata: false, _firstFull ??= limits.Time.GetTimestamp(), cancel).ConfigureAwait(false)
            : null;
        _isRoomComing = reply is { IsComing: true };
        if (_possible.Count == 0 && reply is { Possible.Count: > 0 })
            (_possible, _isRoomComing) = (reply.Possible, true);
        if (!_isRoomComing && _count >= limits.BufferedAttempts)
            await Task.Delay(limits.Pause, limits.Time, cancel).ConfigureAwait(false);
    }
}
