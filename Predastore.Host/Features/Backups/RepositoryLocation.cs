using Predastore.Actors.Backups.Repositories;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Terminal;

namespace Predastore.Host.Features.Backups;

/// <summary>
/// Opens the directory or bucket of a repository or a full backup. It throws <see cref="StartupException"/> if the location or
/// the settings for a bucket are invalid.
/// </summary>
internal static class RepositoryLocation
{
    /// <summary>A repository that a command names. The variables of the AWS tools configure a bucket.</summary>
    public static IRepositoryFiles Open(string location, CommandContext context)
        => BackupBucket.Is(location) ? OpenBucket(location, context) : OpenDirectory(location);

    /// <summary>The repository of the schedule. It reads the secret file again, and ignores the node's environment.</summary>
    public static IRepositoryFiles Open(BackupTable table, TimeProvider time, Action<string> warn)
        => BackupBucket.Is(table.Repository)
            ? new BackupBucket(table.Repository, BucketStoreSettings.From(table), time, warn)
            : OpenDirectory(table.Repository);

    /// <summary>A full backup (<c>--out</c>). In a directory, a second backup that races with the first one fails.</summary>
    public static IRepositoryFiles OpenFullBackup(string location, CommandContext context)
        => BackupBucket.Is(location)
            ? OpenBucket(location, context)
            : new RepositoryDirectory(location) { Overwrites = false, HasPrivateParents = false };

    /// <summary>The warning after a prune whose deletes free no space.</summary>
    public static string RetentionWarning(string name, long bytes)
        => $"{name} is in a bucket with versioning, so deletes only add delete markers and {StatusTable.Bytes(bytes)} remain "
            + "stored; give the bucket a lifecycle rule that expires noncurrent versions";

    private static BackupBucket OpenBucket(string location, CommandContext context)
    {
        if (!BackupTable.IsBucketAndPrefix(location))
        {
            throw new StartupException(
                $"{location} needs a bucket and a prefix; write it like s3://backups/monday", ExitCode.Usage);
        }

        TextWriter warnings = TextWriter.Synchronized(context.Error);
        return new BackupBucket(
            location, BucketStoreSettings.From(location, context.Environment), context.Time,
            text => warnings.WriteLine($"s3d: warning: {text}"));
    }

    private static RepositoryDirectory OpenDirectory(string location)
    {
        if (location.Length == 0 || location.Contains("://", StringComparison.Ordinal) || File.Exists(location))
            throw new StartupException($"'{location}' is neither a directory nor s3://BUCKET/PREFIX", ExitCode.Usage);
        return new RepositoryDirectory(location);
    }
}
