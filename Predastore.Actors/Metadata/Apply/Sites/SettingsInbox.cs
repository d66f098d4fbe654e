using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.CommandResults;
using Kind = Predastore.Actors.Metadata.StoreTaskKind;

namespace Predastore.Actors.Metadata.Apply.Sites;

/// <summary>
/// Receives settings at a standby. They do not fit into one log entry, but applying a part of them could grant access: a new
/// Allow without the Deny that came before it. So pages are staged piece by piece, and the last piece starts the tasks that
/// apply all of them. Invariant: the settings that a query returns are those that the primary had at one moment.
/// </summary>
internal sealed class SettingsInbox(ApplyContext context, StoreTasks tasks, SiteRow site)
{
    private readonly MetadataWriter _rows = context.Rows;

    /// <summary>Goes back to the mark that is in force, so that the primary sends the staged pages again.</summary>
    public static void Reset(MetadataWriter rows, SiteRow site)
    {
        DiscardPieces(rows, site.Inbox, from: 0);
        site.Inbox = new SiteInbox { Staged = site.Settings?.Clone() };
    }

    public CommandResult? Stage(SettingsPiece piece)
    {
        if (site.Role != SiteRole.SiteStandby || piece.Page is not { } page)
            return InvalidState("This site is no standby.");

        // A repeated piece, or one that another request has overtaken, is ignored. The response tells the primary where to
        // resume.
        SiteInbox inbox = site.Inbox;
        if (!site.Takes(page) || (piece.Number > 0 && (piece.Nonce != inbox.Nonce || piece.Number != inbox.OpenPieces)))
            return null;
        if (piece.Number == 0)
            BeginPage(inbox, page, piece.Nonce);
        if (!piece.Part.IsEmpty)
            _rows.PutRaw(KeySchema.Staged(inbox.Pieces + inbox.OpenPieces++), piece.Part.ToByteArray());
        site.HeardMs = context.TimeMs;
        if (piece.Ends)
            EndPage(inbox, page);
        return null;
    }

    private static void DiscardPieces(MetadataWriter rows, SiteInbox inbox, uint from)
    {
        for (uint piece = from; piece < inbox.Pieces + inbox.OpenPieces; piece++)
            rows.Delete(KeySchema.Staged(piece));
        (inbox.Pieces, inbox.OpenPieces) = (from, 0);
    }

    // A new series discards all that is staged. Any other page discards only the pieces of an unfinished one.
    private void BeginPage(SiteInbox inbox, SettingsPage page, ulong nonce)
    {
        if (!site.Continues(page))
        {
            DiscardPieces(_rows, inbox, from: 0);
            (inbox.Staged, inbox.Whole) = (new SettingsMark { Series = page.Series, Number = page.After }, true);
            inbox.Round = 0;
        }

        DiscardPieces(_rows, inbox, from: inbox.Pieces);
        inbox.Nonce = nonce;
    }

    private void EndPage(SiteInbox inbox, SettingsPage page)
    {
        (inbox.Pieces, inbox.OpenPieces, inbox.Staged.Number) = (inbox.Pieces + inbox.OpenPieces, 0, page.Until);
        if (!page.Last && !context.HasFeature(Feature.StoreTasks))
            return;
        if (Parse(inbox.Pieces) is not { } settings
            || context.MasterKeys.AdmitSecrets(settings.Select(setting => setting.Secret)) is not null)
        {
            Reset(_rows, site);
            return;
        }

        DiscardPieces(_rows, inbox, from: 0);
        if (inbox.Round == 0 && (inbox.Whole || settings.Count > 0))
        {
            inbox.Round = context.Index;
            tasks.ClearStagedBefore(inbox.Round);
        }

        foreach (Setting setting in settings)
            _rows.Put([.. KeySchema.StagedRound(inbox.Round), .. KeySchema.Of(setting)], setting);
        if (page.Last)
            PutInForce(inbox, page);
    }

    private void PutInForce(SiteInbox inbox, SettingsPage lastPage)
    {
        // A standby that was restored since may lack what the primary's recovery point relies on.
        inbox.UntilMs = lastPage.Origin == _rows.Counters().Origin ? lastPage.UntilMs : 0;
        if (inbox.Whole)
            tasks.AddUrgent(Kind.StageGoneIdentities, Kind.StageGoneBuckets, Kind.StageGoneQuotas);
        if (inbox.Round != 0)
            tasks.AddUrgent(Kind.RemoveOldIdentities, Kind.WriteStaged);
        tasks.AddUrgent(Kind.EndStaged);
    }

    // The last state of each setting in the pieces; null if they are malformed.
    private ICollection<Setting>? Parse(uint pieces)
    {
        using var bytes = new MemoryStream();
        for (uint piece = 0; piece < pieces; piece++)
            bytes.Write(_rows.View.Get(KeySchema.Staged(piece)));

        try
        {
            var latest = new SortedDictionary<byte[], Setting>(ByteOrder.Instance);
            foreach (Setting setting in SettingList.Parser.ParseFrom(bytes.GetBuffer(), 0, (int)bytes.Length).Items)
            {
                if (!setting.IsWellFormed)
                    return null;
                latest[KeySchema.Of(setting)] = setting;
            }

            return latest.Values;
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
