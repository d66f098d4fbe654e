using System.Collections.Concurrent;
using Akka.Actor;
using Predastore.Shards.Protocol;
using Predastore.Shards.Segments;
using Predastore.Shards.Transport;

namespace Predastore.Actors.Stores;

/// <summary>
/// What this node does for its peers: its disks, and messages by kind. Bytes go from the stream straight to the file, outside any
/// actor; only what may wait for the disk passes through the store's actor: commit, delete, and some reservations.
/// </summary>
public sealed class ShardService(TimeProvider? time = null) : IShardService
{
    /// <summary>Time that an actor gets for an answer. One that ended in between never gives it.</summary>
    public static readonly TimeSpan AnswerMax = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan OpeningMax = TimeSpan.FromSeconds(3);

    private readonly TimeProvider _time = time ?? TimeProvider.System;
    private readonly TaskCompletionSource _started = new(AnswerOptions.Current);
    private readonly ConcurrentDictionary<uint, StoreHandle> _stores = [];
    private readonly ConcurrentDictionary<uint, TaskCompletionSource> _expected = [];
    private readonly ConcurrentDictionary<uint, MessageHandler> _handlers = [];

    /// <summary>Storage ids that are open.</summary>
    public IReadOnlyCollection<StoreHandle> Stores => [.. _stores.Values];

    /// <summary>Receives the time that each shard took to become durable.</summary>
    internal Action<TimeSpan>? CommitTimed { get; set; }

    /// <summary>
    /// Lets a shard that outgrows a full disk wait, and returns true if it should ask again. It takes the timestamp of the first
    /// refusal. Without it, no shard waits.
    /// </summary>
    internal Func<long, CancellationToken, Task<bool>>? WaitForRoom { get; set; }

    internal TimeProvider Time => _time;

    /// <summary>Makes a storage id available, or replaces its actor after a restart of the actor system.</summary>
    public void Serve(StoreHandle store)
    {
        _stores[store.StorageId] = store;
        _started.TrySetResult();
        EndWait(store.StorageId);
    }

    /// <summary>Says that a disk is being opened. Uploads and listings wait a moment until it is served or withdrawn.</summary>
    public void Expect(uint storageId) => _expected.TryAdd(storageId, new TaskCompletionSource(AnswerOptions.Current));

    /// <summary>As above, with an actor that ends with its system. What is read needs no actor, and goes on.</summary>
    public void Serve(StoreHandle store, ActorSystem system)
    {
        Serve(store);
        system.RegisterOnTermination(() => _stores.TryUpdate(store.StorageId, store with { Actor = null }, store));
    }

    /// <summary>Takes a storage id away.</summary>
    public void Withdraw(uint storageId)
    {
        _stores.TryRemove(storageId, out _);
        EndWait(storageId);
    }

    /// <summary>Handles a kind of message.</summary>
    /// <exception cref="ArgumentException">The kind has a handler already.</exception>
    public void Handle(uint kind, MessageHandler handler)
    {
        if (!_handlers.TryAdd(kind, handler))
            throw new ArgumentException($"Two parts of the node handle messages of kind {kind}.", nameof(kind));
    }

