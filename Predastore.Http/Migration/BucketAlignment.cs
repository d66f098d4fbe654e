using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Imports;
using Predastore.Http.Admin.Users;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Settings;

namespace Predastore.Http.Migration;

/// <summary>
/// Copies the versioning and Object Lock configuration from the source to a bucket, at the start of a migration and again at the
/// cutover. The source never weakens the bucket's default retention, unless the administrator asks for that.
/// </summary>
internal static class BucketAlignment
{
    public const string DefaultRetentionKept = "It keeps its default retention, because the source's is shorter, weaker or "
        + "absent. To change it, put the bucket's Object Lock configuration.";

    private const string ObjectLock = "object-lock";
    private const uint DaysPerYear = 365;

    /// <returns>The settings that could not be migrated.</returns>
    public static async Task<List<ImportResult>> ApplyAsync(
        Gate gate, BucketRow bucket, Dictionary<string, string> source, bool replace, CancellationToken cancel)
    {
        bool keepsRetention = !replace && KeepsDefaultRetention(bucket, source);
        var item = new ImportedBucket
        {
            Name = bucket.Name,
            Settings = source.Where(setting => !keepsRetention || setting.Key != ObjectLock).ToDictionary(),
        };
        IReadOnlyList<ImportResult> results =
            await new BucketImport(gate, bucket.Owner, dryRun: false, replace: true).RunAsync(item, cancel);
        List<ImportResult> losses = [.. results.Where(result => result.Outcome == ImportOutcome.Lost)];
        if (keepsRetention)
            losses.Add(ImportResult.Of(item, ImportOutcome.Lost, DefaultRetentionKept));
        if (source.Count == 0 && bucket.Versioning != Versioning.Off)
            losses.Add(ImportResult.Of(item, ImportOutcome.Lost,
                "It has versioning on this cluster, but had none in the source."));
        if (!source.ContainsKey(ObjectLock) && bucket.ObjectLock)
            losses.Add(ImportResult.Of(item, ImportOutcome.Lost,
                "It has Object Lock on this cluster, but had none in the source."));
        return losses;
    }

    /// <summary>True if the Object Lock configuration of the source would weaken the default retention of the bucket.</summary>
    public static bool KeepsDefaultRetention(BucketRow bucket, Dictionary<string, string> source)
    {
        if (bucket.DefaultRetention is not { Mode: not LockMode.LockNone } current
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

        return change.Update.DefaultRetention is not { } incoming || incoming.Mode < current.Mode
            || Days(incoming) < Days(current);
    }

    private static uint Days(DefaultRetention retention) => retention.Days + (retention.Years * DaysPerYear);
}
