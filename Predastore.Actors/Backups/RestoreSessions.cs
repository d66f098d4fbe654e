using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Backups;

/// <summary>
/// The version restores that are in progress on this node. A version may be larger than one admin request, and verifying it may
/// take longer than one, so each restore is a background task that successive requests supply with chunks or poll. A session
/// whose sender stops responding times out by itself. Thread-safe.
/// </summary>
public sealed class RestoreSessions(IReplicationStore store, MasterKeys masters, TimeProvider time)
{
    /// <summary>The offset of a request that carries no data, and only polls for the result.</summary>
    public const long PollOffset = -1;

    private const int RestoresMax = 64;

    private static readonly TimeSpan PollAfter = TimeSpan.FromSeconds(10), ResultKeptFor = TimeSpan.FromMinutes(1);

    private readonly Dictionary<Guid, (RestoreStream Stream, Task<RestoreResponse> Work)> _sessions = [];

    /// <summary>Starts a restore with the first chunk of a version. Responds when it has finished or needs more data.</summary>
    /// <exception cref="StoreException">The cluster is busy or unavailable.</exception>
    /// <exception cref="RestoreRefusedException">No version can be restored with these options.</exception>
    public Task<RestoreResponse> BeginAsync(Guid id, ReadOnlyMemory<byte> chunk, CancellationToken cancel)
    {
        lock (_sessions)
        {
            if (_sessions.Count == RestoresMax || _sessions.ContainsKey(id))
                throw new StoreException(StoreFailure.Busy, "This node is already restoring too many versions.");
            var stream = new RestoreStream(chunk, time);
            ChangeScope? requestScope = ChangeScope.Current;
            _sessions[id] = (stream, Task.Run(() => RunAsync(id, stream, requestScope), CancellationToken.None));
            return RespondAsync(id, stream, _sessions[id].Work, cancel);
        }
    }

    /// <summary>Continues a restore with the next chunk. An empty chunk aborts it.</summary>
    public Task<RestoreResponse> FeedAsync(Guid id, long offset, ReadOnlyMemory<byte> chunk, CancellationToken cancel)
    {
        lock (_sessions)
        {
            return _sessions.TryGetValue(id, out var session) && (offset == PollOffset || session.Stream.TryFeed(offset, chunk))
                ? RespondAsync(id, session.Stream, session.Work, cancel)
                : throw new StoreException(StoreFailure.Unavailable, "This node has no restore that expects this chunk.");
        }
    }

    private async Task<RestoreResponse> RespondAsync(
        Guid id, RestoreStream stream, Task<RestoreResponse> work, CancellationToken cancel)
    {
        do
        {
            Task progress = Task.WhenAny(work, stream.DemandAsync(cancel), stream.Client.DemandAsync(cancel));
            await progress.WaitAsync(PollAfter, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!stream.Polls)
                await progress.ConfigureAwait(false);
            cancel.ThrowIfCancellationRequested();
        }
        while (await stream.Client.TryAttendAsync(cancel).ConfigureAwait(false));

        if (!work.IsCompleted)
            return new RestoreResponse { Outcome = stream.TakeDemand() ? RestoreOutcome.NeedsData : RestoreOutcome.Working };
        Forget(id);
        return await work.ConfigureAwait(false);
    }

    private async Task ForgetLaterAsync(Guid id)
    {
        await Task.Delay(ResultKeptFor, time).ConfigureAwait(false);
        Forget(id);
    }

    private void Forget(Guid id)
    {
        lock (_sessions)
            _sessions.Remove(id);
    }

    private async Task<RestoreResponse> RunAsync(Guid id, RestoreStream stream, ChangeScope? requestScope)
    {
        try
        {
            // The records come from the caller, so their keys must stay out of the node's key cache.
            using var keys = new KeyCache(masters);
            RestoreHead head = await stream.ReadAsync(RestoreHead.Parser, CancellationToken.None).ConfigureAwait(false);
            stream.Polls = head.Polls;

            // The audit scope of the first request ends with its response, but a large version is committed later.
            using ChangeScope? change = requestScope is null ? null : ChangeScope.Begin(command =>
            {
                AuditRow row = requestScope.Describe(command);
                row.Target = $"bucket {head.Target} key {head.Version?.Key}";
                return row;
            });
            return await new VersionRestore(store, keys, head, stream, time).RunAsync().ConfigureAwait(false);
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
