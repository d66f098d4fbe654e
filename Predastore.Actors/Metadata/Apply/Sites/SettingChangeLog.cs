using System.Buffers.Binary;
using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply.Sites;

/// <summary>
/// The primary's log of changed settings. A lost change could leave a revoked key working at the standby, so each change is
/// numbered in the batch that makes it. The log holds only names, and each setting once, under its last number: the sender reads
/// the current value. Invariant: every setting that the standby may lack has an entry above the confirmed number.
/// </summary>
internal sealed class SettingChangeLog(ApplyContext context)
{
    private readonly MetadataWriter _rows = context.Rows;

    // The names of the settings that this command changes.
    private readonly List<Setting> _pending = [];
    private List<Setting> _bases = [];

    /// <summary>If this command deletes a bucket with a backlog: the recovery point of that bucket, or 0 for none.</summary>
    public long? DroppedSinceMs { get; set; }

    public void Add(Setting name) => _pending.Add(name);

    /// <summary>
    /// Adds the identities that a command is about to change. False if it changes only what is local to a site.
    /// </summary>
    public bool AddIdentities(ChangeIdentities change)
    {
        var identities = new IdentityTables(_rows.Now);
        foreach (IdentityRow row in change.Deletes.Select(name => identities.Find(name.Kind, name.Id)).OfType<IdentityRow>())
            Add(Setting.Of(row).Name());
        foreach (Setting put in change.Puts.Select(row => Setting.Of(new IdentityRow(row) { Account = change.Account })))
        {
            if (!put.Equals(_rows.Current(put)))
                Add(put.Name());
        }

        return _pending.Count > 0;
    }

    /// <summary>Call it before a command while a rejoin is due. See <see cref="Queries.SettingRebase"/>.</summary>
    /// <param name="bucket">The bucket that it updates, if any.</param>
    public void ReadBases(string? bucket)
    {
        _bases = [.. _pending.Concat(bucket is null ? [] : [Setting.OfBucket(bucket)])
            .Where(name => _rows.View.Get(KeySchema.SettingBase(name)) is null).Select(_rows.Current)];

        // A rotation of the master key would not reach it here.
        _bases.ForEach(setting => setting.Identity?.Secret = ByteString.Empty);
    }

    /// <summary>Numbers the changes of a successful command, if this site has changes of its own to send.</summary>
    public void Flush()
    {
        if (_pending.Count == 0 || _rows.Site() is not { Role: not SiteRole.SiteNone, Follows: false } site)
            return;
        Append(site, _pending);
        _bases.ForEach(setting => _rows.Put(KeySchema.SettingBase(setting), setting));
        if (DroppedSinceMs is { } sinceMs)
        {
            site.DroppedSinceMs = site.DroppedNumber > 0 ? Math.Min(site.DroppedSinceMs, sinceMs) : sinceMs;
            site.DroppedNumber = site.Settings.Number;
        }

        _rows.Put(KeySchema.Site, site);
    }

    /// <summary>Begins a new series that names all settings, for a standby whose state is not known.</summary>
    public void BeginSeries(SiteRow site, StoreTasks tasks)
    {
        Append(site, []);
        tasks.Add(StoreTaskKind.NameIdentities, StoreTaskKind.NameBuckets, StoreTaskKind.NameQuotas);
        StampClock.Meet(_rows.Counters(), site.Settings.Series);
        (site.Settings.Series, site.Whole) = (context.NextStamp(), true);
    }

    /// <summary>The standby has applied the changes up to a mark. A mark of another series is ignored.</summary>
    public void Confirm(SiteRow site, ConfirmSettings confirm, StoreTasks tasks)
    {
        if (site.Follows || !site.Holds(confirm.Mark))
            return;
        tasks.TruncateChanges(confirm.Mark.Number);
        (site.Confirmed, site.Whole) = (confirm.Mark.Number, false);
        site.ChangedSinceMs = Math.Max(site.ChangedSinceMs, confirm.ReadMs);
        if (site.Confirmed >= site.DroppedNumber)
            (site.DroppedSinceMs, site.DroppedNumber) = (0, 0);
    }

    /// <summary>Gives each of these settings the next number.</summary>
    public void Append(SiteRow site, List<Setting> names)
    {
        if (!site.HasUnconfirmed)
            (site.DroppedSinceMs, site.DroppedNumber) = (0, 0);
        site.ChangedSinceMs = site.HasUnconfirmed ? Math.Min(site.ChangedSinceMs, context.TimeMs) : context.TimeMs;
        foreach (Setting name in names)
        {
            byte[] numberKey = KeySchema.SettingNumber(name);
            if (_rows.View.Get(numberKey) is { } previous)
                _rows.Delete(KeySchema.SettingChange(BinaryPrimitives.ReadUInt64BigEndian(previous)));
            _rows.Put(KeySchema.SettingChange(++site.Settings.Number), name);
            _rows.PutRaw(numberKey, KeySchema.BytesOf(site.Settings.Number));
        }
    }
}
