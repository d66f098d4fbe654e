using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Settings;
using Predastore.Shards;

namespace Predastore.Http.Admin.Exposure;

/// <summary>
/// One request of <c>public-access/repair</c>. It only ever takes access away. Where there is a sign that an owner wanted
/// the access, it reports it, and changes it only if the request names it.
/// </summary>
internal sealed class AccessRepair(Gate gate, AccessRepairRequest asked, IMinioOrigins minio)
{
    public const string ChangedMeanwhile = "It was changed concurrently. Run the command again.";

    private readonly AdminRows _rows = new(gate, Feature.Moves, "repair of public access");
    private readonly Dictionary<string, bool?> _remotes = [];
    private readonly List<AccessFinding> _findings = [];
    private readonly Dictionary<string, AccessFinding> _replicaFaults = [];

    public async Task<AccessRepairReport> RunAsync(AdminCaller caller, CancellationToken cancel)
    {
        if (asked.After is null)
        {
            await RequireNamesAsync(cancel);
            _findings.AddRange(await new IdentityRepair(gate, asked, minio).RunAsync(caller, cancel));
        }

        var scanner = new AclScanner(gate, long.MaxValue)
        {
            ChangeOf = bucket => asked.Apply && (IsNamed(asked.Replicas, bucket) || ClosesReplicas(bucket))
                ? version => CloseAsync(bucket, version, cancel)
                : null,
        };
        ScanCursor? next = await scanner.RunAsync(null, asked.After, (bucket, scan) => FinishAsync(bucket, scan, cancel), cancel);
        _findings.AddRange(_replicaFaults.Values);
        return new AccessRepairReport(asked.Apply, _findings, next);
    }

    private static bool IsNamed(IReadOnlyList<string>? names, BucketRow bucket) => names?.Contains(bucket.Name) == true;

    // Why the owner seems to want public ACLs; null if nothing says so.
    private static string? IntentOf(BucketRow bucket, BucketRules rules)
        => bucket.Documents.ContainsKey(BucketSettings.PublicAccessBlock.Document) ? "its public access block allows them"
            : rules.Ownership != ObjectOwnership.None ? "its object ownership enables them"
            : rules.Website is not null ? "it is a website"
            : AclRights.IsPublic(AccessLists.Of(bucket)) ? "its own ACL is public"
            : null;

    // The change would reach the targets of the bucket too, and one of them may hold the original.
    private bool ClosesReplicas(BucketRow bucket)
        => gate.Rules.Of(bucket).PublicAccess.BlocksAcls && bucket.Links.All(link => link.Site);

    // Before anything changes, because a mistyped name would leave open what was meant to be closed.
    private async Task RequireNamesAsync(CancellationToken cancel)
    {
        await _rows.QueryAsync(new Query { FindIdentities = new FindIdentities() }, cancel);
        foreach (string name in (asked.Buckets ?? []).Concat(asked.Replicas ?? []))
            await AclScanner.BucketAsync(gate, name, cancel);
        HashSet<string> unknown = [.. asked.Remotes ?? []];
        if (unknown.Count == 0)
            return;
        var migrations = new Query { ListMoves = new ListMoves() };
        await foreach (QueryResult page in migrations.PagesAsync(next => _rows.QueryAsync(next, cancel)))
            unknown.ExceptWith(page.Moves.Moves.Select(move => move.Move.Remote));
        if (unknown.Count > 0)
        {
            throw new AdminException(
                AdminFault.NotFound, $"No bucket was migrated from {unknown.First()}. 's3d admin migrate status' lists them.");
        }
    }

    private async Task FinishAsync(BucketRow bucket, ObjectAclScan? scan, CancellationToken cancel)
    {
        if (scan is not null)
            NoteReplicas(bucket, scan);

        // The scan may have taken long, and each change needs the current generation.
        if (await ReadAsync() is { } before)
            await RepairPolicyAsync(before, cancel);
        if (await ReadAsync() is { } after)
            await RepairAclsAsync(after, scan, cancel);

        async Task<BucketRow?> ReadAsync() => asked.Apply
            ? (await _rows.QueryAsync(new Query { GetBucket = new GetBucket { Name = bucket.Name } }, cancel)).Bucket
            : bucket;
    }

