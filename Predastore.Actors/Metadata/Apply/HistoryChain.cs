using Predastore.Actors.Metadata.Storage;
using Step = Predastore.Actors.Metadata.ChangeHistory.StepOneofCase;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>Applies the steps of <c>history.proto</c>.</summary>
internal sealed class HistoryChain(MetadataWriter rows, ulong index, long nowMs)
{
    private const int SourcesOfKeyMax = 256;

    public static void ForgetSources(MetadataWriter rows, string keyId)
    {
        foreach (HistoryRow row in HistoryRows.Read(rows, keyId).Where(row => row.Inbound))
            rows.Delete(HistoryRows.KeyOf(row.Token, inbound: true));
    }

    public CommandResult Apply(ChangeHistory change)
    {
        bool inbound = change.StepCase is Step.Accept or Step.Fork;
        if ((change.Begin ?? change.Confirm ?? change.Lost ?? change.Accept ?? change.Fork) is not { } token
            || (inbound ? rows.LinkKey(token.KeyId) is null : token.Origin != rows.Counters().Origin))
            return new CommandResult { Code = ResultCode.ResultConflict, Message = "The key or the origin has changed." };

        List<HistoryRow> known = HistoryRows.Read(rows, token.KeyId);
        HistoryRow row = HistoryRows.Find(known, token.KeyId, token.Origin, inbound);
        HistoryToken own = row.Token;
        switch (change.StepCase)
        {
            case Step.Begin when token.Number == own.Number + 1 && (own.Confirmed || own.Number == 0):
                (own.Number, own.Previous, own.Nonce) = (token.Number, own.Nonce, token.Nonce);
                (own.Confirmed, row.Index) = (false, index);
                break;
            case Step.Confirm when own.Matches(token) && !own.Confirmed:
                if (own.TargetBehindMs != token.TargetBehindMs)
                    Resend(row);

                (own.Confirmed, own.TargetOrigin) = (true, token.TargetOrigin);
                (own.TargetBehindMs, own.ForkMs) = (token.TargetBehindMs, token.ForkMs);
                break;
            case Step.Lost when own.Matches(token) && own.TargetOrigin != 0:
                own.TargetOrigin = 0;
                Resend(row);
                break;
            case Step.Accept when token.Replaces(own):
                if (token.ProvesTargetBehind(own, rows.Counters().Origin))
                    own.TargetBehindMs = nowMs == token.TargetBehindMs ? nowMs + 1 : nowMs;
                if (own.Number == 0)
                    AddSource(known.FindAll(one => one.Inbound));

                (own.Number, own.Nonce, row.Index, row.Stalled) = (token.Number, token.Nonce, index, false);
                break;
            case Step.Fork when own.Number > 0:
                (own.ForkMs, row.Stalled) = (nowMs, true);
                break;
            default:
                return new CommandResult();
        }

        rows.Put(HistoryRows.KeyOf(own, inbound), row);
        return new CommandResult();
    }

    // An outdated source comes back with a new origin once its administrator has acted, and that ends the warning about it.
    private void AddSource(List<HistoryRow> others)
    {
        foreach (HistoryRow other in others.Where(one => one.Token.ForkMs != 0))
        {
            (other.Token.ForkMs, other.Stalled) = (0, false);
            rows.Put(HistoryRows.KeyOf(other.Token, inbound: true), other);
        }

        if (others.Count >= SourcesOfKeyMax)
            rows.Delete(HistoryRows.KeyOf(others.MinBy(one => one.Index)!.Token, inbound: true));
    }

    private void Resend(HistoryRow row)
    {
        row.ResentIndex = index;
        foreach (ReplicationStreamRow link in rows.Links().Where(link => link.State == ReplicationStreamState.Active && UsesKey(link.Remote)))
        {
            link.RestartScan();
            rows.Put(KeySchema.OfLink(KeySchema.LinkTable, link.Id), link);
        }

        // From here on the other site counts as restored, which rules out a switchover.
        if (rows.Site() is { } site && UsesKey(site.Remote))
            rows.Put(KeySchema.Site, new SiteRow(site) { PeerOrigin = 0 });

        bool UsesKey(string remote) => rows.Remote(remote)?.KeyId == row.Token.KeyId;
    }
}
