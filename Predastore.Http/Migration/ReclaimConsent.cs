using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Migration;
using Predastore.Http.Remotes;
using Predastore.Http.Requests;
using Predastore.Shards;

namespace Predastore.Http.Migration;

/// <summary>
/// Checks and records the consent to delete migrated keys at the source. Nothing else gives that consent. All buckets of a
/// request are checked before the first is recorded, because a consent closes the way back.
/// </summary>
internal sealed class ReclaimConsent(Gate gate, MigrationNode node)
{
    private readonly MigrationRecords _records = new(gate);

    public static void Validate(MigrationReclaim request)
    {
        if (request.All == request.Buckets is { Count: > 0 })
            throw new AdminException(AdminFault.Invalid, "Name the buckets with --bucket, or give --all.");
        if (request is { Stop: true } and ({ DryRun: true } or { KeepUnreadable: true } or { AcceptMinioStart: true }))
            throw new AdminException(AdminFault.Invalid, "--stop takes only the remote and the buckets.");
    }

    public async Task StopAsync(MigrationRow[] migrations, CancellationToken cancel)
    {
        MigrationRow[] agreed = [.. migrations.Where(one => RemoteMetadataRows.IsRunning(one) && one.Reclaim is not null)];
        if (agreed.Length == 0)
            throw Refusal("None of these buckets is being reclaimed.");
        foreach (MigrationRow migration in agreed)
            await _records.ChangeAsync(new ChangeMove { Bucket = migration.Bucket, StopReclaim = true }, "StopReclaim", cancel);
    }

    /// <returns>Warnings.</returns>
    public async Task<string[]> AgreeAsync(MigrationRow[] migrations, MigrationReclaim request, CancellationToken cancel)
    {
        migrations = [.. migrations.Where(one => !request.All || RemoteMetadataRows.IsRunning(one))];
        if (migrations.Length == 0)
            throw Refusal("All migrations from this source have ended.");
        if (gate.Store.FeatureLevel < Feature.Reclaim)
            throw Refusal("Older nodes cannot reclaim. Finish the upgrade with 's3d admin upgrade finish'.");
        MigrationRecords.RequireNotPaused(migrations);
        Array.ForEach(migrations, migration => RequireReady(migration, request));
        if (!node.IsKeySaved())
        {
            throw Refusal("This cluster would have the only copy of the data, and nobody has confirmed a copy of its master key. "
                + "Run 's3d admin master-key export' on a host, or 's3d admin master-key confirm-saved' with a copy.");
        }

        MigrationRow[] all = await _records.SelectAsync(null, null, cancel);
        SpacePlan? plan = await node.Service.PlanAsync(all, cancel);
        if (plan?.WhyNotReclaimable is { } tooLarge)
            throw Refusal($"The conversion does not fit: {tooLarge}.");
        if (plan is { Fits: false }
            && all.FirstOrDefault(one => one is { Move.Phase: MigrationPhase.CutOver, Scans: 0 }) is { } open)
            throw Refusal(
                $"The space plan is incomplete, because the bucket {open.Bucket} is still being listed. Try again later.");
        bool savesSpace = plan is { Fits: false } && plan.Needed > plan.FinalRoom - plan.FinalRoom / 10;

        List<ChangeMove> changes = [];
        foreach (MigrationRow migration in migrations)
        {
            var consent = new Consent
            {
                SourceMark = await MarkOfAsync(migration, request, cancel),
                SavesSpace = savesSpace || all.Any(one => one.Reclaim?.Consent is { SavesSpace: true }),
            };
            changes.Add(new ChangeMove { Bucket = migration.Bucket, Consent = consent });
        }

        if (await _records.RequireSameSourceAsync(node.Service, migrations, cancel) is { Count: > 0 } errors)
            throw Refusal($"{errors.First().Value} No bucket is reclaimed.");
        foreach (ChangeMove change in changes.Where(_ => !request.DryRun))
            await _records.ChangeAsync(change, "ReclaimMove", cancel);
        string?[] warnings =
        [
            savesSpace && plan!.Needed > plan.NeededWithoutCopies
                ? "Space is short, so the small objects of this migration are erasure-coded instead of stored as copies."
                : null,
            migrations[0].Move.Remote == VolumeRemote.Name && await node.DrivesAsync(cancel) is { } drives
                && node.Scheme() is var (data, parity) && (data, parity) != (drives.DataShards, drives.ParityShards)
                ? $"MinIO's erasure coding is {drives.DataShards}+{drives.ParityShards}, and the converted objects get "
                    + $"{data}+{parity}. 's3d admin erasure set' changes that."
                : null,
            request.DryRun ? MigrationReclaim.DryRunNotice : null,
        ];
        return [.. warnings.OfType<string>()];
    }

    private static AdminException Refusal(string reason) => new(AdminFault.Refused, reason);

    private static void RequireReady(MigrationRow migration, MigrationReclaim request)
    {
        if (migration.WhyNotReclaimable is { } problem)
            throw Refusal($"The bucket {migration.Bucket} cannot be reclaimed: {problem}.");
        if (migration is { Failing: > 0, Reclaim: null } && !request.KeepUnreadable)
        {
            throw Refusal($"The bucket {migration.Bucket} has {Plural.Count(migration.Failing, "version")} that cannot be read. "
                + "'s3d admin migrate report' says why. Repair them while MinIO can still serve the bucket, or add "
                + "--keep-unreadable.");
        }
    }

    private async Task<string> MarkOfAsync(MigrationRow migration, MigrationReclaim request, CancellationToken cancel)
    {
        if (await node.Service.SourceOfAsync(migration.Bucket, cancel) is not IReclaimableSource source)
            throw Refusal($"The migration of {migration.Bucket} has just ended.");
        ReclaimTerms terms = await RemoteMetadataRows.CallRemoteAsync(
            () => source.GetReclaimTermsAsync(migration, cancel), "No bucket is reclaimed.");
        if (request.AcceptMinioStart && !source.IsOnDrives)
            throw new AdminException(AdminFault.Invalid, "--accept-minio-start applies only to the drives of --import-minio.");
        if (!source.IsOnDrives && migration.Reclaim?.Consent is { } given && given.SourceMark != terms.SourceMark)
            throw Refusal("The remote now leads to another MinIO. Give it the address of the one that was migrated.");
        return !terms.HasRun || request.AcceptMinioStart || terms.SourceMark == migration.Reclaim?.Consent?.SourceMark
            ? terms.SourceMark
            : throw Refusal("MinIO has run on its drives since they were taken over, and this cluster may lack what it has "
                + "changed. Stop MinIO and disable its service. Then add --accept-minio-start, or begin the takeover again.");
    }
}
