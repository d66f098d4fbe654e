using Predastore.Actors.Metadata.Storage;
using Op = Predastore.Actors.Metadata.Command.OpOneofCase;

namespace Predastore.Actors.Metadata.Apply;

/// <content>What the role of a site changes in other commands. A cluster without a site pays one read of a hot row.</content>
internal sealed partial class CommandApplier
{
    // The names of the settings that this command changes.
    private List<Setting>? _changedSettings;

    // What a link brings is left to SiteGuard. A move that is under way may end, but none begins.
    private bool IsOfClient => _command.OpCase switch
    {
        Op.PutVersion => _command.PutVersion is { Link: null, Fill: null },
        Op.PutPart => _command.PutPart is { Link: null, Fill: null },
        Op.CompleteUpload => _command.CompleteUpload.Link is null,
        Op.ChangeMove => _command.ChangeMove.Start.Length > 0,
        Op.DeleteVersions or Op.UpdateVersion or Op.CreateUpload => true,
        Op.CreateBucket or Op.UpdateBucket or Op.DeleteBucket or Op.ChangeIdentities or Op.SetAccountQuota => true,
        _ => false,
    };

    // Null if the role allows the command.
    private CommandResult? SiteRefusal()
    {
        bool isOfClient = IsOfClient;
        if (!(isOfClient || _command.OpCase is Op.RemoveRemote or Op.MergeOffer)
            || _rows.Site() is not { Role: not SiteRole.SiteNone } site)
            return null;
        if (_command.RemoveRemote?.Name == site.Remote)
            return Unfit($"The remote {site.Remote} is the other site. Run 's3d admin site leave' first.");
        if (site.Leads && _command.MergeOffer is { Head.Site: true } offer && offer.Items.Any(Deletes))
            return new CommandResult { Code = ResultCode.ResultRefused, Links = new ReplicationPage { Error = SiteGuard.NoDeletions } };

        // Each site notes for itself when a key was last used.
        if (!isOfClient || (_command.ChangeIdentities is { } change && !ChangesIdentities(change)) || site.TakesWrites)
            return null;

        return Refuse(ResultCode.ResultReadOnly, SiteGuard.WhyReadOnly(_rows, site));

        static bool Deletes(OfferedVersion item) => item is { Removed: not null } or { Version.DeleteMarker: true };
    }

    private bool ChangesIdentities(ChangeIdentities change)
    {
        var identities = new IdentityTables(_rows.Now);
        foreach (IdentityRow row in change.Deletes.Select(name => identities.Find(name.Kind, name.Id)).OfType<IdentityRow>())
            NoteSetting(Setting.Of(row).Name());

        foreach (Setting put in change.Puts.Select(row => Setting.Of(new IdentityRow(row) { Account = change.Account })))
        {
            if (!put.Equals(_rows.Current(put)))
                NoteSetting(put.Name());
        }

        return _changedSettings is not null;
    }

    private void NoteSetting(Setting name) => (_changedSettings ??= []).Add(name);

    // Before the row of a new bucket is stored.
    private void LinkToSite(BucketRow bucket)
    {
        if (_rows.Site() is { Role: SiteRole.SitePrimary } site)
            AddSiteLink(site, bucket);
    }

    // After each command that succeeds.
    private void NoteForSite(CommandResult result)
    {
        switch (_command.OpCase)
        {
            case Op.ChangeSite:
                return;
            case Op.CreateBucket or Op.UpdateBucket or Op.DeleteBucket when _rows.Site() is not null:
                NoteSetting(Setting.OfBucket(result.Bucket.Name));
                if (_command is { DeleteBucket: not null } or { UpdateBucket.Links: not null })
                    SetWaitingLinks(result.Bucket.Id, []);

                break;
            case Op.SetAccountQuota:
                NoteSetting(Setting.OfQuota(_command.SetAccountQuota.Account));
                break;
            case Op.PutRemote when _rows.Site() is { TakesWrites: true }:
                WakeLinks();
                break;
        }

        if (_changedSettings is null || _rows.Site() is not { Role: not SiteRole.SiteNone, Follows: false } site)
            return;

        NumberChanges(site, _changedSettings);
        _rows.Put(KeySchema.Site, site);
    }

    // What the other site has sent is not due back there, unless it went into a lost-and-found bucket.
    private bool Marks(BucketLink link) => !link.Site || _head is not { Site: true } head || head.Source != head.Target;
}
