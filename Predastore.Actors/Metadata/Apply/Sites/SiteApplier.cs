using Predastore.Actors.Metadata.Apply.Replication;
using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.CommandResults;
using Op = Predastore.Actors.Metadata.Command.OpOneofCase;
using Step = Predastore.Actors.Metadata.ChangeSite.StepOneofCase;

namespace Predastore.Actors.Metadata.Apply.Sites;

/// <summary>
/// The site part of one command: <see cref="ChangeSite"/>, and the hooks that the core calls. A primary site sends its objects to
/// the standby through one replication stream for each bucket, and its <b>settings</b> (buckets, identities and quotas) through
/// the <see cref="SettingChangeLog"/>. Invariant: clients change only a site that is the primary, or has no peer.
/// A cluster without a second site pays one read of a cached row for each write.
/// </summary>
internal sealed class SiteApplier(ApplyContext context, ReplicationApplier replication)
{
    private SettingChangeLog? _changeLog;

    // The row that this command is changing and will store. A task that is started meanwhile joins its queue.
    private SiteRow? _changing;

    private MetadataWriter Rows => context.Rows;

    private SettingChangeLog ChangeLog => _changeLog ??= new SettingChangeLog(context);

    private SuspendedRules SuspendedRules => field ??= new SuspendedRules(context, replication);

    public CommandResult Apply(ChangeSite change)
    {
        SiteRow site = Rows.Site() ?? new SiteRow();
        if (!context.HasStamps)
            return NoStamps();
        var page = new SitePage { Row = site };
        if (change.StepCase == Step.Resume && site.Tasks.Count == 0)
            return new CommandResult { Site = page };
        if (site.IsBusy && change.StepCase is not (Step.Resume or Step.Problem or Step.Sweep))
            return new CommandResult { Code = ResultCode.ResultConflict, Message = "The site is busy. Try again.", Site = page };
        if (change.StepCase is not (Step.Lead or Step.Follow or Step.Sweep or Step.Resume))
        {
            if (site.Role == SiteRole.SiteNone && change.StepCase != Step.Leave)
            {
                return InvalidState(
                    "This cluster has no second site. Run 's3d admin site join' at the cluster that has the data.");
            }

            if (change.Era != site.Era)
                return Refuse(ResultCode.ResultConflict, "The era has changed meanwhile. Look at 's3d admin site status'.");
        }

        // Without a scan, a write to a bucket that has no stream yet would never be replicated.
        bool tookWrites = site.TakesWrites;
        _changing = site;
        CommandResult? refusal = ApplyStep(site, change);
        _changing = null;
        if (refusal is not null)
            return refusal;
        site.AwaitsTasks = site.IsBusy && !tookWrites;
        if (change.HasPeerLevel)
            site.PeerLevel = change.PeerLevel;

        // A store that never had a second site has the row only for its tasks.
        if (change.HasResume && site.CalculateSize() == 0)
            Rows.Delete(KeySchema.Site);
        else
            Rows.Put(KeySchema.Site, site);
        return new CommandResult { Site = page };
    }

    /// <inheritdoc cref="IApplyCore.StartTask"/>
    public void Start(StoreTask task)
    {
        // An equal task has not begun yet.
        SiteRow site = _changing ?? Rows.Site() ?? new SiteRow();
        if (site.Tasks.Contains(task))
            return;

        // The tasks of a site's step run only in the commands of the site, whose changes of buckets are not sent to the standby.
        site.Tasks.Add(task);
        if (_changing is not null)
            return;
        _changing = site;
        if (site.Tasks.Count == 1)
            new StoreTasks(context, replication, SuspendedRules, site).Resume();
        _changing = null;
        if (site.Tasks.Count > 0)
            Rows.Put(KeySchema.Site, site);
    }

    /// <summary>Null if the role of this site allows the command. Call it before each command.</summary>
    public CommandResult? CheckRole()
    {
        Command command = context.Command;
        bool isClientWrite = IsClientWrite(command);
        if (!isClientWrite && command.OpCase is not (Op.RemoveRemote or Op.MergeOffer))
            return null;
        if (Rows.Site() is not { } site || site is { Role: SiteRole.SiteNone, AwaitsTasks: false })
            return null;
        if (command.RemoveRemote?.Name == site.Remote)
            return InvalidState($"The remote {site.Remote} is the other site. Run 's3d admin site leave' first.");
        if (site.Leads && command.MergeOffer is { Head.Site: true } offer && offer.Items.Any(IsDeletion))
        {
            var page = new ReplicationPage { Error = SiteGuard.NoDeletions };
            return new CommandResult { Code = ResultCode.ResultRefused, Links = page };
        }

        // Each site records for itself when an access key was last used, so a standby accepts a change of only that.
        if (command.ChangeIdentities is { } change && !ChangeLog.AddIdentities(change))
            return null;
        if (site.Rejoin != RejoinPhase.RejoinNone && context.HasFeature(Feature.SettingBases))
            ChangeLog.ReadBases(command.UpdateBucket?.Name);
        return isClientWrite && !site.TakesWrites ? Refuse(ResultCode.ResultReadOnly, SiteGuard.WhyReadOnly(Rows, site)) : null;
    }

