using Predastore.Http.Admin.Users;

namespace Predastore.Host.Commands.Admin.Identities;

/// <summary>What an import did, or would do, for people.</summary>
internal static class ImportReport
{
    /// <summary>Writes names by kind, and a line for each thing that differs or does not carry over.</summary>
    public static void Write(
        TextWriter to, IReadOnlyList<ImportResult> results, IReadOnlyList<ImportedBucket> buckets, bool dryRun)
    {
        if (dryRun)
            to.WriteLine("This is a dry run: nothing has changed.");
        Names(dryRun ? "Would be created" : "Created", ImportOutcome.Made);
        Reasons(dryRun ? "Would be replaced" : "Replaced", ImportOutcome.Replaced);
        Names("Already present", ImportOutcome.Same);
        Reasons("Already present but different. These are kept, and also apply to imported users. --replace overwrites them with MinIO's", ImportOutcome.Differs);
        Reasons("Not imported", ImportOutcome.Lost);
        if (results.Any(result => result.Note is not null))
            to.WriteLine("To review:");
        foreach (ImportResult result in results.Where(result => result.Note is not null))
            to.WriteLine($"  {result.Kind} {Clean(result.Name)}: {Clean(result.Note!)}");
        if (results.Where(result => result.IgnoresPublicAcls).Select(result => Clean(result.Name)).ToArray() is [_, ..] ignoring)
        {
            to.WriteLine($"These buckets {(dryRun ? "would " : "")}ignore public ACLs, as in MinIO (IgnorePublicAcls): "
                + string.Join(", ", ignoring));
        }

        // The export does not say how much a bucket holds.
        HashSet<string> changed = [.. results
            .Where(result => result is { Kind: "bucket", Outcome: ImportOutcome.Made or ImportOutcome.Replaced })
            .Select(result => result.Name)];
        if (buckets.Where(bucket => bucket.QuotaBytes > 0 && changed.Contains(bucket.Name)).ToArray() is { Length: > 0 } limited)
        {
            to.WriteLine("A bucket that exceeds its quota in MinIO cannot be copied completely. "
                + "Import with --no-quotas, or use 's3d admin quota remove':");
            foreach (ImportedBucket bucket in limited)
                to.WriteLine($"  bucket {Clean(bucket.Name)}: {bucket.QuotaBytes:N0} bytes");
        }

        void Names(string title, ImportOutcome outcome)
        {
            if (results.All(result => result.Outcome != outcome))
                return;
            to.WriteLine($"{title}:");
            foreach (IGrouping<string, ImportResult> kind in results.Where(result => result.Outcome == outcome).GroupBy(result => result.Kind))
                to.WriteLine($"  {kind.Key} ({kind.Count()}): {string.Join(", ", kind.Select(result => Clean(result.Name)))}");
        }

        void Reasons(string title, ImportOutcome outcome)
        {
            if (results.All(result => result.Outcome != outcome))
                return;
            to.WriteLine($"{title}:");
            foreach (ImportResult result in results.Where(result => result.Outcome == outcome))
                to.WriteLine($"  {result.Kind} {Clean(result.Name)}: {Clean(result.Reason ?? "")}");
        }
    }

    // Names come from another store, and a terminal obeys control characters.
    private static string Clean(string text) => string.Concat(text.Select(one => char.IsControl(one) ? '?' : one));
}
