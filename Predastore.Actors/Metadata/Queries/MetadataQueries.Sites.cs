using System.Buffers.Binary;
using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Queries;

/// <content>The site, and the settings that its standby lacks.</content>
public sealed partial class MetadataQueries
{
    private const int SettingsBytesMax = 1 << 20;
    private const int NeedsMax = 20;

    private QueryResult Answer(GetSite query)
    {
        var page = new SitePage { Row = _rows.Site(), Empty = query.Needs && _rows.IsEmptySite() };
        var result = new QueryResult { Site = page, Cluster = _rows.Cluster(), Counters = _rows.Counters() };
        (result.Holds, page.Flags) = (HoldRows.Read(_rows), ReplicationFlags.Read(_rows));
        if (query.Progress || query.HistoryKey.Length > 0)
            AddHistory(page, query);
        if (page.Row is not { } site)
            return result;

        page.Remote = _rows.Remote(site.Remote);
        page.Dropped = _rows.Page([KeySchema.DroppedTable], [], RowsMax).Select(row => DroppedRow.Parser.ParseFrom(row.Value))
            .MinBy(row => row.NextMs);
        page.Progress = query.Progress ? _rows.SiteProgress() : null;
        if (query.SessionKey && _identities.Find(IdentityType.IdentitySiteKey, SiteRow.SessionKeyId) is { } key)
            page.SessionKey = key.Secret;
        if (query.Settings && site.Settings is not null)
            page.Settings = ChangedSettings(site, query);
        if (query.Needs)
            page.Needs.AddRange(NeedsOf(site, query.NeedsFrom, page).Take(NeedsMax));
        if (query.Notes && site.Noted.Count > 0)
        {
            page.Notes.AddRange(
                PageOf(result, [KeySchema.SiteNoteTable], query.NotesAfter, RowsMax)
                    .Select(row => SiteNote.Parser.ParseFrom(row.Value)));
        }

        if (query.Judge is { Bucket: not null } judge)
            Judge(judge, page);

        foreach (Setting theirs in query.Compare)
            Compare(theirs, page);

        return result;
    }

    private void AddHistory(SitePage page, GetSite query)
    {
        if (page.Row is { } site && _rows.Remote(site.Remote) is { } remote)
            page.SiteKeys.AddRange(_rows.ReplicationKeys().Where(key => key.Site).Select(key => key.Id).Append(remote.KeyId));

        // Two sites also compare the tokens of their former keys.
        page.History.AddRange(HistoryRows.Read(_rows, query.Progress || page.SiteKeys.Count > 0 ? null : query.HistoryKey));
    }

    // A setting that changes again moves to the end of the log. So with the last page the standby has the settings of this
    // snapshot, even if the earlier pages came from other snapshots.
    private SettingsPage ChangedSettings(SiteRow site, GetSite query)
    {
        ulong after = query.HasAfter ? query.After : site.Confirmed;
        var page = new SettingsPage { Series = site.Settings.Series, After = after, Whole = site.Whole && !query.HasAfter };
        List<(byte[] Key, byte[] Value)> changes = after >= site.Settings.Number
            ? []
            : _rows.Page([KeySchema.SettingChangeTable], KeySchema.SettingChange(after + 1), RowsMax + 1);
        int bytes = 0;
        foreach ((byte[] key, byte[] name) in changes)
        {
            if (page.Items.Count == RowsMax || bytes > SettingsBytesMax)
                return page;

            page.Items.Add(_rows.Current(Setting.Parser.ParseFrom(name)));
            page.Until = BinaryPrimitives.ReadUInt64BigEndian(key.AsSpan(1));
            bytes += page.Items[^1].CalculateSize();
        }

        (page.Until, page.Last) = (site.Settings.Number, true);
        return page;
    }

    // Targets and remotes are addresses, so each site has its own. The rules that name them are the same at both.
    private IEnumerable<string> NeedsOf(SiteRow site, ByteString from, SitePage page)
    {
        bool checksEvents = site.Role != SiteRole.SiteNone && from.IsEmpty;
        foreach ((string bucket, string target) in checksEvents ? _rows.Index.EventSources(LacksTarget) : [])
        {
            yield return $"The bucket {bucket} sends events to {target}, but this site has no such target for its "
                + "owner. Add it with 's3d admin events set'.";
        }

        (int buckets, long bytes) = (0, 0);
        foreach ((byte[] key, byte[] value) in _rows.Walk([KeySchema.SuspendedRulesTable], from.ToByteArray()))
        {
            // A node of an older release would not ask for the next page.
            if ((++buckets > RowsMax || bytes > RowMemory.PageBytesMax) && _rows.Cluster()!.FeatureLevel >= Feature.StoreTasks)
            {
                page.NeedsFrom = ByteString.CopyFrom(key);
                yield break;
            }

            if (_rows.Bucket(BinaryPrimitives.ReadUInt64BigEndian(key.AsSpan(1))) is not { Dropped: false } bucket)
                continue;
            bytes += bucket.CalculateSize();
            foreach (BucketLink link in BucketLinks.Parser.ParseFrom(value).Items.Where(one => !_rows.MayReplicate(bucket, one)))
            {
                yield return $"The bucket {bucket.Name} replicates to {link.Remote}/{link.Target}, but this site does not "
                    + "allow its owner that remote. Register it with 's3d admin remote set --allow'.";
            }
        }
    }

    private bool LacksTarget(string owner, string target)
        => _rows.Target(target)?.Accounts is not { } accounts || (accounts.Count > 0 && !accounts.Contains(owner));
}
