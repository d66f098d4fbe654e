using Predastore.Actors.Metadata.Storage;
using Step = Predastore.Actors.Metadata.ChangeHistory.StepOneofCase;

namespace Predastore.Actors.Metadata.Apply.Replication;

/// <summary>
/// Applies the steps of <c>history.proto</c>. A cluster whose disks were rolled back or cloned cannot tell that from its own
/// rows. So source and target advance a chain of random tokens together. Invariant: the source begins a token only after the
/// target has confirmed the previous one, so any larger gap proves that one end has lost history. A late or repeated step
/// changes nothing.
/// </summary>
internal sealed class HistoryChain(MetadataWriter rows, ulong index, long nowMs)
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

    public CommandResult Apply(ChangeHistory change)
    {
        bool inbound = change.StepCase is Step.Accept or Step.Fork;
        if ((change.Begin ?? change.Confirm ?? change.Lost ?? change.Accept ?? change.Fork) is not { } token
            || (inbound ? rows.ReplicationKey(token.KeyId) is null : token.Origin != rows.Counters().Origin))
            return new CommandResult { Code = ResultCode.ResultConflict, Message = "The key or the origin has changed." };

        List<HistoryRow> chains = HistoryRows.Read(rows, token.KeyId);
        HistoryRow row = HistoryRows.Find(chains, token.KeyId, token.Origin, inbound);
        HistoryToken stored = row.Token;
        switch (change.StepCase)
        {
            case Step.Begin when token.Number == stored.Number + 1 && (stored.Confirmed || stored.Number == 0):
                (stored.Number, stored.Previous, stored.Nonce) = (token.Number, stored.Nonce, token.Nonce);
                (stored.Confirmed, row.Index) = (false, index);
                break;
            case Step.Confirm when stored.Matches(token) && !stored.Confirmed:
                if (stored.TargetBehindMs != token.TargetBehindMs)
                    Resend(row);

                (stored.Confirmed, stored.TargetOrigin) = (true, token.TargetOrigin);
                (stored.TargetBehindMs, stored.ForkMs) = (token.TargetBehindMs, token.ForkMs);
                break;
            case Step.Lost when stored.Matches(token) && stored.TargetOrigin != 0:
                stored.TargetOrigin = 0;
                Resend(row);
                break;
            case Step.Accept when token.Replaces(stored):
                // The source reacts to a change of this time, so it must differ from the last one.
                if (token.ProvesTargetBehind(stored, rows.Counters().Origin))
                    stored.TargetBehindMs = nowMs == token.TargetBehindMs ? nowMs + 1 : nowMs;
                if (stored.Number == 0)
                    AddSource(chains.FindAll(other => other.Inbound));

                (stored.Number, stored.Nonce, row.Index, row.Stalled) = (token.Number, token.Nonce, index, false);
                break;
            case Step.Fork when stored.Number > 0:
                (stored.ForkMs, row.Stalled) = (nowMs, true);
                break;
            default:
                return new CommandResult();
        }

        rows.Put(HistoryRows.KeyOf(stored, inbound), row);
        return new CommandResult();
    }

    private static void Retire(MetadataWriter rows, HistoryRow row)
        => rows.Put(HistoryRows.KeyOf(row.Token, row.Inbound), new HistoryRow(row) { Retired = true });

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
        foreach (ReplicationStreamRow stream in rows.Streams())
        {
            if (stream.State != ReplicationStreamState.Active || !UsesKey(stream.Remote))
                continue;
            stream.RestartScan();
            rows.Put(KeySchema.Stream(stream.Id), stream);
        }

        // From now on the other site counts as restored, which rules out a switchover.
        if (rows.Site() is { } site && UsesKey(site.Remote))
            rows.Put(KeySchema.Site, new SiteRow(site) { PeerOrigin = 0 });

        bool UsesKey(string remote) => rows.Remote(remote)?.KeyId == row.Token.KeyId;
    }
}
