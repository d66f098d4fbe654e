using Predastore.Actors.Metadata.Storage;
using Step = Predastore.Actors.Metadata.ChangeHistory.StepOneofCase;

namespace Predastore.Actors.Metadata.Apply.Replication;

/// <summary>
/// Applies the steps of <c>history.proto</c>. A cluster whose disks were rolled back or cloned cannot tell that from its own
/// rows. So source and target advance a chain of random tokens together. Invariant: a token names the nonces back to the last
/// one that the target has confirmed, so a target that holds none of them proves that one end has lost history. Without a
/// <see cref="TokenWindow"/> that is one nonce. A late or repeated step changes nothing.
/// </summary>
internal sealed class HistoryChain(MetadataWriter rows, ulong index, long nowMs, Action<StoreTask> startTask)
{
    private const int SourcesOfKeyMax = 256;

    /// <summary>
    /// At the target: deletes the tokens of a revoked key. The latest ones of the other site stay, or a new key would hide a
    /// rollback of either site.
    /// </summary>
    public static void OnKeyRevoked(MetadataWriter rows, ReplicationKeyRow key)
    {
        foreach (HistoryRow row in HistoryRows.Read(rows, key.Id).Where(row => row.Inbound))
        {
            if (key.Site || row.Token.Origin == rows.Site()?.PeerOrigin)
                Retire(rows, row);
            else
                rows.Delete(HistoryRows.KeyOf(row.Token, inbound: true));
        }

        foreach (HistoryRow row in HistoryRows.Retired(HistoryRows.Read(rows), inbound: true).Skip(HistoryRows.RetiredKeptMax))
            rows.Delete(HistoryRows.KeyOf(row.Token, inbound: true));
    }

    /// <summary>At the source: marks the token of a replaced key, if the other site is to go on comparing it.</summary>
    public static void OnKeyReplaced(MetadataWriter rows, RemoteRow previous)
    {
        if (rows.Site()?.Remote == previous.Name && HistoryRows.Read(rows, previous.KeyId).Find(row => !row.Inbound) is { } sent)
            Retire(rows, sent);
    }

    /// <summary>At the source: creates a token for offers to carry. Null if the chain needs an exchange first.</summary>
    public HistoryRow? Extend(string keyId, ulong nonce)
    {
        HistoryRow row = HistoryRows.Find(HistoryRows.Read(rows, keyId), keyId, rows.Counters().Origin, inbound: false);
        if (row.Token.Window is not { Unconfirmed: < HistoryToken.WindowMax } || HasOtherSiteChainMoved(row))
            return null;

        row.Token.Advance(nonce);
        row.Index = index;
        rows.Put(HistoryRows.KeyOf(row.Token, inbound: false), row);
        return row;
    }

    /// <summary>
    /// At the target: accepts the token of an offer if it shows that neither end has lost anything. Otherwise it returns null
    /// and writes nothing, and the source finds the cause in an exchange.
    /// </summary>
    public HistoryRow? AcceptCarried(HistoryToken token)
    {
        HistoryRow row = HistoryRows.Find(HistoryRows.Read(rows, token.KeyId), token.KeyId, token.Origin, inbound: true);
        HistoryToken held = row.Token;
        if (held.Number == 0 || held.Number < token.ConfirmedNumber || !AllowsWindow(row, token)
            || (token.TargetOrigin, token.TargetBehindMs) != (rows.Counters().Origin, held.TargetBehindMs))
            return null;

        // Offers overtake each other.
        if (held.Includes(token))
            return row;
        if (!token.Includes(held))
            return null;

        Accept(row, token);
        rows.Put(HistoryRows.KeyOf(held, inbound: true), row);
        return row;
    }

