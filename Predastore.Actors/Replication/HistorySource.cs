using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Objects;
using Predastore.Shards;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Replication;

/// <summary>
/// The source's half of the rollback check (<c>history.proto</c>).
/// <para>
/// A cluster that was reverted to a VM snapshot, or cloned, cannot tell from its own log index, clock or memory. As a source it
/// would overwrite newer replicas, and as a target it would lack what it has acknowledged. So both ends commit a chain of random
/// tokens.
/// </para>
/// <para>
/// The target applies a change only with or after a token that the source created after the change: a source that has lost the
/// change has lost the token too. A change is acknowledged only after a further token, so the same holds for the target. A token
/// travels with an offer (<see cref="TokenCarrier"/>), or in an exchange of its own, which concurrent callers share. Only an
/// exchange reports a rollback. Members throw <see cref="ReplicationException"/>. Thread-safe.
/// </para>
/// </summary>
internal sealed class HistorySource(IObjectStore store, RemoteRow remote, IReplicationPeer peer, TimeProvider time)
{
    private const int AttemptsMax = 8;
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan UnsupportedRecheckInterval = TimeSpan.FromSeconds(10);

    // A busy stream sends its next token within this time anyway, which saves an exchange.
    private static readonly TimeSpan NextTokenWait = TimeSpan.FromMilliseconds(200), CarriedWaitMax = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ConfirmationPoll = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new();
    private Task<HistoryRow?>? _exchange;
    private int _carriedInFlight;

    // Its index is that of the last confirmed token, or lower.
    private volatile HistoryRow? _confirmed;
    private long _unsupportedAt = long.MinValue;

    public RemoteRow Remote => remote;

    private bool IsUnsupported => Interlocked.Read(ref _unsupportedAt) is not long.MinValue and var at
        && time.GetElapsedTime(at) < UnsupportedRecheckInterval;

    /// <summary>Returns once the result of a read may be sent. It uses only the origin and log index of the header.</summary>
    public Task BeforeSendingAsync(ReplicationHeader read, CancellationToken cancel)
        => AwaitTokenAfterAsync(read.ReadIndex, read, cancel);

    /// <summary>Like <see cref="BeforeSendingAsync"/>, but a busy stream leaves the token to its next batch.</summary>
    public Task BeforeHeartbeatAsync(ReplicationView view, CancellationToken cancel) => WillCarryToken(view.Stream)
        ? AwaitCarriedTokenAsync(view.Head.ReadIndex, view, isExpected: true, cancel)
        : BeforeSendingAsync(view.Head, cancel);

    /// <summary>Returns once it would be detected if the target lost anything that it has acknowledged so far.</summary>
    public async Task AfterDeliveryAsync(ReplicationView view, CancellationToken cancel)
    {
        if (_confirmed is null || IsUnsupported)
            return;

        var query = new Query { ListBacklog = new ListBacklog { Link = view.Stream.Id, Limit = 1 } };
        QueryResult now = await store.QueryAsync(query, cancel).ConfigureAwait(false);
        bool isExpected = now.Links?.Links is [var stream] && WillCarryToken(stream);
        await AwaitCarriedTokenAsync(now.ReadIndex, view, isExpected, cancel).ConfigureAwait(false);
    }

    /// <summary>The token that the offer of a read should carry; null if it needs <see cref="BeforeSendingAsync"/>.</summary>
    public async Task<HistoryRow?> TokenToCarryAsync(ReplicationView view, CancellationToken cancel)
    {
        if (_confirmed is not { Token.Window: not null } confirmed || confirmed.Index > view.Head.ReadIndex)
            return null;

        HistoryRow? row = view.History?.Clone();
        if (row is null)
        {
            var extend = new ChangeLink { Link = view.Stream.Id, TokenNonce = Entropy.NextUInt64() };
            row = (await store.ExecuteAsync(new Command { ChangeLink = extend }, cancel).ConfigureAwait(false)).Links?.History;
        }

        HistoryToken last = _confirmed.Token;
        if (row is null || (row.Token.KeyId, row.Token.Origin) != (last.KeyId, last.Origin))
            return null;
        RequireCurrent(view.Head, row);

        // The offer may have waited long. It must not take a rolled-back target past tokens that were confirmed meanwhile.
        row.Token.ConfirmUpTo(last.ConfirmedNumber);
        return row;
    }

