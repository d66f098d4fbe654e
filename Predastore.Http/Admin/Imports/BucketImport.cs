using System.Text;
using Google.Protobuf;
using Predastore.Actors.Lifecycle;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Exposure;
using Predastore.Http.Admin.Users;
using Predastore.Http.Identity.Vault;
using Predastore.Http.PolicyRows;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Settings;
using Predastore.Shards;

namespace Predastore.Http.Admin.Imports;

/// <summary>Takes over a bucket with its settings. Its objects come with a move.</summary>
internal sealed class BucketImport(Gate gate, string account, bool dryRun, bool replace)
{
    /// <summary>What an import calls the servers to which MinIO replicates a bucket.</summary>
    public const string ReplicationTargets = "replication targets";

    /// <summary>What an import calls the quota of a bucket.</summary>
    public const string QuotaName = "quota";

    private const int AttemptsMax = 5;

    /// <summary>Takes it over. A setting that cannot be had stays behind alone.</summary>
    /// <returns>What became of the bucket, and which settings do not carry over.</returns>
    public async Task<IReadOnlyList<ImportResult>> RunAsync(ImportedBucket item, CancellationToken cancel)
    {
        QueryResult found = await gate.Store.QueryAsync(new Query { GetBucket = new GetBucket { Name = item.Name } }, cancel);
        if (found.Bucket is null && (!ResourceName.IsValidBucket(item.Name) || ReservedBuckets.Has(item.Name)))
            return [ImportResult.Of(item, ImportOutcome.Lost, "This is not a valid bucket name in Predastore.")];
        if (found.Bucket is { } other && other.Owner != account)
            return [ImportResult.Of(item, ImportOutcome.Lost, $"Account {other.Owner} has a bucket of this name.")];
        var results = new List<ImportResult>();
        BucketRow bucket = found.Bucket ?? new BucketRow { Name = item.Name, Owner = account };
        (UpdateBucket update, List<string> differences) = await ChangeAsync(item, bucket, results, cancel);
        bool ignoresAcls = item.IgnoresPublicAcls;
        if (ignoresAcls && found.Bucket is not null && await MayRelyOnAclsAsync(bucket, cancel))
        {
            differences.Add("setting for public ACLs (they are honoured)");
            ignoresAcls = replace;
        }

        string difference = $"The existing bucket has a different {string.Join(", ", differences)}.";
        try
        {
            if (found.Bucket is not null && differences.Count == 0)
                results.Insert(0, ImportResult.Of(item, ImportOutcome.Same));
            else if (found.Bucket is not null && !replace)
                results.Insert(0, ImportResult.Of(item, ImportOutcome.Differs, difference));
            else
            {
                if (!dryRun)
                    await ExecuteAsync(bucket, update, cancel);
                results.Insert(0, found.Bucket is null ? ImportResult.Of(item, ImportOutcome.Made) : ImportResult.Of(item, ImportOutcome.Replaced, difference));
            }
        }
        catch (S3Exception error)
        {
            string part = found.Bucket is null && update.BucketId > 0 ? "The bucket exists, "
                + "but without its settings" : "The bucket";
            results.Insert(0, ImportResult.Of(item, ImportOutcome.Lost, $"{part}: {error.Error.Message}"));
        }

        // A step of its own, so that a refused setting does not leave the bucket more open than it was.
        if (ignoresAcls && await IgnoreAclsAsync(item.Name, cancel) is { } fault)
            results.Add(ImportResult.Of(item, ImportOutcome.Lost, fault));
        else if (ignoresAcls)
            results[0] = results[0] with { IgnoresPublicAcls = true };
        return results;
    }

