using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Imports;
using Predastore.Http.Admin.Users;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Settings;

namespace Predastore.Http.Migration;

/// <summary>
/// Gives a bucket the versioning and Object Lock configuration of its migration source, at the start and at the cutover.
/// The source never weakens a default retention that the bucket has, unless the administrator asks for that.
/// </summary>
internal static class BucketAlignment
{
    public const string DefaultRetentionKept = "It keeps its default retention, because that of the source is shorter, weaker "
        + "or absent. To change it, put the bucket's Object Lock configuration.";

    private const string ObjectLock = "object-lock";
    private const uint DaysPerYear = 365;

    /// <returns>What does not carry over.</returns>
    public static async Task<List<ImportResult>> ApplyAsync(
        Gate gate, BucketRow bucket, Dictionary<string, string> source, bool replace, CancellationToken cancel)
    {
        bool keeps = !replace && KeepsDefaultRetention(bucket, source);
        var item = new ImportedBucket
        {
            Name = bucket.Name,
            Settings = source.Where(setting => !keeps || setting.Key != ObjectLock).ToDictionary(),
        };
        IReadOnlyList<ImportResult> results =
            await new BucketImport(gate, bucket.Owner, dryRun: false, replace: true).RunAsync(item, cancel);
        List<ImportResult> losses = [.. results.Where(result => result.Outcome == ImportOutcome.Lost)];
        if (keeps)
            losses.Add(ImportResult.Of(item, ImportOutcome.Lost, DefaultRetentionKept));
        if (source.Count == 0 && bucket.Versioning != Versioning.Off)
            losses.Add(ImportResult.Of(item, ImportOutcome.Lost, "It has versioning here, and had none in the old store."));
        if (!source.ContainsKey(ObjectLock) && bucket.ObjectLock)
            losses.Add(ImportResult.Of(item, ImportOutcome.Lost, "It has object lock here, and had none in the old store."));
        return losses;
    }

    /// <summary>True if the Object Lock configuration of the source would weaken the default retention of the bucket.</summary>
    public static bool KeepsDefaultRetention(BucketRow bucket, Dictionary<string, string> source)
    {
        if (bucket.DefaultRetention is not { Mode: not LockMode.LockNone } own
            || !source.TryGetValue(ObjectLock, out string? xml))
            return false;
        var change = new SettingChange(Encoding.UTF8.GetBytes(xml), FeatureLevels.Min) { IsImport = true };
        try
        {
            LockDocument.Change(change);
        }
        catch (S3Exception)
        {
            // The import reports a document that cannot be read, and changes nothing.
            return false;
        }

        return change.Update.DefaultRetention is not { } theirs || theirs.Mode < own.Mode || Days(theirs) < Days(own);
    }

    private static uint Days(DefaultRetention retention) => retention.Days + (retention.Years * DaysPerYear);
}
