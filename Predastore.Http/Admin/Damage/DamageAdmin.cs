using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Http.Requests;
using Predastore.Shards;
using static Predastore.Http.Admin.AdminValues;
using static Predastore.Http.Admin.Damage.DamageWords;

namespace Predastore.Http.Admin.Damage;

/// <summary>Lists damaged objects, and restores lost ones or gives them up. Each request works on one bounded page.</summary>
/// <param name="gate">The services of the node.</param>
/// <param name="inspect">Asks which disks respond.</param>
/// <param name="repair">Reads replicas.</param>
public sealed class DamageAdmin(Gate gate, Func<CancellationToken, Task<LossInspector>> inspect, SourceRepair repair)
{
    // The keys of so many rows fit into one command, and the state machine reads all their parts.
    private const int GiveUpsMax = 100, PartsMax = 10_000;

    // A page ends after the object during which this time has passed.
    private static readonly TimeSpan PageTime = TimeSpan.FromSeconds(5);

    private readonly DamageListing _listing = new(gate);

    public IEnumerable<AdminAction> Actions()
        => [DamageActions.List.By(ListAsync), DamageActions.Restore.By(RestoreAsync), DamageActions.GiveUp.By(GiveUpAsync)];

    private async Task<DamagePage> ListAsync(DamageQuery request, CancellationToken cancel)
    {
        ListDamage list = DamageListing.QueryOf(request);
        list.OfflineDisks.AddRange((await inspect(cancel)).OfflineDisks);
        QueryResult page = await _listing.ReadAsync(request, list, cancel);
        return new DamagePage(
            [.. page.Damaged.Select(_listing.ViewOf)], [.. list.OfflineDisks], page.ReadIndex,
            DamageListing.CursorAfter(page, page.Damaged.Count));
    }

    private async Task<DamageOutcomes> RestoreAsync(ReplicaRestoreRequest request, CancellationToken cancel)
    {
        await RefuseStandbyAsync(cancel);
        var list = new ListDamage { Limit = GiveUpsMax, States = { DamageState.DamageLost, DamageState.DamageGivenUp } };
        QueryResult page = await _listing.ReadAsync(request, list, cancel);
        long started = gate.Time.GetTimestamp();
        List<DamageOutcome> outcomes = [];
        foreach (DamagedVersion lost in page.Damaged.TakeWhile(_ => outcomes.Count == 0 || !IsOver(started)))
        {
            string? failure = await RepairAsync(lost, cancel);
            outcomes.Add(new DamageOutcome(_listing.ViewOf(lost), failure is null ? Restored : Skipped, failure));
        }

        return new DamageOutcomes(outcomes, DamageListing.CursorAfter(page, outcomes.Count));
    }

    // An entry names only its first lost parts, so the version is read again until it has none.
    private async Task<string?> RepairAsync(DamagedVersion lost, CancellationToken cancel)
    {
        for (DamagedVersion? rest = lost; rest is not null; rest = await _listing.LostNowAsync(rest, cancel))
        {
            if (await repair.RunAsync(rest, cancel) is { } failure)
                return failure;
        }

        return null;
    }

    private async Task<DamageOutcomes> GiveUpAsync(GiveUpRequest request, CancellationToken cancel)
    {
        Require(request.Seen > 0, "List the lost objects first, and pass 'seen' of that list to agree to it.");
        Require(request.VersionId is null || request.Key is not null, "A version ID needs a key.");
        if (!request.OnStandby)
            await RefuseStandbyAsync(cancel);

        // A lock may have ended, and a copy without a lock shares the state of its data.
        var list = new ListDamage { Limit = GiveUpsMax, States = { DamageState.DamageLost, DamageState.DamageGivenUp } };
        QueryResult page = await _listing.ReadAsync(request, list, cancel);
        LossInspector inspector = await inspect(cancel);
        List<DamageOutcome> outcomes = [];
        List<(DamagedVersion Version, LossVerdict Proof)> proven = [];
        (long started, int done, long parts) = (gate.Time.GetTimestamp(), 0, 0);
        for (; done < page.Damaged.Count && parts < PartsMax && (done == 0 || !IsOver(started)); done++)
        {
            DamagedVersion lost = page.Damaged[done];
            if (request.VersionId is { } id && id != lost.VersionId)
                continue;
            parts += lost.Parts;
            (LossFinding finding, LossVerdict? proof) = lost.LostIndex > request.Seen
                ? (LossFinding.Lost, null)
                : await CheckAsync(inspector, lost, request.AbandonOfflineDisks, cancel);
            if (proof is not null)
                proven.Add((lost, proof));
            else
                outcomes.Add(OutcomeOf(lost, finding, inspector.OfflineDisks));
        }

        outcomes.AddRange(await RemoveAsync(proven, cancel));
        return new DamageOutcomes(outcomes, DamageListing.CursorAfter(page, done));
    }

