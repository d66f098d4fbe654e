namespace Predastore.Actors.Metadata.Apply.Sites;

/// <summary>
/// What a change of the role does to buckets and streams. Invariant: once its tasks are done, each bucket of a primary has a
/// stream to the other site, and no bucket of a standby has any stream.
/// </summary>
internal sealed class RoleEffects(ApplyContext context, StoreTasks tasks)
{
    public StoreTasks Tasks => tasks;

    /// <summary>With <paramref name="scans"/>, all existing versions are offered to the other site.</summary>
    public void BecomePrimary(SiteRow site, ulong epoch, bool scans)
    {
        site.Settings ??= new SettingsMark { Series = context.NextStamp() };

        // A former primary keeps its unconfirmed changes, because the other site has not seen them.
        if (site.Role != SiteRole.SiteFormer)
            site.Confirmed = site.Settings.Number;
        (site.Origin, site.LeadsFrom, site.Inbox) = (context.Rows.Counters().Origin, context.Index, null);
        site.SetRole(SiteRole.SitePrimary, epoch, context.TimeMs);
        tasks.Add(StoreTaskKind.ClearStaged, StoreTaskKind.ClearBases, StoreTaskKind.RemoveInbound);
        tasks.Add(scans ? StoreTaskKind.LeadAndScan : StoreTaskKind.Lead, StoreTaskKind.ResumeRules);
    }

    public void BecomeStandby(SiteRow site, SiteRole role, ulong epoch)
    {
        site.SetRole(role, epoch, context.TimeMs);
        (site.Inbox, site.Whole, site.HeardMs, site.UntilMs) = (new SiteInbox(), false, context.TimeMs, 0);
        site.ScansAfterRejoin = false;
        tasks.Add(StoreTaskKind.Follow);
    }
}
