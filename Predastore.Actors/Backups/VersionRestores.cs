using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Backups;

/// <summary>
/// The versions that this node takes from a backup now. One whose sender falls silent ends by itself. Thread-safe.
/// </summary>
public sealed class VersionRestores(IObjectStore store, MasterKeys masters, TimeProvider time)
{
    private const int RestoresMax = 64;

    private readonly Dictionary<Guid, (RestoreFeed Feed, Task<RestoreAnswer> Work)> _open = [];

    /// <summary>Takes the first chunk of a version, and answers when it is done or wants more.</summary>
    /// <exception cref="StoreException">The cluster cannot take it now.</exception>
    /// <exception cref="RestoreRefusedException">It can take no version of this restore.</exception>
    public Task<RestoreAnswer> BeginAsync(Guid id, ReadOnlyMemory<byte> chunk, CancellationToken cancel)
    {
        lock (_open)
        {
            if (_open.Count == RestoresMax || _open.ContainsKey(id))
                throw new StoreException(StoreFailure.Busy, "This node restores too many versions already.");
            var feed = new RestoreFeed(chunk, time);
            ChangeScope? asked = ChangeScope.Current;
            _open[id] = (feed, Task.Run(() => RunAsync(id, feed, asked), CancellationToken.None));
            return AnswerAsync(feed, _open[id].Work, cancel);
        }
    }

    /// <summary>The same for the next chunk. An empty one gives the version up.</summary>
    public Task<RestoreAnswer> FeedAsync(Guid id, long offset, ReadOnlyMemory<byte> chunk, CancellationToken cancel)
    {
        lock (_open)
        {
            return _open.TryGetValue(id, out var open) && open.Feed.TryFeed(offset, chunk)
                ? AnswerAsync(open.Feed, open.Work, cancel)
                : throw new StoreException(StoreFailure.Unavailable, "This node does not wait for these bytes.");
        }
    }

    private static async Task<RestoreAnswer> AnswerAsync(RestoreFeed feed, Task<RestoreAnswer> work, CancellationToken cancel)
    {
        await (await Task.WhenAny(work, feed.HungerAsync(cancel)).ConfigureAwait(false)).ConfigureAwait(false);
        return work.IsCompleted ? await work.ConfigureAwait(false) : new RestoreAnswer();
    }

    private async Task<RestoreAnswer> RunAsync(Guid id, RestoreFeed feed, ChangeScope? asked)
    {
        try
        {
            // The rows come from the caller, so their keys stay out of the node's cache.
            using var keys = new KeyCache(masters);
            RestoreHead head = await feed.ReadAsync(RestoreHead.Parser, CancellationToken.None).ConfigureAwait(false);

            // The change of the first request ends with its answer, and a large version is committed later.
            using ChangeScope? change = asked is null ? null : ChangeScope.Begin(command =>
            {
                AuditRow row = asked.Describe(command);
                row.Target = $"bucket {head.Target} key {head.Version?.Key}";
                return row;
            });
            return await new VersionRestore(store, keys, head, feed).RunAsync().ConfigureAwait(false);
        }
        catch (Exception error) when (error is InvalidDataException or InvalidProtocolBufferException or ArgumentException
            or TimeoutException or StoreException { Failure: StoreFailure.Damaged })
        {
            string why = error.InnerException is KeyUnwrapException unknown ? unknown.Message : error.Message;
            return new RestoreAnswer { Outcome = RestoreOutcome.Failed, Message = why };
        }
        finally
        {
            lock (_open)
                _open.Remove(id);
        }
    }
}

/// <summary>A restore was refused. The message says why, and what to do.</summary>
public sealed class RestoreRefusedException(string message) : Exception(message);