    /// <summary>Sends an offer with a token. The response is null if the target has not accepted the token.</summary>
    /// <returns>Also the commit of the confirmation, false if it fails. Only the acknowledgement waits for it.</returns>
    public async Task<(ReplicationResponse? Response, Task<bool> Confirmation)> CarryAsync(
        LinkOffer offer, HistoryRow row, Func<ReplicationRequest, Task<ReplicationResponse>> send)
    {
        Interlocked.Increment(ref _carriedInFlight);
        try
        {
            var request = new ReplicationRequest { Offer = offer, Token = row.Token };
            return await send(request).ConfigureAwait(false) is { History: { } held } response
                ? (response, ConfirmCarriedAsync(row, held))
                : (null, Task.FromResult(true));
        }
        finally
        {
            Interlocked.Decrement(ref _carriedInFlight);
        }
    }

    /// <summary>Compares the tokens of both ends. It writes nothing if they agree.</summary>
    public Task VerifyAsync(uint origin, CancellationToken cancel)
        => IsUnsupported ? Task.CompletedTask : ExchangeAsync(origin, needsNewToken: false).WaitAsync(cancel);

    // The next pass of the worker takes the new changes, and creates a token for them.
    private bool WillCarryToken(ReplicationStreamRow stream) => _confirmed is { Token.Window: not null } && !IsUnsupported
        && stream is { HasWaiting: true, Paused: false, Error: null, Peer: not null } && stream.Changes > stream.Taken;

    // Falls back to an exchange if no offer brings the token in time.
    private async Task AwaitCarriedTokenAsync(ulong index, ReplicationView view, bool isExpected, CancellationToken cancel)
    {
        long since = time.GetTimestamp();
        while (_confirmed?.Index <= index && time.GetElapsedTime(since) < (IsComing() ? CarriedWaitMax : NextTokenWait))
            await time.PauseAsync(ConfirmationPoll, cancel).ConfigureAwait(false);
        await AwaitTokenAfterAsync(index, view.Head, cancel).ConfigureAwait(false);

        bool IsComing() => Volatile.Read(ref _carriedInFlight) > 0 || (isExpected && !view.IsYielding());
    }

    private async Task AwaitTokenAfterAsync(ulong index, ReplicationHeader read, CancellationToken cancel)
    {
        HistoryRow? row = _confirmed;
        while (!(row?.Index > index))
        {
            if (IsUnsupported)
                return;

            // Other callers share the exchange, so this one must not cancel it. Each of its steps has a timeout.
            Task<HistoryRow?> exchange;
            lock (_lock)
            {
                if (_exchange is not { IsCompleted: false })
                    _exchange = ExchangeAsync(read.Origin, needsNewToken: true);
                exchange = _exchange;
            }

            if ((row = await exchange.WaitAsync(cancel).ConfigureAwait(false)) is null)
                return;
        }

        RequireCurrent(read, row);
    }

    private void RequireCurrent(ReplicationHeader read, HistoryRow row)
    {
        if (read.Origin != row.Token.Origin)
            throw new ReplicationException(
                ReplicationFaultKind.Role, "This cluster was rolled back. See 's3d admin recovery status'.");
        if (read.ReadIndex < row.ResentIndex)
            throw TargetRolledBack();
    }

