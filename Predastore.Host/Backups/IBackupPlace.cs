using Predastore.Host.Config;

namespace Predastore.Host.Backups;

/// <summary>Where the files of one backup are: a folder, or a prefix in a bucket.</summary>
internal interface IBackupPlace : IDisposable
{
    /// <summary>As the operator wrote it.</summary>
    string Name { get; }

    /// <exception cref="StartupException">The name or the variables for a bucket are wrong.</exception>
    static IBackupPlace Open(string name, Func<string, string?> environment, TimeProvider time, TextWriter warnings)
        => BackupBucket.Is(name) ? new BackupBucket(name, environment, time, warnings) : new BackupFolder(name);

    /// <summary>True if a new backup would overwrite nothing here.</summary>
    Task<bool> IsFreeAsync(CancellationToken cancel);

    /// <summary>Writes a new file, durably.</summary>
    Task WriteAsync(string file, ReadOnlyMemory<byte> content, CancellationToken cancel);

    /// <summary>Null if there is no such file.</summary>
    Task<byte[]?> ReadAsync(string file, CancellationToken cancel);
}
