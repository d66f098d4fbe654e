using System.Buffers.Binary;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply;

/// <content>The changes of settings at a primary. They are numbered in their own batch, so none is ever lost.</content>
internal sealed partial class CommandApplier
{
    private void NumberChanges(SiteRow site, IEnumerable<Setting> names)
    {
        site.ChangedSinceMs = site.HasUnconfirmed ? Math.Min(site.ChangedSinceMs, TimeMs) : TimeMs;
        foreach (Setting name in names)
        {
            byte[] key = KeySchema.SettingNumber(name);
            if (_rows.View.Get(key) is { } before)
                _rows.Delete(KeySchema.SettingChange(BinaryPrimitives.ReadUInt64BigEndian(before)));

            _rows.Put(KeySchema.SettingChange(++site.Settings.Number), name);
            _rows.PutRaw(key, KeySchema.BytesOf(site.Settings.Number));
        }
    }

    private void ForgetChanges(SiteRow site, ulong until)
    {
        byte[] from = KeySchema.SettingChange(site.Confirmed + 1);
        foreach ((byte[] key, byte[] name) in _rows.Page([KeySchema.SettingChangeTable], from, int.MaxValue))
        {
            if (BinaryPrimitives.ReadUInt64BigEndian(key.AsSpan(1)) > until)
                return;

            _rows.Delete(key);
            _rows.Delete(KeySchema.SettingNumber(Setting.Parser.ParseFrom(name)));
        }
    }

    private void BeginSeries(SiteRow site)
    {
        NumberChanges(site, _rows.SettingNames());
        StampClock.Meet(_rows.Counters(), site.Settings.Series);
        (site.Settings.Series, site.Whole) = (NextStamp(), true);
    }

    private CommandResult? Resend(SiteRow site, ResendSite resend)
    {
        if (!site.Leads || !IsItsStandby(site, resend.Peer) || site.Origin != _rows.Counters().Origin)
            return Unfit("This site is not the primary of the other one.");

        // A site that was restored may lack what was confirmed.
        if (resend.Peer.Origin != site.PeerOrigin)
            _rows.SiteLinks().ForEach(link => LinkOf(link.Id).RestartScan());

        // The standby takes only a series above its own.
        if (resend.Peer.Staged?.Series is { } theirs)
            StampClock.Meet(_rows.Counters(), theirs);

        (site.PeerOrigin, site.Rejoin) = (resend.Peer.Origin, RejoinPhase.RejoinNone);
        ForgetSiteInlets();
        BeginSeries(site);
        return SetProblem(site, "");
    }

    private CommandResult? Confirm(SiteRow site, ConfirmSettings confirm)
    {
        if (site.Follows || !site.Holds(confirm.Mark))
            return null;

        ForgetChanges(site, confirm.Mark.Number);
        (site.Confirmed, site.Whole) = (confirm.Mark.Number, false);
        site.ChangedSinceMs = Math.Max(site.ChangedSinceMs, confirm.ReadMs);
        return null;
    }
}