    // The owner has put objects into it, or has switched public ACLs on after an earlier import.
    private async Task<bool> MayRelyOnAclsAsync(BucketRow bucket, CancellationToken cancel)
    {
        if (PublicAclSettings.OwnBlock(bucket).IgnoresAcls)
            return false;
        if (bucket.Documents.ContainsKey(PublicAclSettings.FromMinio))
            return true;

        // Before the cutover it has only what the migration brought.
        var query = new Query { ListVersions = new ListVersions { Bucket = bucket.Name, AllVersions = true, Limit = 1 } };
        return bucket.Move is { } move
            ? move.Phase != MigrationPhase.Copying
            : (await gate.Store.QueryAsync(query, cancel)).Entries.Count > 0;
    }

    // Returns why it failed, or null.
    private async Task<string?> IgnoreAclsAsync(string name, CancellationToken cancel)
    {
        if (dryRun)
            return null;
        var result = new CommandResult { Code = ResultCode.ResultConflict };
        for (int attempt = 0; attempt < AttemptsMax && result.Code == ResultCode.ResultConflict; attempt++)
        {
            QueryResult found = await gate.Store.QueryAsync(new Query { GetBucket = new GetBucket { Name = name } }, cancel);
            if (found.Bucket is not { } bucket || bucket.Owner != account)
                return "The account has no such bucket, so IgnorePublicAcls was not set.";
            UpdateBucket update = PublicAclSettings.Change(bucket, ignores: true, gate.Store.FeatureLevel, isFromMinio: true);
            if (update.PutDocuments.All(document => document.Value == bucket.Documents.GetValueOrDefault(document.Key)))
                return null;
            result = await gate.Store.ExecuteAsync(new Command { UpdateBucket = update }, cancel);
        }

        return result.Code == ResultCode.ResultOk ? null
            : $"It honours public ACLs, unlike MinIO ({StoreResults.ErrorOf(result.Code, result.Message).Message}). "
                + $"Run 's3d admin public-access set --acls ignore --bucket {name}'.";
    }

    private async Task<(UpdateBucket Update, List<string> Differences)> ChangeAsync(ImportedBucket item, BucketRow bucket, List<ImportResult> losses, CancellationToken cancel)
    {
        var update = new UpdateBucket { Name = bucket.Name, BucketId = bucket.Id };
        var differences = new List<string>();
        if (item.Policy is not null)
            await TryAsync("policy", () => PolicyAsync(item.Policy));
        foreach ((string name, string document) in item.Settings)
            await TryAsync(name, () => Task.FromResult(Take(name, document, bucket, update)));

        if (update.PutDocuments.TryGetValue(BucketSettings.Encryption.Document, out ByteString? encryption)
            && await KeyFaultAsync(DefaultEncryption.Read(encryption.ToByteArray()).KeyId, cancel) is { } fault)
            losses.Add(ImportResult.Of(item, ImportOutcome.Lost, fault));
        if (item.QuotaBytes > 0 && item.QuotaBytes != bucket.Quota?.Bytes)
        {
            update.Quota = new Quota { Bytes = item.QuotaBytes, Objects = bucket.Quota?.Objects ?? 0 };
            differences.Add(QuotaName);
        }

        foreach (string name in item.Removed)
        {
            Remove(name, bucket, update);
            differences.Add(name);
        }

        return (update, differences);

        async Task TryAsync(string name, Func<Task<bool>> has)
        {
            try
            {
                if (!await has())
                    differences.Add(name);
            }
            catch (S3Exception error)
            {
                losses.Add(ImportResult.Of(item, ImportOutcome.Lost, $"Its setting {name}: {error.Error.Message}")
                    with { IsDisputed = true });
            }
        }

        async Task<bool> PolicyAsync(string policy)
        {
            byte[] text = Encoding.UTF8.GetBytes(policy);
            update = await BucketPolicies.PutAsync(gate.Identities, gate.Store, gate.Rules, bucket, text, locksOutRoot: false, cancel);
            return bucket.Documents.TryGetValue(BucketRules.PolicyDocument, out ByteString? old) && PolicyTexts.AreSame(text, old.Span);
        }
    }

