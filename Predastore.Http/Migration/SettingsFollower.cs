using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Imports;
using Predastore.Http.Admin.Users;
using Predastore.Http.Requests;
using Predastore.Http.Settings;

namespace Predastore.Http.Migration;

/// <summary>
/// Brings the settings of a migrating bucket up to date with its source, each on its own. A setting that the source has removed
/// is a change like any other. Invariant: afterwards the bucket has every change of the source, or a result
/// <see cref="ImportResult.IsDisputed"/>. Versioning and Object Lock belong to <see cref="BucketAlignment"/>.
/// </summary>
internal sealed class SettingsFollower(Gate gate, SourceBucket source)
{
    private const string Policy = "policy";

    // Those that can open a bucket or delete its objects.
    private static readonly string[] Dangerous = [Policy, "lifecycle", "cors"];
    private static readonly string[] Names = [.. Dangerous, "tagging", "encryption", BucketImport.QuotaName];

    private readonly MigrationRecords _records = new(gate);

    /// <summary>The settings that a bucket has, and that a source with a complete export lacks.</summary>
    public static string[] Surplus(BucketRow bucket, ImportedBucket item)
        => [.. Names.Where(name => SourceText(item, name).Length == 0 && LocalText(bucket, name).Length > 0)];

    /// <summary>The facts with which a migration starts, once the settings have been imported.</summary>
    public async Task<IReadOnlyDictionary<string, string>> FirstFactsAsync(BucketRow bucket, CancellationToken cancel)
    {
        var basis = new ImportBasis([]);
        foreach (string name in Names)
        {
            // An earlier import or migration may have brought it, and the source may have taken it away since.
            string ours = LocalText(bucket, name);
            bool mayBeStale = ours.Length > 0 && Dangerous.Contains(name) && (name != Policy || source.IsMinio);
            basis.Takes(
                name, TextOf(name), ours, await HasAsync(bucket, name, cancel),
                mayBeStale ? ImportVerdict.Dispute : ImportVerdict.Keep);
        }

        return basis.Facts;
    }

    /// <summary>Returns a result for each setting that it has changed or that is in dispute.</summary>
    public async Task<List<ImportResult>> RunAsync(MigrationRow migration, bool replace, CancellationToken cancel)
    {
        if (await _records.BucketAsync(migration.Bucket, cancel) is not { } bucket)
            return [];
        var basis = new ImportBasis(migration.Settings) { IsOfSource = true };
        List<ImportResult> results = [];
        foreach (string name in Names)
        {
            if (await FollowAsync(bucket, name, basis, replace, cancel) is { } result)
                results.Add(result);
        }

        if (gate.Store.FeatureLevel >= Feature.SafeMigrations && !basis.Facts.ToHashSet().SetEquals(migration.Settings))
        {
            var change = new ChangeMove { Bucket = bucket.Name, Settings = { basis.Facts.ToDictionary() } };
            await _records.ChangeAsync(change, "NoteMove", cancel);
        }

        return results;
    }

    private static string SourceText(ImportedBucket item, string name) => name switch
    {
        Policy => item.Policy,
        BucketImport.QuotaName => item.QuotaBytes > 0 ? $"{item.QuotaBytes}" : null,
        _ => item.Settings.GetValueOrDefault(name),
    } ?? "";

    private static string LocalText(BucketRow bucket, string name) => name switch
    {
        BucketImport.QuotaName => bucket.Quota is { Bytes: > 0 and var bytes } ? $"{bytes}" : "",
        "tagging" => string.Join('\0', bucket.Tags.Select(tag => $"{tag.Name}\0{tag.Value}")),
        _ => bucket.Documents.TryGetValue(BucketSettings.Find(name)!.Document, out ByteString? text) ? text.ToStringUtf8() : "",
    };

    private string TextOf(string name)
        => name == Policy && source.ForeignPolicy is { } foreign ? foreign : SourceText(source.Item, name);

    private async Task<ImportResult?> FollowAsync(
        BucketRow bucket, string name, ImportBasis basis, bool replace, CancellationToken cancel)
    {
        (string theirs, string ours) = (TextOf(name), LocalText(bucket, name));
        if (source.Unread.Contains(name))
        {
            bool mayBeRemoved = ours.Length > 0 && Dangerous.Contains(name) && basis.MayHaveHad(name);
            return mayBeRemoved ? Dispute("cannot be read at the source") : null;
        }

        // Without a policy the bucket is private, whatever a policy that cannot be migrated says.
        bool isForeign = name == Policy && source.ForeignPolicy is not null;
        if (isForeign && ours.Length == 0)
        {
            basis.Disagree(name, theirs);
            return null;
        }

        ImportVerdict withoutFacts = theirs.Length == 0 ? VerdictOnSurplus(name, ours) : ImportVerdict.Dispute;
        bool isSame = await HasAsync(bucket, name, cancel);
        bool takes = basis.Takes(name, theirs, ours, isSame, withoutFacts);

        // --replace leaves alone what the source has never had.
        bool overwrites = replace && !isSame && !isForeign && (theirs.Length > 0 || basis.IsInDispute(name));
        if (!takes && !overwrites)
            return basis.IsInDispute(name) ? Dispute("differs, and may have been changed in both stores") : null;
        if (isForeign)
            return Dispute("has changed at the source, and cannot be migrated");
        IReadOnlyList<ImportResult> results =
            await new BucketImport(gate, bucket.Owner, dryRun: false, replace: true).RunAsync(Only(name), cancel);
        if (results[0].Outcome != ImportOutcome.Replaced || await _records.BucketAsync(bucket.Name, cancel) is not { } changed)
            return Dispute($"cannot be changed as at the source. {results[^1].Reason?.TrimEnd('.')}");
        basis.Agree(name, theirs, LocalText(changed, name));
        string done = theirs.Length == 0 ? "removed" : "changed";
        return results[0] with { Reason = $"Its setting {name} was {done}, as at the source." };

        ImportResult Dispute(string problem)
        {
            if (!source.Unread.Contains(name))
                basis.Dispute(name);
            return ImportResult.Of(source.Item, ImportOutcome.Differs, $"Its setting {name} {problem}.")
                with
            { IsDisputed = true };
        }
    }

    // A migration that began below feature level 7 has no facts. A removal that only restricts is taken all the same.
    private ImportVerdict VerdictOnSurplus(string name, string ours) => name switch
    {
        Policy when !source.IsMinio => ImportVerdict.Keep,
        Policy when ours.Contains("Deny", StringComparison.Ordinal) => ImportVerdict.Dispute,
        _ => Dangerous.Contains(name) ? ImportVerdict.Take : ImportVerdict.Keep,
    };

    private async Task<bool> HasAsync(BucketRow bucket, string name, CancellationToken cancel)
    {
        if (SourceText(source.Item, name).Length == 0)
            return TextOf(name).Length + LocalText(bucket, name).Length == 0;
        IReadOnlyList<ImportResult> results =
            await new BucketImport(gate, bucket.Owner, dryRun: true, replace: false).RunAsync(Only(name), cancel);
        return results[0].Outcome == ImportOutcome.Same && !results.Any(result => result.IsDisputed);
    }

    private ImportedBucket Only(string name) => new()
    {
        Name = source.Item.Name,
        Policy = name == Policy ? source.Item.Policy : null,
        QuotaBytes = name == BucketImport.QuotaName ? source.Item.QuotaBytes : 0,
        Settings = source.Item.Settings.Where(setting => setting.Key == name).ToDictionary(),
        Removed = TextOf(name).Length == 0 ? [name] : [],
    };
}