    public CommandResult Apply(ChangeHistory change)
    {
        bool inbound = change.StepCase is Step.Accept or Step.Fork;
        if (change.Token is not { } token
            || (inbound ? rows.ReplicationKey(token.KeyId) is null : token.Origin != rows.Counters().Origin))
            return new CommandResult { Code = ResultCode.ResultConflict, Message = "The key or the origin has changed." };

        List<HistoryRow> chains = HistoryRows.Read(rows, token.KeyId);
        HistoryRow row = HistoryRows.Find(chains, token.KeyId, token.Origin, inbound);
        HistoryToken stored = row.Token;
        switch (change.StepCase)
        {
            case Step.Begin when token.Number == stored.Number + 1 && (stored.Confirmed || stored.Number == 0):
                if (stored.Window is not null && HasOtherSiteChainMoved(row))
                    stored.Window = null;

                stored.Advance(token.Nonce);
                row.Index = index;
                break;
            case Step.Confirm when stored.Includes(token) && token.Number > stored.ConfirmedNumber:
                if (stored.TargetBehindMs != token.TargetBehindMs)
                    Resend(row);

                stored.ConfirmUpTo(token.Number);
                if (stored.Confirmed)
                    stored.Window = HasWindow(token) ? stored.Window ?? new TokenWindow() : null;

                stored.TargetOrigin = token.TargetOrigin;
                (stored.TargetBehindMs, stored.ForkMs) = (token.TargetBehindMs, token.ForkMs);
                break;
            case Step.Lost when stored.Includes(token) && stored.TargetOrigin != 0:
                stored.TargetOrigin = 0;
                Resend(row);
                break;
            case Step.Accept when token.Replaces(stored):
                // The source reacts to a change of this time, so it must differ from the last one.
                if (token.ProvesTargetBehind(stored, rows.Counters().Origin))
                    stored.TargetBehindMs = nowMs == token.TargetBehindMs ? nowMs + 1 : nowMs;
                if (stored.Number == 0)
                    AddSource(chains.FindAll(other => other.Inbound));

                Accept(row, token);
                break;
            case Step.Fork when stored.Number > 0:
                (stored.ForkMs, row.Stalled) = (nowMs, true);
                break;
            default:
                return new CommandResult();
        }

        rows.Put(HistoryRows.KeyOf(stored, inbound), row);
        return new CommandResult { Links = stored.Window is null ? null : new ReplicationPage { History = row } };
    }

    private static void Retire(MetadataWriter rows, HistoryRow row)
        => rows.Put(HistoryRows.KeyOf(row.Token, row.Inbound), new HistoryRow(row) { Retired = true });

    private void Accept(HistoryRow row, HistoryToken token)
    {
        HistoryToken held = row.Token;
        (held.Previous, held.Window) = AllowsWindow(row, token)
            ? (token.Previous, new TokenWindow { Earlier = { token.Window.Earlier.Take(HistoryToken.WindowMax) } })
            : (0, null);
        (held.Number, held.Nonce, row.Index, row.Stalled) = (token.Number, token.Nonce, index, false);
    }

    // An older node passes on a window that it cannot read, in a command of a lower level.
    private bool HasWindow(HistoryToken token)
        => token.Window is not null && rows.FeatureLevel >= Feature.CarriedTokens;

    // A window opens only once the source has confirmed an exchange, and so has checked the response.
    private bool AllowsWindow(HistoryRow inbound, HistoryToken token) => HasWindow(token) && !HasOtherSiteChainMoved(inbound)
        && (inbound.Token.Window is not null || token.ConfirmedNumber >= inbound.Token.Number);

    // Only an exchange compares the other chains between two sites. It is needed again when one of them has changed.
    private bool HasOtherSiteChainMoved(HistoryRow row)
        => IsBetweenSites(row) && HistoryRows.Read(rows).Exists(other => other.Index > row.Index && IsBetweenSites(other));

    private bool IsBetweenSites(HistoryRow row) => row.Retired || (row.Inbound
        ? rows.ReplicationKey(row.Token.KeyId) is { Site: true }
        : rows.Site() is { } site && rows.Remote(site.Remote)?.KeyId == row.Token.KeyId);

    // An outdated source comes back with a new origin once its administrator has acted, and that ends the warning about it.
    private void AddSource(List<HistoryRow> others)
    {
        foreach (HistoryRow other in others.Where(other => other.Token.ForkMs != 0))
        {
            (other.Token.ForkMs, other.Stalled) = (0, false);
            rows.Put(HistoryRows.KeyOf(other.Token, inbound: true), other);
        }

        if (others.Count >= SourcesOfKeyMax)
            rows.Delete(HistoryRows.KeyOf(others.MinBy(other => other.Index)!.Token, inbound: true));
    }

    // The target has lost what it had acknowledged, so each stream with this key scans again.
    private void Resend(HistoryRow row)
    {
        row.ResentIndex = index;
        startTask(new StoreTask { Kind = StoreTaskKind.ScanStreamsOfKey, Name = row.Token.KeyId });

        // From now on the other site counts as restored, which rules out a switchover.
        if (rows.Site() is { } site && rows.Remote(site.Remote)?.KeyId == row.Token.KeyId)
            rows.Put(KeySchema.Site, new SiteRow(site) { PeerOrigin = 0 });
    }
}