    private static void Remove(string name, BucketRow bucket, UpdateBucket update)
    {
        if (name == QuotaName)
            update.Quota = new Quota { Objects = bucket.Quota?.Objects ?? 0 };
        else if (name == BucketSettings.Policy.Subresource)
            update.MergeFrom(BucketPolicies.Remove(bucket));
        else
            BucketSettings.Find(name)!.Remove(update);
    }

    // Adds a setting to the change, and says whether the bucket has it already.
    private bool Take(string name, string document, BucketRow bucket, UpdateBucket all)
    {
        if (name == ReplicationTargets)
            throw S3Error.NotImplemented.Because(ReplicationDocument.StaysBehind);
        if (BucketSettings.Find(name) is not { MinioFile: not null } setting)
            throw S3Error.NotImplemented.Because("Predastore does not support this setting.");
        var change = new SettingChange(Encoding.UTF8.GetBytes(document), gate.Store.FeatureLevel) { IsImport = true };
        setting.RequireLevel(change.Level);
        setting.Apply(change);
        UpdateBucket update = change.Update;
        all.MergeFrom(update);
        return (!update.HasVersioning || update.Versioning == bucket.Versioning)
            && (!update.SetTags || update.Tags.ToHashSet().SetEquals(bucket.Tags))
            && (!update.ObjectLock || (bucket.ObjectLock && Equals(update.DefaultRetention, bucket.DefaultRetention)))
            && update.PutDocuments.GetValueOrDefault(setting.Document) == bucket.Documents.GetValueOrDefault(setting.Document);
    }

    // The setting carries over all the same: without it, objects would be stored with less protection than their owner chose.
    private async Task<string?> KeyFaultAsync(string? keyId, CancellationToken cancel)
    {
        string name = KeyName.Of(keyId ?? KeyName.Default);
        if (gate.ImplicitKmsKeys.Contains(name) || name.StartsWith(VaultKeyring.Prefix, StringComparison.Ordinal))
            return null;
        var query = new FindIdentities { Names = { new IdentityName { Kind = IdentityType.IdentityEncryptionKey, Id = name } } };
        IdentityRow key = (await gate.Store.QueryAsync(new Query { FindIdentities = query }, cancel)).Identities[0];
        (string state, string verb) = key.Id.Length == 0 ? ("missing", "add") : ("disabled", "enable");
        return key is { Id.Length: > 0, Inactive: false } ? null
            : $"Its KMS key {name} is {state} in this store, so uploads fail. "
                + $"Before you copy, run 's3d admin encryption-key {verb} --name {ShellText.Word(name)}'.";
    }

    private async Task ExecuteAsync(BucketRow bucket, UpdateBucket update, CancellationToken cancel)
    {
        if (bucket.Id == 0)
        {
            var create = new Predastore.Actors.Metadata.CreateBucket { Name = bucket.Name, Owner = account, Region = gate.Region };
            CommandResult made = await gate.Store.ExecuteAsync(new Command { CreateBucket = create }, cancel);
            StoreResults.Require(made.Code, made.Message);
            update.BucketId = made.Bucket.Id;
        }

        foreach (UpdateBucket part in Split(update))
        {
            CommandResult result = await gate.Store.ExecuteAsync(new Command { UpdateBucket = part }, cancel);
            StoreResults.Require(result.Code, result.Message);
        }
    }

    // Lifecycle rules alone may fill a log entry. They come last, because they delete objects.
    private static UpdateBucket[] Split(UpdateBucket update)
    {
        if (update.CalculateSize() <= CommandSize.DocumentBytesMax || !update.PutDocuments.ContainsKey(LifecycleOf.RulesDocument))
            return [update];
        var lifecycle = new UpdateBucket { Name = update.Name, BucketId = update.BucketId };
        foreach (string name in (string[])[LifecycleOf.ClientDocument, LifecycleOf.RulesDocument])
        {
            lifecycle.PutDocuments[name] = update.PutDocuments[name];
            update.PutDocuments.Remove(name);
        }

        return [update, lifecycle];
    }
}
