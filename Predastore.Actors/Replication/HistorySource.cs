using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Objects;
using Predastore.Shards;

namespace Predastore.Actors.Replication;

/// <summary>
/// The source's half of <c>history.proto</c>. A change is sent only after a token that was made after it, so a source that has
/// forgotten the change has forgotten the token too, whatever its log index, clock or memory. A change counts as delivered only
/// after a further token, so the same holds for the target. Members throw <see cref="ReplicationException"/>. Thread-safe.
/// </summary>
internal sealed class HistorySource(IObjectStore store, RemoteRow remote, IReplicationPeer peer, TimeProvider time)
{
    private const int TriesMax = 8;
    private static readonly TimeSpan CallMax = TimeSpan.FromSeconds(10), AskOldTargetAfter = TimeSpan.FromSeconds(10);

    // A busy link makes its next token within this time anyway.
    private static readonly TimeSpan Gather = TimeSpan.FromMilliseconds(120);

    private readonly Lock _lock = new();
    private Task<HistoryRow?>? _running;
    private volatile HistoryRow? _confirmed;
    private long _unsupportedAt = long.MinValue;

    public RemoteRow Remote => remote;

    private bool IsUnsupported => Interlocked.Read(ref _unsupportedAt) is not long.MinValue and var at
        && time.GetElapsedTime(at) < AskOldTargetAfter;

    /// <summary>Returns when the result of a read may be sent. Of the head, only origin and log index count.</summary>
    public Task BeforeSendingAsync(ReplicationHeader read, CancellationToken cancel) => PassAsync(read.ReadIndex, read, cancel);

    /// <summary>Returns when the target can no longer lose unnoticed what it has acknowledged until now.</summary>
    public async Task AfterDeliveryAsync(ReplicationHeader read, CancellationToken cancel)
    {
        if (_confirmed is null || IsUnsupported)
            return;

        ulong now = (await ReadAsync().WaitAsync(cancel).ConfigureAwait(false)).Page.ReadIndex;
        await time.PauseAsync(Gather, cancel).ConfigureAwait(false);
        await PassAsync(now, read, cancel).ConfigureAwait(false);
    }

    /// <summary>Compares the tokens of both ends. It writes nothing if they agree.</summary>
    public Task VerifyAsync(uint origin, CancellationToken cancel)
        => IsUnsupported ? Task.CompletedTask : ExchangeAsync(origin, advances: false).WaitAsync(cancel);

    private async Task PassAsync(ulong index, ReplicationHeader read, CancellationToken cancel)
    {
        HistoryRow? row = _confirmed;
        while (!(row?.Index > index))
        {
            if (IsUnsupported)
                return;

            // Others wait for the exchange too, so one caller must not cancel it. Each of its steps has a timeout.
            Task<HistoryRow?> running;
            lock (_lock)
                running = _running is { IsCompleted: false } ? _running : _running = ExchangeAsync(read.Origin, advances: true);

            if ((row = await running.WaitAsync(cancel).ConfigureAwait(false)) is null)
                return;
        }

        if (read.Origin != row.Token.Origin)
            throw new ReplicationException(ReplicationFaultKind.Role, "This cluster was found rolled back. See 's3d admin recovery status'.");
        if (read.ReadIndex < row.ResentIndex)
            throw TargetBehind();
    }