    private async Task RepairPolicyAsync(BucketRow bucket, CancellationToken cancel)
    {
        if (!bucket.Documents.TryGetValue(BucketRules.PolicyDocument, out ByteString? stored)
            || minio.Narrow(bucket.Name, stored.ToStringUtf8()) is not { } repair)
            return;
        var finding = new AccessFinding("bucket-policy", bucket.Name, bucket.Owner, AccessFinding.Unconfirmed,
            $"{repair.Reason} The repair {(repair.Text.Length == 0 ? "deletes" : "rewrites")} it.")
        {
            Before = stored.ToStringUtf8(),
            After = repair.Text,
        };
        if (!repair.IsCertain && !IsNamed(asked.Buckets, bucket) && await SourceAsync(bucket, cancel) is not { IsMinio: true })
        {
            _findings.Add(finding with { Advice = $"If the bucket came from MinIO, add --bucket {bucket.Name}." });
            return;
        }

        // Not through the checks of a new policy: BlockPublicPolicy would refuse the narrower text, and keep the wider one.
        UpdateBucket update = repair.Text.Length == 0 ? BucketPolicies.Remove(bucket) : new UpdateBucket
        {
            Name = bucket.Name,
            BucketId = bucket.Id,
            PutDocuments = { [BucketRules.PolicyDocument] = ByteString.CopyFromUtf8(repair.Text) },
        };
        update.IfGeneration = bucket.Generation;
        _findings.Add(await SettleAsync(finding, update, "RepairBucketPolicy", cancel));
    }

    private async Task RepairAclsAsync(BucketRow bucket, ObjectAclScan? scan, CancellationToken cancel)
    {
        bool isNamed = IsNamed(asked.Buckets, bucket);
        if (PublicAclSettings.OwnBlock(bucket).IgnoresAcls
            || (!isNamed && (scan is null || bucket.Documents.ContainsKey(PublicAclSettings.FromMinio))))
            return;
        (string Remote, bool? IsMinio)? source = isNamed ? ("", true) : await SourceAsync(bucket, cancel);
        if (source is not { IsMinio: not false } from)
            return;
        string origin = from.IsMinio is null ? $"It came from {from.Remote}, which may be a MinIO server," : "It came from MinIO";
        string open = scan is null ? "" : $" Public ACLs expose {Plural.Count(scan.Current + scan.Noncurrent, "version")}.";
        var finding = new AccessFinding("public-acls", bucket.Name, bucket.Owner, AccessFinding.Unconfirmed,
            $"{origin} and does not ignore public ACLs.{open} The repair sets IgnorePublicAcls.");
        if (!isNamed && IntentOf(bucket, gate.Rules.Of(bucket)) is { } intent)
            finding = finding with { Advice = $"But {intent}. To close it, add --bucket {bucket.Name}." };
        else if (from.IsMinio is null)
            finding = finding with
            {
                Advice =
                $"The remote cannot be queried. If it was a MinIO server, add --remote {from.Remote}."
            };
        else
        {
            UpdateBucket update = PublicAclSettings.Change(bucket, ignores: true, gate.Store.FeatureLevel, isFromMinio: true);
            finding = await SettleAsync(finding, update, PublicAclSettings.ActionOf(ignores: true), cancel);
        }

        _findings.Add(finding);
    }

    // Null for a bucket that was not migrated.
    private async Task<(string Remote, bool? IsMinio)?> SourceAsync(BucketRow bucket, CancellationToken cancel)
    {
        MigrationPage? page =
            (await _rows.QueryAsync(new Query { ListMoves = new ListMoves { Bucket = bucket.Name } }, cancel)).Moves;
        if (page?.Moves.FirstOrDefault() is not { } move || move is { Cancelled: true, CutMs: 0 })
            return null;
        string name = move.Move.Remote;
        if (asked.Remotes?.Contains(name) == true)
            return (name, true);
        if (!_remotes.TryGetValue(name, out bool? isMinio) && page.Remotes.FirstOrDefault(row => row.Name == name) is { } remote)
            _remotes[name] = isMinio = await minio.IsMinioAsync(remote, cancel);
        return (name, isMinio);
    }