    // The primary is not told of a version that its standby gives up, so a switchover would leave that version behind.
    private async Task RefuseStandbyAsync(CancellationToken cancel)
    {
        if ((await gate.Store.QueryAsync(new Query { GetSite = new GetSite() }, cancel)).Site?.Row is { Follows: true })
        {
            throw new AdminException(
                AdminFault.Refused,
                "This site is a standby, so the primary may still have these objects. Run 's3d admin replication verify --deep' "
                + "at the primary, which repairs them. Give up what stays lost with 's3d admin damage give-up --on-standby'.");
        }
    }

    // One part that is lost makes the object lost.
    private static async Task<(LossFinding, LossVerdict?)> CheckAsync(
        LossInspector inspector, DamagedVersion lost, bool abandonsDisks, CancellationToken cancel)
    {
        LossFinding open = LossFinding.Readable;
        foreach (DamagedData data in lost.Data)
        {
            (LossFinding finding, LossVerdict? proof) = await inspector.CheckAsync(data, abandonsDisks, cancel);
            if (proof is not null)
                return (finding, proof);
            open = finding == LossFinding.Readable ? open : finding;
        }

        return (open, null);
    }

    private async Task<IEnumerable<DamageOutcome>> RemoveAsync(
        List<(DamagedVersion Version, LossVerdict Proof)> proven, CancellationToken cancel)
    {
        if (proven is not [var (first, _), ..])
            return [];
        var giveUp = new GiveUpVersions();
        giveUp.Items.AddRange(proven.Select(one => new GiveUpVersion { Row = one.Version.Row, Proof = one.Proof }));
        string target = $"bucket {first.Bucket} key {first.Key} version {first.VersionId}"
            + (proven.Count > 1 ? $" and {proven.Count - 1} more" : "");
        CommandResult result = await gate.Store.ExecuteAsync(
            AdminAudit.Named(new Command { ChangeLoss = new ChangeLoss { GiveUp = giveUp } }, null, target), cancel);
        return result.Code == ResultCode.ResultOk
            ? proven.Zip(result.GivenUp, (one, outcome) => OutcomeOf(one.Version, outcome))
            : throw new AdminException(AdminFault.Refused, $"Nothing was given up ({result.Code}). {result.Message}".TrimEnd());
    }

    private DamageOutcome OutcomeOf(DamagedVersion lost, LossFinding finding, IReadOnlyList<uint> offline)
        => new(_listing.ViewOf(lost), finding == LossFinding.Readable ? Readable : Skipped, finding switch
        {
            LossFinding.Readable => "It can be read again.",
            LossFinding.Lost => "It was found lost after the list was made.",
            LossFinding.NeedsOfflineDisk => $"An offline disk may make it readable ({Plural.Word(offline.Count, "disk")} "
                + $"{string.Join(", ", offline)}). Bring the disk back or replace it. If it is being drained or replaced and "
                + "will never return, add --abandon-offline-disks.",
            LossFinding.Misplaced => "Other disks have its shards, and the store is still finding them after its recovery.",
            _ => "It has changed, or could not be checked. Try again.",
        });

    private DamageOutcome OutcomeOf(DamagedVersion lost, GiveUpOutcome outcome)
    {
        (string result, string? note) = outcome switch
        {
            GiveUpOutcome.GiveUpRemoved => (Removed, null),
            GiveUpOutcome.GiveUpUncovered => (Removed, "An older version of the key is now the current one."),
            GiveUpOutcome.GiveUpLocked => (Kept, "A lock protects it, so it stays listed and unreadable."),
            GiveUpOutcome.GiveUpRestoring => (Skipped, "A rewind restore of its bucket is running. Try again after it."),
            _ => (Skipped, "It has changed meanwhile. Try again."),
        };
        return new DamageOutcome(_listing.ViewOf(lost), result, note);
    }

    private bool IsOver(long started) => gate.Time.GetElapsedTime(started) > PageTime;
}