    /// <summary>Call it once the cluster has a new feature level.</summary>
    public void OnLevelRaised(uint level)
    {
        if (level == Feature.PairSessionsEnd && Rows.Site() is { Role: SiteRole.SiteNone })
            new SettingsWriter(context, new(context, replication, SuspendedRules), SuspendedRules).RemoveSessionKey();
    }

    /// <summary>Call it before the row of a new bucket is stored.</summary>
    public void OnBucketCreated(BucketRow bucket)
    {
        if (Rows.Site() is { Role: SiteRole.SitePrimary } site)
            replication.StreamLifecycle.AddOfSite(site, bucket);
    }

    /// <summary>Call it while the bucket still has its streams.</summary>
    public void OnBucketDeleted(BucketRow bucket)
    {
        if (context.HasFeature(Feature.DroppedBacklogs)
            && replication.Streams.SiteStreamOf(bucket) is ({ Backlog: > 0 } or { Scanning: true }) and var stream)
            ChangeLog.DroppedSinceMs = stream.CompleteUntilMs(context.TimeMs) ?? 0;
    }

    /// <summary>A command has changed a bucket as a side effect.</summary>
    public void OnBucketChanged(BucketRow bucket) => ChangeLog.Add(Setting.OfBucket(bucket.Name));

    /// <summary>Call it once, after the command has succeeded. It may start streams, so call it before they are stored.</summary>
    public void Commit(CommandResult result)
    {
        Command command = context.Command;
        switch (command.OpCase)
        {
            // What a change of the role does to buckets is local to each site.
            case Op.ChangeSite:
                return;
            case Op.CreateBucket or Op.UpdateBucket or Op.DeleteBucket when Rows.Site() is not null:
                OnBucketChanged(result.Bucket);
                if (command is { DeleteBucket: not null } or { UpdateBucket.Links: not null })
                    SuspendedRules.Set(result.Bucket.Id, []);
                break;
            case Op.SetAccountQuota:
                ChangeLog.Add(Setting.OfQuota(command.SetAccountQuota.Account));
                break;
            case Op.PutRemote when Rows.Site() is { Role: SiteRole.SiteNone or SiteRole.SitePrimary }:
                Start(new StoreTask { Kind = StoreTaskKind.ResumeRules });
                break;
        }

        _changeLog?.Flush();
    }

    // SiteGuard judges what replication brings. A running migration may go on and end, but none may start.
    private static bool IsClientWrite(Command command) => command.OpCase switch
    {
        Op.PutVersion => command.PutVersion is { Link: null, Fill: null },
        Op.PutPart => command.PutPart is { Link: null, Fill: null },
        Op.CompleteUpload => command.CompleteUpload.Link is null,
        Op.ChangeMove => command.ChangeMove.Start.Length > 0,
        Op.DeleteVersions or Op.UpdateVersion or Op.RenameKey or Op.CreateUpload => true,
        Op.CreateBucket or Op.UpdateBucket or Op.DeleteBucket or Op.ChangeIdentities or Op.SetAccountQuota => true,
        _ => false,
    };

    private static bool IsDeletion(OfferedVersion item) => item is { Removed: not null } or { Version.DeleteMarker: true };

    // Each step changes `site` and returns null, or returns its refusal with nothing written.
    private CommandResult? ApplyStep(SiteRow site, ChangeSite change)
    {
        var dropped = new DroppedBuckets(context, replication, SuspendedRules);
        var settings = new SettingsWriter(context, dropped, SuspendedRules);
        var tasks = new StoreTasks(context, replication, SuspendedRules, site);
        var effects = new RoleEffects(context, tasks);
        var roles = new RoleTransitions(context, effects, site);
        var pairing = new SitePairing(context, effects, ChangeLog, site);
        var rejoin = new RejoinSteps(context, replication, effects, site);
        return change.StepCase switch
        {
            Step.Lead => pairing.JoinAsPrimary(change.Lead, settings),
            Step.Follow => pairing.JoinAsStandby(change.Follow),
            Step.Resend => pairing.Resynchronize(change.Resend.Peer),
            Step.Leave => pairing.Leave(settings),
            Step.Resume => Always(tasks.Resume),
            Step.Confirm => Always(() => ChangeLog.Confirm(site, change.Confirm, tasks)),
            Step.Piece => new SettingsInbox(context, tasks, site).Stage(change.Piece),
            Step.Sweep => dropped.Sweep(change.Sweep),
            Step.Meet => Always(() => roles.ObservePeer(change.Meet)),
            Step.DrainSeconds => roles.BeginSwitchover(change.DrainSeconds),
            Step.GiveUp => roles.CancelSwitchover(change.GiveUp),
            Step.StepDown => roles.StepDown(change.StepDown, change.StandbySeenMs),
            Step.TakeOver => roles.TakeOver(change.TakeOver),
            Step.Promote => roles.Promote(),
            Step.OpenRejoin => rejoin.Open(change.OpenRejoin),
            Step.Notes => rejoin.RecordVerdicts(change.Notes),
            Step.Settle => rejoin.Acknowledge(change.Settle),
            Step.Rejoined => rejoin.Finish(change.Rejoined),
            Step.Resign => rejoin.Resign(),
            Step.Problem => Always(() => site.SetProblem(change.Problem, context.TimeMs)),
            _ => Refuse(ResultCode.ResultInvalidArgument, "The change of the site names no step."),
        };

        // For the steps that are never refused.
        static CommandResult? Always(Action step)
        {
            step();
            return null;
        }
    }
}
