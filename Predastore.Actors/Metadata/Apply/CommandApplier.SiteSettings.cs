using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply;

/// <content>
/// Settings at a standby. They are staged piece by piece, and the last piece puts all of them in force. So a standby never has
/// a new Allow without the Deny that came before it.
/// </content>
internal sealed partial class CommandApplier
{
    private CommandResult? Stage(SiteRow site, SettingsPiece piece)
    {
        if (site.Role != SiteRole.SiteStandby || piece.Page is not { } page)
            return Unfit("This site is no standby.");

        // A repeat, or another request has come between. The primary learns from the state where to go on.
        SiteInbox inbox = site.Inbox;
        if (!site.Takes(page) || (piece.Number > 0 && (piece.Nonce != inbox.Nonce || piece.Number != inbox.OpenPieces)))
            return null;

        if (piece.Number == 0)
        {
            if (!site.Continues(page))
            {
                Unstage(inbox, 0);
                (inbox.Staged, inbox.Whole) = (new SettingsMark { Series = page.Series, Number = page.After }, true);
            }

            Unstage(inbox, inbox.Pieces);
            inbox.Nonce = piece.Nonce;
        }

        if (!piece.Part.IsEmpty)
            _rows.PutRaw(KeySchema.Staged(inbox.Pieces + inbox.OpenPieces++), piece.Part.ToByteArray());

        site.HeardMs = TimeMs;
        if (piece.Ends)
            (inbox.Pieces, inbox.OpenPieces, inbox.Staged.Number) = (inbox.Pieces + inbox.OpenPieces, 0, page.Until);
        if (piece.Ends && page.Last)
            PutInForce(site, page);

        return null;
    }

    private void Unstage(SiteInbox inbox, uint from)
    {
        for (uint piece = from; piece < inbox.Pieces + inbox.OpenPieces; piece++)
            _rows.Delete(KeySchema.Staged(piece));

        (inbox.Pieces, inbox.OpenPieces) = (from, 0);
    }

    private void PutInForce(SiteRow site, SettingsPage page)
    {
        List<Setting>? settings = ReadStaged(site.Inbox);
        Unstage(site.Inbox, 0);
        IEnumerable<ByteString?> secrets = (settings ?? [])
            .Select(one => one.Identity?.Secret ?? one.Bucket?.Keys.FirstOrDefault()?.Blob);
        bool isFit = settings is not null && HeedWrapping(secrets) is null;
        site.Inbox = new SiteInbox { Staged = (isFit ? site.Inbox.Staged : site.Settings)?.Clone() };
        if (!isFit)
            return;

        ReplaceIdentities(settings!.FindAll(one => one.Identity is not null));
        foreach (Setting setting in settings)
        {
            if (setting.Bucket is { } bucket)
                ReplaceBucket(bucket, setting.Gone);
            else if (setting.Quota is { } row)
                _rows.ChangeAccountUsage(row.Account).Quota = setting.Gone ? null : row.Quota;
        }

        site.Settings = site.Inbox.Staged!.Clone();
        if (page.UntilMs > 0 && page.Origin == _rows.Counters().Origin)
            site.UntilMs = page.UntilMs;
    }

    // The last state of each setting; null if the pieces make no sense.
    private List<Setting>? ReadStaged(SiteInbox inbox)
    {
        using var bytes = new MemoryStream();
        for (uint piece = 0; piece < inbox.Pieces; piece++)
            bytes.Write(_rows.View.Get(KeySchema.Staged(piece)));

        SettingList staged;
        try
        {
            staged = SettingList.Parser.ParseFrom(bytes.GetBuffer(), 0, (int)bytes.Length);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }

        var last = new SortedDictionary<byte[], Setting>(ByteOrder.Instance);
        foreach (Setting setting in (inbox.Whole ? _rows.SettingNames() : []).Concat(staged.Items))
            last[KeySchema.Of(setting)] = setting;

        return staged.Items.All(one => one.IsWellFormed) ? [.. last.Values] : null;
    }

    private void ReplaceIdentities(List<Setting> settings)
    {
        if (settings.Count == 0)
            return;

        // Old rows go first, because names may change hands.
        var identities = new IdentityTables(_rows.Now);
        foreach (IdentityRow row in settings.Select(one => one.Identity))
        {
            if (identities.Find(row.Kind, row.Id) is not { } old)
                continue;

            row.UsedMs = old.UsedMs;
            DeleteIdentity(old);
            _rows.PutRaw(KeySchema.AccountChanged(old.Account), KeySchema.BytesOf(_index));
        }

        foreach (IdentityRow row in settings.Where(one => !one.Gone).Select(one => one.Identity))
        {
            row.Changed = _index;
            _rows.Put(KeySchema.Identity(row.Kind, row.Id), row);
            _rows.PutRaw(KeySchema.IdentityByName(row.Account, row.Kind, row.Folded), Encoding.UTF8.GetBytes(row.Id));
            _rows.PutRaw(KeySchema.AccountChanged(row.Account), KeySchema.BytesOf(_index));
        }

        NoteChange(_index, null);
    }

    private void ReplaceBucket(BucketRow row, bool isGone)
    {
        BucketRow? old = _rows.Bucket(row.Name);
        if (old is not null && (isGone || !row.Uid.Equals(old.Uid)))
        {
            Drop(old);
            old = null;
        }

        if (isGone)
            return;

        // One command may make many buckets, so its log index cannot be their id. The clock of stamps lies far above any index.
        row.Id = old?.Id ?? Stamp.TicksOf(NextStamp()!);
        (row.Generation, row.Move, row.Dropped) = ((old?.Generation ?? 0) + 1, null, false);
        (row.HasAliases, row.HasInboundStreams) = (old is { HasAliases: true }, old is { HasInboundStreams: true });
        if (old is null)
            _rows.Counters().Buckets++;
        else
            Assign(row.Keys, old.Keys);

        SetWaitingLinks(row.Id, row.Links);
        row.Links.Clear();
        _rows.PutBucket(row);
    }
}
