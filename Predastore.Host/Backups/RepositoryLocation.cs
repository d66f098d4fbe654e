using Predastore.Actors.Backups.Repositories;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Shards;

namespace Predastore.Host.Backups;

/// <summary>Opens the folder or bucket of a repository.</summary>
internal static class RepositoryLocation
{
    /// <exception cref="StartupException">The name or the variables for a bucket are wrong.</exception>
    public static IRepositoryFiles Open(string name, Func<string, string?> environment, TimeProvider time, TextWriter warnings)
        => BackupBucket.Is(name) ? new BackupBucket(name, environment, time, warnings)
            : name.Length == 0 || name.Contains("://", StringComparison.Ordinal) || File.Exists(name)
                ? throw new StartupException(
                    $"'{name}' is neither a folder nor like s3://BUCKET/PREFIX; name one of these", ExitCode.Usage)
                : new RepositoryFolder(name);

    /// <summary>The place of the schedule. It reads the secret anew, and no variable of the node counts.</summary>
    public static IRepositoryFiles Open(BackupTable table, TimeProvider time, TextWriter? warnings = null)
    {
        var variables = new Dictionary<string, string?>
        {
            [BucketStore.Endpoint] = table.Endpoint,
            [BucketStore.Region] = table.Region,
            [BucketStore.KeyId] = table.KeyId,
            [BucketStore.Secret] = table.SecretFile is { } file ? TextFile.Read(file).Trim() : null,
            [BucketStore.Ca] = table.Ca,
        };
        return Open(table.Repository, variables.GetValueOrDefault, time, warnings ?? TextWriter.Null);
    }

    /// <summary>The warning after a prune whose deletes free no space.</summary>
    public static string RetentionWarning(string name, long bytes)
        => $"{name} is in a bucket with versioning, so deletes only add delete markers and {StatusTable.Bytes(bytes)} stay "
            + "stored; give the bucket a lifecycle rule that expires noncurrent versions";

    /// <summary>A message about a bucket, with the keys of the cluster file in place of the variables.</summary>
    public static string ForTable(string text) => text
        .Replace(BucketStore.Endpoint, "[backup] endpoint", StringComparison.Ordinal)
        .Replace(BucketStore.Secret, "a secret in [backup] secret_file", StringComparison.Ordinal)
        .Replace(BucketStore.Ca, "[backup] ca", StringComparison.Ordinal);
}