    // Commits a new token, has the target commit it, and commits the confirmation. Returns the confirmed row; null if one end
    // lacks the feature level.
    private async Task<HistoryRow?> ExchangeAsync(uint origin, bool needsNewToken)
    {
        (QueryResult page, HistoryRow row) = await ReadAsync().ConfigureAwait(false);
        if (page.Cluster.FeatureLevel < Feature.RollbackDetection || Planted.Has(PlantedBug.RollbackNotDetected))
            return null;

        for (int attempts = 0; attempts < AttemptsMax && row.Token.Origin == origin; attempts++)
        {
            if (needsNewToken && row.Token is { Confirmed: true } or { Number: 0 })
            {
                var next = new HistoryToken(row.Token) { Number = row.Token.Number + 1, Nonce = Entropy.NextUInt64() };
                (page, row) = await ChangeAsync(new ChangeHistory { Begin = next }).ConfigureAwait(false);
            }

            (HistoryToken sent, ulong sentIndex) = (row.Token, row.Index);
            if (sent.Origin != origin)
                break;
            if (await CallAsync(CallOf(page, sent)).ConfigureAwait(false) is not { History: { } atTarget } response)
                return await HandleUnsupportedAsync(sent).ConfigureAwait(false);
            await RequireNotBehindSiteAsync(response.SiteHistory, page).ConfigureAwait(false);

            bool hasTargetChanged = (atTarget.TargetOrigin, atTarget.TargetBehindMs) != (sent.TargetOrigin, sent.TargetBehindMs);
            if (!sent.Matches(atTarget))
            {
                // Either another node has moved the chain on, or the target has a token that this cluster never created.
                (page, row) = await ReadAsync().ConfigureAwait(false);
                if (row.Token.ProvesSourceForked(atTarget))
                    throw await HandleForkAsync(row.Token, page).ConfigureAwait(false);

                // An offer with a later token may have overtaken the request, and then that token is confirmed instead.
                if (row.Token.Window is null || atTarget.Number < sent.Number || !row.Token.Includes(atTarget))
                    continue;
            }
            else if (sent.Number == 0 || (sent.Confirmed && !hasTargetChanged))
            {
                return row;
            }
            else if (sent.Confirmed)
            {
                // Only the confirmation of a token records a change of the target.
                needsNewToken = true;
                continue;
            }

            if (await ConfirmAsync(atTarget, sentIndex).ConfigureAwait(false) is { } confirmed)
                return confirmed;
            (page, row) = await ReadAsync().ConfigureAwait(false);
        }

        throw new ReplicationException(
            ReplicationFaultKind.Unreachable, $"The replication history could not be compared with {remote.Name}.");
    }

    private async Task<bool> ConfirmCarriedAsync(HistoryRow sent, HistoryToken held)
    {
        if (_confirmed?.Index >= sent.Index)
            return true;

        Interlocked.Increment(ref _carriedInFlight);
        try
        {
            var atTarget = new HistoryToken(sent.Token) { ForkMs = held.ForkMs, Window = new() };
            return await ConfirmAsync(atTarget, sent.Index).ConfigureAwait(false) is not null;
        }
        catch (StoreException)
        {
            return false;
        }
        finally
        {
            Interlocked.Decrement(ref _carriedInFlight);
        }
    }

    // Returns null if another node has confirmed the token with an earlier response, or the origin has changed.
    private async Task<HistoryRow?> ConfirmAsync(HistoryToken atTarget, ulong sentIndex)
    {
        var confirm = new Command { ChangeHistory = new ChangeHistory { Confirm = atTarget } };
        HistoryRow row = (await store.ExecuteAsync(confirm, CancellationToken.None).ConfigureAwait(false)).Links?.History
            ?? (await ReadAsync().ConfigureAwait(false)).Row;
        if (row.Token.ConfirmedNumber < atTarget.Number
            || (row.Token.Origin, row.Token.TargetBehindMs) != (atTarget.Origin, atTarget.TargetBehindMs))
            return null;

        row = row.Token.Confirmed ? row : new HistoryRow(row) { Index = sentIndex };
        lock (_lock)
            return _confirmed = _confirmed?.Index > row.Index && _confirmed.ResentIndex >= row.ResentIndex ? _confirmed : row;
    }

    private HistoryCall CallOf(QueryResult page, HistoryToken token)
    {
        HistoryCall call = IsOtherSite(page) ? SiteTokens.Of(page, page.Site.Row.PeerOrigin) : new HistoryCall();
        (call.Token, call.WantsWindow) = (token, page.Cluster.FeatureLevel >= Feature.CarriedTokens);
        return call;
    }

