using System.Collections.Concurrent;
using Predastore.Actors.Stores;
using Predastore.Shards.Crypto;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Measures how long each disk has been out of reach, as this process sees it; after a restart it starts again. Only an answer of the disk ends the
/// time. A failed disk is avoided only for a moment and then looks usable again, so otherwise a dead disk on a live node would never be given up.
/// This class says when to try something, never whether it is allowed. Thread-safe.
/// </summary>
internal sealed class AwayClock(Func<uint, bool> usable, TimeProvider time)
{
    private static readonly TimeSpan AnswerMax = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan AskInterval = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan AskAllInterval = TimeSpan.FromMinutes(4);

    private readonly ConcurrentDictionary<uint, long> _since = [];
    private readonly ConcurrentDictionary<uint, long> _asked = [];
    private readonly ConcurrentDictionary<uint, bool> _failed = [];
    private long _askedAll = time.GetTimestamp() - (long)(AskAllInterval.TotalSeconds * time.TimestampFrequency);

    /// <summary>
    /// True for a storage id that is avoided only because of its node: another disk there is slow, or the node stops. That can
    /// last for ever, so such a disk is asked now and then all the same.
    /// </summary>
    public Func<uint, bool> MayAnswer { get; init; } = static _ => false;

    /// <summary>
    /// True for a disk of a running node that this one cannot reach. Its time does not run: a node that is cut off would rebuild
    /// the shards of all others on its own disks.
    /// </summary>
    public Func<uint, bool> IsBehindBrokenLink { get; init; } = static _ => false;

    /// <summary>Looks at a storage id: zero while it can be used, else the time since it was first seen out of reach.</summary>
    public TimeSpan Look(uint storageId)
    {
        if (!_since.TryGetValue(storageId, out long since))
        {
            if (usable(storageId))
                return TimeSpan.Zero;
            since = _since.GetOrAdd(storageId, time.GetTimestamp());
        }

        if (IsBehindBrokenLink(storageId) && !HasFailed(storageId))
            _since[storageId] = since = time.GetTimestamp();
        TimeSpan away = time.GetElapsedTime(since);

        // Never return zero here, because zero means that the disk can be used.
        return away > TimeSpan.Zero ? away : TimeSpan.FromTicks(1);
    }

    /// <summary>True if a storage id was seen out of reach, and has not answered since. This starts no clock.</summary>
    public bool IsAway(uint storageId) => _since.ContainsKey(storageId);

    /// <summary>True if its node has said that the drive has failed, and it has not answered since.</summary>
    public bool HasFailed(uint storageId) => _failed.ContainsKey(storageId);

    /// <summary>Takes that news, and starts the clock.</summary>
    public void NoteFailed(uint storageId)
    {
        _failed[storageId] = true;
        _since.TryAdd(storageId, time.GetTimestamp());
    }

    /// <summary>Asks disks that were out of reach and look usable again for a row of their index. A disk that answers is back.</summary>
    public async Task AskAsync(IShardAccess shards, CancellationToken cancel)
    {
        bool waited = false;
        foreach ((uint storageId, long since) in _since.ToArray().OrderBy(disk => disk.Key))
        {
            // Check the disks one by one, because one timeout makes all disks of that node suspect.
            if (!usable(storageId) && (waited || !MayAnswer(storageId) || !IsDue(storageId, since)))
                continue;
            _asked[storageId] = time.GetTimestamp();
            bool? answers = await AnswersAsync(storageId, shards, cancel).ConfigureAwait(false);
            waited |= answers is null;
            if (answers == true && _since.TryRemove(storageId, out _))
                _failed.TryRemove(storageId, out _);
        }
    }

    /// <summary>Asks every disk now and then, so that a dead one is noticed even if nobody writes to it.</summary>
    public async Task AskAllAsync(Func<IReadOnlyDictionary<uint, uint>> disks, IShardAccess shards, CancellationToken cancel)
    {
        long last = Interlocked.Read(ref _askedAll);
        if (time.GetElapsedTime(last) < AskAllInterval || Interlocked.CompareExchange(ref _askedAll, time.GetTimestamp(), last) != last)
            return;
        foreach (uint storageId in disks().Keys.Order())
        {
            if (Look(storageId) == TimeSpan.Zero && await AnswersAsync(storageId, shards, cancel).ConfigureAwait(false) != true)
                Look(storageId);
        }
    }

    // Null if the disk is silent. One that does not answer is suspect then, and is asked again after the suspicion has ended.
    private async Task<bool?> AnswersAsync(uint storageId, IShardAccess shards, CancellationToken cancel)
    {
        using var limit = new Deadline(AnswerMax, time, cancel);
        try
        {
            var request = new ListShardsRequest(storageId, ObjectHash.First, ObjectHash.Last, ReadOnlyMemory<byte>.Empty, 1);
            await shards.ListAsync(request, limit.Token).ConfigureAwait(false);
            return true;
        }
        catch (Exception error) when (error is ShardException or IOException)
        {
            // The disk of a starting node is not suspect, but it may never open.
            if (error.InnerException is ShardException { Error: ShardError.WrongStorage })
                _since.TryAdd(storageId, time.GetTimestamp());
            return false;
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            shards.Suspect(storageId);
            return null;
        }
    }

    private bool IsDue(uint storageId, long since)
        => time.GetElapsedTime(Math.Max(since, _asked.GetValueOrDefault(storageId, since))) >= AskInterval;
}
