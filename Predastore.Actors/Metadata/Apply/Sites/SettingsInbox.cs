using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply.Sites;

/// <summary>
/// Receives settings at a standby. They do not fit into one log entry, but applying a part of them could grant access: a new
/// Allow without the Deny that came before it. So pages are staged piece by piece, and the last piece applies all of them.
/// Invariant: the settings in force are those that the primary had at one moment, except for new, empty buckets.
/// </summary>
internal sealed class SettingsInbox(ApplyContext context, SettingsWriter writer)
{
    private readonly MetadataWriter _rows = context.Rows;

    public CommandResult? Stage(SiteRow site, SettingsPiece piece)
    {
        if (site.Role != SiteRole.SiteStandby || piece.Page is not { } page)
            return InvalidState("This site is no standby.");

        // A repeated piece, or one that another request has overtaken, is ignored. The response tells the primary where to
        // resume.
        SiteInbox inbox = site.Inbox;
        if (!site.Takes(page) || (piece.Number > 0 && (piece.Nonce != inbox.Nonce || piece.Number != inbox.OpenPieces)))
            return null;
        if (piece.Number == 0)
            BeginPage(site, page, piece.Nonce);
        if (!piece.Part.IsEmpty)
            _rows.PutRaw(KeySchema.Staged(inbox.Pieces + inbox.OpenPieces++), piece.Part.ToByteArray());
        site.HeardMs = context.TimeMs;
        if (piece.Ends && !page.Last && context.HasFeature(Feature.StoreTasks))
            Condense(inbox);
        if (piece.Ends)
            (inbox.Pieces, inbox.OpenPieces, inbox.Staged.Number) = (inbox.Pieces + inbox.OpenPieces, 0, page.Until);
        if (piece.Ends && page.Last)
            ApplyStaged(site, page);
        return null;
    }

    // A new series discards all that is staged. Any other page discards only the pieces of an unfinished one.
    private void BeginPage(SiteRow site, SettingsPage page, ulong nonce)
    {
        SiteInbox inbox = site.Inbox;
        if (!site.Continues(page))
        {
            DiscardPieces(inbox, from: 0);
            (inbox.Staged, inbox.Whole) = (new SettingsMark { Series = page.Series, Number = page.After }, true);
        }

        DiscardPieces(inbox, from: inbox.Pieces);
        inbox.Nonce = nonce;
    }

    private void DiscardPieces(SiteInbox inbox, uint from)
    {
        for (uint piece = from; piece < inbox.Pieces + inbox.OpenPieces; piece++)
            _rows.Delete(KeySchema.Staged(piece));
        (inbox.Pieces, inbox.OpenPieces) = (from, 0);
    }

    // The last piece must not have to write every bucket of a large store. So a page keeps only those that change.
    private void Condense(SiteInbox inbox)
    {
        if (Parse(inbox.Pieces, inbox.OpenPieces) is not { } page
            || context.MasterKeys.AdmitSecrets(page.Select(SecretOf)) is not null)
            return;
        var left = new SettingList();
        foreach (Setting setting in page)
            left.Items.Add(TryPutInForce(setting) ? new Setting(setting.Name()) { InForce = true } : setting);
        DiscardPieces(inbox, from: inbox.Pieces);
        _rows.Put(KeySchema.Staged(inbox.Pieces + inbox.OpenPieces++), left);
    }

    private bool TryPutInForce(Setting setting)
    {
        if (setting is not { Bucket: not null, Gone: false })
            return false;
        Setting current = _rows.Current(setting);
        if (current.Gone)
        {
            writer.Write([setting]);
            return true;
        }

        // The primary sends no keys. The receiver has added one, for a bucket that is new.
        current.Bucket.Keys.AddRange(setting.Bucket.Keys);
        return current.Equals(setting);
    }

    private void ApplyStaged(SiteRow site, SettingsPage lastPage)
    {
        List<Setting>? settings = ReadStaged(site.Inbox);
        DiscardPieces(site.Inbox, from: 0);
        if (settings is null || context.MasterKeys.AdmitSecrets(settings.Select(SecretOf)) is not null)
        {
            // Back at the mark that is in force, so the primary sends the pages again.
            site.Inbox = new SiteInbox { Staged = site.Settings?.Clone() };
            return;
        }

        site.Inbox = new SiteInbox { Staged = site.Inbox.Staged.Clone() };
        writer.Write(settings);
        site.Settings = site.Inbox.Staged.Clone();

        // A standby that was restored since may lack what the primary's recovery point relies on.
        if (lastPage.UntilMs > 0 && lastPage.Origin == _rows.Counters().Origin)
            site.UntilMs = lastPage.UntilMs;
    }

    private static ByteString? SecretOf(Setting setting)
        => setting.Identity?.Secret ?? setting.Bucket?.Keys.FirstOrDefault()?.Blob;

    // The last state of each setting that has to be written; null if the pieces are malformed.
    private List<Setting>? ReadStaged(SiteInbox inbox)
    {
        if (Parse(first: 0, inbox.Pieces) is not { } staged)
            return null;

        // A bare name means "deleted". So a whole series deletes every setting that it does not mention.
        var latest = new SortedDictionary<byte[], Setting>(ByteOrder.Instance);
        foreach (Setting setting in (inbox.Whole ? _rows.SettingNames() : []).Concat(staged))
            latest[KeySchema.Of(setting)] = setting;
        return [.. latest.Values.Where(setting => !setting.InForce)];
    }

    // Null if the pieces are malformed.
    private IList<Setting>? Parse(uint first, uint count)
    {
        using var bytes = new MemoryStream();
        for (uint piece = first; piece < first + count; piece++)
            bytes.Write(_rows.View.Get(KeySchema.Staged(piece)));

        try
        {
            IList<Setting> settings = SettingList.Parser.ParseFrom(bytes.GetBuffer(), 0, (int)bytes.Length).Items;
            return settings.All(setting => setting.IsWellFormed) ? settings : null;
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