    private bool IsOtherSite(QueryResult page) => page.Site.Row?.Remote == remote.Name;

    private async Task RequireNotBehindSiteAsync(HistoryCall? other, QueryResult earlier)
    {
        if (other is null || !IsBehind(earlier))
            return;

        // The chains may have advanced during the request.
        (QueryResult page, HistoryRow row) = await ReadAsync().ConfigureAwait(false);
        if (IsBehind(page))
            throw await HandleForkAsync(row.Token, page).ConfigureAwait(false);

        bool IsBehind(QueryResult read) => IsOtherSite(read) && SiteTokens.ProveRollback(other, read);
    }

    // The target does not support the check. If it has confirmed tokens before, it was rolled back to before its upgrade.
    private async Task<HistoryRow?> HandleUnsupportedAsync(HistoryToken sent)
    {
        if (sent.TargetOrigin != 0)
        {
            await ChangeAsync(new ChangeHistory { Lost = sent }).ConfigureAwait(false);
            throw TargetRolledBack();
        }

        Interlocked.Exchange(ref _unsupportedAt, time.GetTimestamp());
        return null;
    }

    private async Task<ReplicationException> HandleForkAsync(HistoryToken own, QueryResult page)
    {
        // This cluster is an outdated copy. The target cannot tell that from a delayed request, so it warns only if it is told.
        await ((Task)CallAsync(new HistoryCall { Token = own, Forked = true }))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // A new origin forces a failover, so only the standby may cause one. The target of a bucket may just have seen a clone.
        if (page.Site.Row is { Leads: true } site && site.Remote != remote.Name)
        {
            return new ReplicationException(
                ReplicationFaultKind.Denied,
                $"The remote {remote.Name} has seen another copy of this site. Check 's3d admin site status', shut any clone "
                + "down, and issue a new key at the remote with 's3d admin remote accept'.");
        }

        uint level = page.Cluster.FeatureLevel;
        string reason = $"the remote {remote.Name} has seen a later state of this cluster, which was rolled back or cloned";
        foreach (Command command in SafetyHolds.AfterRollback(reason, level, own.Origin, withDisks: true))
            await store.ExecuteAsync(command, CancellationToken.None).ConfigureAwait(false);

        return new ReplicationException(
            ReplicationFaultKind.Role, $"Nothing is sent, because {reason}. See 's3d admin recovery status'.");
    }

    private ReplicationException TargetRolledBack() => new(
        ReplicationFaultKind.Unreachable, $"The remote {remote.Name} was rolled back, so all versions are sent to it again.");

    // A release without this feature treats the request as a test of the replication key.
    private async Task<ReplicationResponse> CallAsync(HistoryCall call)
    {
        using var timeout = new CancellationTokenSource(CallTimeout, time);
        try
        {
            var request = new ReplicationRequest { Test = new ReplicationHeader(), History = call };
            ReplicationResponse response = await PeerTarget.CallAsync(peer, request, null, timeout.Token).ConfigureAwait(false);
            response.History?.KeyId = remote.KeyId;
            if (!call.WantsWindow)
                response.History?.Window = null;
            return response;
        }
        catch (OperationCanceledException error)
        {
            throw new ReplicationException(
                ReplicationFaultKind.Unreachable, $"The request to {remote.Address} timed out.", error);
        }
    }

    private async Task<(QueryResult Page, HistoryRow Row)> ChangeAsync(ChangeHistory change)
    {
        await store.ExecuteAsync(new Command { ChangeHistory = change }, CancellationToken.None).ConfigureAwait(false);
        return await ReadAsync().ConfigureAwait(false);
    }

    private async Task<(QueryResult Page, HistoryRow Row)> ReadAsync()
    {
        var query = new Query { GetSite = new GetSite { HistoryKey = remote.KeyId } };
        QueryResult page = await store.QueryAsync(query, CancellationToken.None).ConfigureAwait(false);
        return (page, HistoryRows.Find(page.Site.History, remote.KeyId, page.Counters.Origin, inbound: false));
    }
}