    /// <inheritdoc/>
    public async ValueTask<IShardSink> BeginPutAsync(PutShardRequest request, PeerIdentity peer, CancellationToken cancel)
    {
        StoreHandle store = await FindSoonAsync(request.StorageId, cancel).ConfigureAwait(false);
        if (store.Actor is not null && store.Store.TryReserveAtOnce(ExtentRequest.From(request)) is { } writer)
            return new ShardSink(this, store, writer);
        var reserve = new StoreMessages.Reserve(ExtentRequest.From(request));
        try
        {
            return new ShardSink(this, store, await AskAsync(store, reserve, reserve.Answer.Task, cancel).ConfigureAwait(false));
        }
        catch
        {
            // If the caller gave up, free the space that was reserved for it.
            _ = reserve.Answer.Task.ContinueWith(
                late => store.Release(late.Result), CancellationToken.None,
                TaskContinuationOptions.ExecuteSynchronously | TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
            throw;
        }
    }

    /// <inheritdoc/>
    public async ValueTask<IShardSource?> OpenShardAsync(GetShardRequest request, PeerIdentity peer, CancellationToken cancel)
        => await ShardSource.OpenAsync(Find(request.StorageId), request, cancel).ConfigureAwait(false);

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<DeleteOutcome>> DeleteAsync(
        DeleteShardsRequest request, PeerIdentity peer, CancellationToken cancel)
    {
        var delete = new StoreMessages.Delete(request.Shards);
        return await AskAsync(FindWorking(request.StorageId), delete, delete.Answer.Task, cancel).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<ShardRow?>> StatAsync(
        StatShardsRequest request, PeerIdentity peer, CancellationToken cancel)
    {
        StoreHandle store = FindWorking(request.StorageId);
        return store.LookUpAsync<IReadOnlyList<ShardRow?>>(() => [.. request.Shards.Select(store.Store.Stat)], cancel);
    }

    /// <inheritdoc/>
    public async ValueTask<ShardPage> ListAsync(ListShardsRequest request, PeerIdentity peer, CancellationToken cancel)
    {
        // Other nodes probe a disk with a listing when they start. After a refusal, their uploads would avoid it for a while.
        StoreHandle store = await FindSoonAsync(request.StorageId, cancel).ConfigureAwait(false);
        return await store.LookUpAsync(() => store.Store.Scan(request.From, request.To, request.Cursor, request.Limit), cancel)
            .ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public ValueTask HandleMessageAsync(
        uint kind, Stream input, Stream output, PeerIdentity peer, CancellationToken cancel)
        => _handlers.TryGetValue(kind, out MessageHandler? handler)
            ? handler(input, output, peer, cancel)
            : throw new ShardException(ShardError.Unsupported, $"this node does not handle messages of kind {kind}");

    // Other nodes, also those of older versions, see a node that has just started before its disks are open. An upload that waits a moment need
    // not fail.
    private async Task<StoreHandle> FindSoonAsync(uint storageId, CancellationToken cancel)
    {
        Task opening = _expected.TryGetValue(storageId, out TaskCompletionSource? disk) ? disk.Task : _started.Task;
        if (!opening.IsCompleted)
            await opening.WaitAsync(OpeningMax, _time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancel.ThrowIfCancellationRequested();
        return FindWorking(storageId);
    }

    private void EndWait(uint storageId)
    {
        if (_expected.TryRemove(storageId, out TaskCompletionSource? disk))
            disk.TrySetResult();
    }

    private StoreHandle Find(uint storageId) => _stores.TryGetValue(storageId, out StoreHandle? store)
        ? store
        : throw new ShardException(ShardError.WrongStorage, $"disk {storageId} is not in service on this node");

    // A failed disk serves only reads of shards. All nodes learn of the failure from its refusals, and rebuild its shards.
    private StoreHandle FindWorking(uint storageId) => Find(storageId) is { Store.Health.TakesWrites: true } store
        ? store
        : throw new ShardException(ShardError.Unavailable, $"disk {storageId} has failed, or hangs");

    internal async Task<T> AskAsync<T>(StoreHandle store, object message, Task<T> answer, CancellationToken cancel)
    {
        if (store.Actor is not { } actor)
            throw new ShardException(ShardError.Unavailable,
                $"the node of disk {store.StorageId} is reconnecting to the cluster");
        long started = _time.GetTimestamp();
        actor.Tell(message);
        try
        {
            return await answer.WaitAsync(AnswerMax, _time, cancel).ConfigureAwait(false);
        }
        catch (Exception error) when (ShardErrors.Of(error, store) is { } refusal)
        {
            throw refusal;
        }
        finally
        {
            if (message is StoreMessages.Commit)
                CommitTimed?.Invoke(_time.GetElapsedTime(started));
        }
    }
}