    // Returns the confirmed row; null if one end lacks the feature level.
    private async Task<HistoryRow?> ExchangeAsync(uint origin, bool advances)
    {
        (QueryResult page, HistoryRow row) = await ReadAsync().ConfigureAwait(false);
        if (page.Cluster.FeatureLevel < Feature.RollbackDetection || Planted.Has(PlantedBug.RollbackNotDetected))
            return null;

        for (int tries = 0; tries < TriesMax && row.Token.Origin == origin; tries++)
        {
            if (advances && row.Token is { Confirmed: true } or { Number: 0 })
            {
                var next = new HistoryToken(row.Token) { Number = row.Token.Number + 1, Nonce = Entropy.NextUInt64() };
                (page, row) = await ChangeAsync(new ChangeHistory { Begin = next }).ConfigureAwait(false);
            }

            HistoryToken sent = row.Token;
            if (sent.Origin != origin)
                break;
            if (await CallAsync(CallOf(page, sent)).ConfigureAwait(false) is not { } held)
                return await NoteUnsupportedAsync(sent).ConfigureAwait(false);

            bool isNews = (held.TargetOrigin, held.TargetBehindMs) != (sent.TargetOrigin, sent.TargetBehindMs);
            if (!sent.Matches(held))
            {
                (page, row) = await ReadAsync().ConfigureAwait(false);
                if (row.Token.ProvesSourceForked(held))
                    throw await StopAsync(row.Token, page).ConfigureAwait(false);
            }
            else if (sent.Number == 0 || (sent.Confirmed && !isNews))
            {
                return row;
            }
            else if (sent.Confirmed)
            {
                advances = true;
            }
            else
            {
                (page, row) = await ChangeAsync(new ChangeHistory { Confirm = held }).ConfigureAwait(false);

                // Another node may have confirmed the token with an earlier response.
                if (row.Token is { Confirmed: true } now && now.TargetBehindMs == held.TargetBehindMs)
                    return _confirmed = row;
            }
        }

        throw new ReplicationException(ReplicationFaultKind.Unreachable, $"The replication history could not be compared with {remote.Name}.");
    }

    private HistoryCall CallOf(QueryResult page, HistoryToken token) => new()
    {
        Token = token,
        Received =
        {
            from row in page.Site.History
            where row.Inbound && page.Site.Row?.Remote == remote.Name && row.Token.Origin == page.Site.Row.PeerOrigin
            select row.Token,
        },
    };

    // A target that has confirmed tokens before was rolled back to a time before its upgrade.
    private async Task<HistoryRow?> NoteUnsupportedAsync(HistoryToken sent)
    {
        if (sent.TargetOrigin != 0)
        {
            await ChangeAsync(new ChangeHistory { Lost = sent }).ConfigureAwait(false);
            throw TargetBehind();
        }

        Interlocked.Exchange(ref _unsupportedAt, time.GetTimestamp());
        return null;
    }

    private async Task<ReplicationException> StopAsync(HistoryToken own, QueryResult page)
    {
        // The target cannot tell an outdated copy from a late request, so it warns only if it is told.
        await ((Task)CallAsync(new HistoryCall { Token = own, Forked = true }))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // A new origin forces a failover, so only the standby may cause one. The target of a bucket may have met a clone.
        if (page.Site.Row is { Leads: true } site && site.Remote != remote.Name)
        {
            return new ReplicationException(
                ReplicationFaultKind.Denied,
                $"The remote {remote.Name} has seen another copy of this site. Check 's3d admin site status', shut any clone "
                + "down, and issue a new key there with 's3d admin remote accept'.");
        }

        uint level = page.Cluster.FeatureLevel;
        string reason = $"the remote {remote.Name} has seen a later state of this cluster, which was rolled back or cloned";
        foreach (Command command in SafetyHolds.AfterRollback(reason, level, own.Origin, withDisks: true))
            await store.ExecuteAsync(command, CancellationToken.None).ConfigureAwait(false);

        return new ReplicationException(ReplicationFaultKind.Role, $"Nothing is sent, because {reason}. See 's3d admin recovery status'.");
    }

    private ReplicationException TargetBehind()
        => new(ReplicationFaultKind.Unreachable, $"The remote {remote.Name} was rolled back, so all versions are offered to it again.");

    // To a release without this feature, the request is a test of the key.
    private async Task<HistoryToken?> CallAsync(HistoryCall call)
    {
        using var limit = new CancellationTokenSource(CallMax, time);
        try
        {
            var request = new ReplicationRequest { Test = new ReplicationHeader(), History = call };
            HistoryToken? held = (await PeerTarget.CallAsync(peer, request, null, limit.Token).ConfigureAwait(false)).History;
            held?.KeyId = remote.KeyId;
            return held;
        }
        catch (OperationCanceledException error)
        {
            throw new ReplicationException(ReplicationFaultKind.Unreachable, $"{remote.Address} does not answer in time.", error);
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