    private void NoteReplicas(BucketRow bucket, ObjectAclScan scan)
    {
        long all = scan.Replicas + scan.EditedReplicas;
        long closed = IsNamed(asked.Replicas, bucket) ? all : ClosesReplicas(bucket) ? scan.Replicas : 0;
        bool blocks = gate.Rules.Of(bucket).PublicAccess.BlocksAcls;
        string why = blocks ? "although the bucket blocks public ACLs" : "which may have had no effect at the source";
        string onward = bucket.Links.All(link => link.Site) ? "" : " That change is replicated to the targets of this bucket.";
        if (closed > 0 && !_replicaFaults.ContainsKey(bucket.Name))
            _findings.Add(Of(closed, asked.Apply ? AccessFinding.Repaired : AccessFinding.Repairable));
        if (all > closed)
        {
            string edited = scan.EditedReplicas > 0 ? "Some of these ACLs were set after the replica arrived. " : "";
            _findings.Add(Of(all - closed, AccessFinding.Unconfirmed) with
            {
                Advice = $"{edited}To close them, add --replicas {bucket.Name}.",
            });
        }

        AccessFinding Of(long count, string state) => new("replicas", bucket.Name, bucket.Owner, state,
            $"{Plural.Count(count, "replica")} with a public ACL, {why}. The repair removes the public grants.{onward}");
    }

    private async Task CloseAsync(BucketRow bucket, VersionRow version, CancellationToken cancel)
    {
        if (!version.Replica || (AclScanner.IsEdited(version) && !IsNamed(asked.Replicas, bucket)))
            return;
        var update = new UpdateVersion
        {
            Bucket = bucket.Name,
            BucketId = bucket.Id,
            Key = version.Key,
            VersionId = VersionId.Format(version),
            Position = version.Position,
        };
        VersionRow closed = version.Clone();
        ObjectAcl.Close(closed);
        if (closed.Attributes.Grants is { } others)
            update.Grants = others;
        else
            update.Acl = "";
        CommandResult result = await gate.Store.ExecuteAsync(AdminAudit.Named(
            new Command { UpdateVersion = update }, "RepairReplicaAcl",
            $"arn:aws:s3:::{bucket.Name}/{version.Key}?versionId={update.VersionId}", bucket.Owner), cancel);
        if (result.Code == ResultCode.ResultReadOnly)
            StoreResults.Require(result.Code, result.Message);
        if (result.Code is not (ResultCode.ResultOk or ResultCode.ResultNoSuchVersion or ResultCode.ResultNoSuchKey))
        {
            _replicaFaults[bucket.Name] = new AccessFinding(
                "replicas", bucket.Name, bucket.Owner, AccessFinding.Failed, $"Some keep their public ACL. {FaultOf(result)}");
        }
    }

    private async Task<AccessFinding> SettleAsync(
        AccessFinding finding, UpdateBucket update, string action, CancellationToken cancel)
    {
        if (!asked.Apply)
            return finding with { State = AccessFinding.Repairable };
        CommandResult result = await gate.Store.ExecuteAsync(
            AdminAudit.Named(new Command { UpdateBucket = update }, action, $"bucket {update.Name}", finding.Account), cancel);
        return result.Code == ResultCode.ResultOk
            ? finding with { State = AccessFinding.Repaired }
            : finding with { State = AccessFinding.Failed, Advice = FaultOf(result) };
    }

    private static string FaultOf(CommandResult result) => result.Code == ResultCode.ResultConflict
        ? ChangedMeanwhile
        : StoreResults.ErrorOf(result.Code, result.Message).Message;
}
