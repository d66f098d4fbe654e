using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Backups;

/// <summary>
/// The versions that this node takes from a backup now. One whose sender falls silent ends by itself. Thread-safe.
/// </summary>
public sealed class VersionRestores(IReplicationStore store, MasterKeys masters, TimeProvider time)
{
    /// <summary>The offset of a chunk that only asks for the answer.</summary>
    public const long PollOffset = -1;

    private const int RestoresMax = 64;

    // Reading a large version takes longer than a request may.
    private static readonly TimeSpan PollAfter = TimeSpan.FromSeconds(10), AnswerKept = TimeSpan.FromMinutes(1);

    private readonly Dictionary<Guid, (RestoreFeed Feed, Task<RestoreResponse> Work)> _open = [];

    /// <summary>Takes the first chunk of a version, and answers when it is done or wants more.</summary>
    /// <exception cref="StoreException">The cluster cannot take it now.</exception>
    /// <exception cref="RestoreRefusedException">It can take no version of this restore.</exception>
    public Task<RestoreResponse> BeginAsync(Guid id, ReadOnlyMemory<byte> chunk, CancellationToken cancel)
    {
        lock (_open)
        {
            if (_open.Count == RestoresMax || _open.ContainsKey(id))
                throw new StoreException(StoreFailure.Busy, "This node restores too many versions already.");
            var feed = new RestoreFeed(chunk, time);
            ChangeScope? asked = ChangeScope.Current;
            _open[id] = (feed, Task.Run(() => RunAsync(id, feed, asked), CancellationToken.None));
            return AnswerAsync(id, feed, _open[id].Work, cancel);
        }
    }

    /// <summary>The same for the next chunk. An empty one gives the version up.</summary>
    public Task<RestoreResponse> FeedAsync(Guid id, long offset, ReadOnlyMemory<byte> chunk, CancellationToken cancel)
    {
        lock (_open)
        {
            return _open.TryGetValue(id, out var open) && (offset == PollOffset || open.Feed.TryFeed(offset, chunk))
                ? AnswerAsync(id, open.Feed, open.Work, cancel)
                : throw new StoreException(StoreFailure.Unavailable, "This node does not wait for these bytes.");
        }
    }

    private async Task<RestoreResponse> AnswerAsync(Guid id, RestoreFeed feed, Task<RestoreResponse> work, CancellationToken cancel)
    {
        Task news = Task.WhenAny(work, feed.HungerAsync(cancel));
        await news.WaitAsync(PollAfter, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!feed.Polls)
            await news.ConfigureAwait(false);
        cancel.ThrowIfCancellationRequested();
        if (!work.IsCompleted)
            return new RestoreResponse { Outcome = feed.TakeHunger() ? RestoreOutcome.WantsMore : RestoreOutcome.Working };
        Forget(id);
        return await work.ConfigureAwait(false);
    }

    private async Task ForgetLaterAsync(Guid id)
    {
        await Task.Delay(AnswerKept, time).ConfigureAwait(false);
        Forget(id);
    }

    private void Forget(Guid id)
    {
        lock (_open)
            _open.Remove(id);
    }

    private async Task<RestoreResponse> RunAsync(Guid id, RestoreFeed feed, ChangeScope? asked)
    {
        try
        {
            // The rows come from the caller, so their keys stay out of the node's cache.
            using var keys = new KeyCache(masters);
            RestoreHead head = await feed.ReadAsync(RestoreHead.Parser, CancellationToken.None).ConfigureAwait(false);
            feed.Polls = head.Polls;

            // The change of the first request ends with its answer, and a large version is committed later.
            using ChangeScope? change = asked is null ? null : ChangeScope.Begin(command =>
            {
                AuditRow row = asked.Describe(command);
                row.Target = $"bucket {head.Target} key {head.Version?.Key}";
                return row;
            });
            return await new VersionRestore(store, keys, head, feed, time).RunAsync().ConfigureAwait(false);
        }
        catch (Exception error) when (error is InvalidDataException or InvalidProtocolBufferException or ArgumentException
            or TimeoutException or StoreException { Failure: StoreFailure.Damaged })
        {
            string why = error.InnerException is KeyUnwrapException unknown ? unknown.Message : error.Message;
            return new RestoreResponse { Outcome = RestoreOutcome.Failed, Message = why };
        }
        finally
        {
            // The work may end between two polls.
            _ = ForgetLaterAsync(id);
        }
    }
}

/// <summary>A restore was refused. The message says why, and what to do.</summary>
public sealed class RestoreRefusedException(string message) : Exception(message);
