namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// The storage of a repository or a full backup: a directory, or a prefix in a bucket. File names look like <c>packs/NAME</c>.
/// Writes are atomic, and a listing shows every file whose write has returned. Thread-safe.
/// </summary>
public interface IRepositoryFiles : IDisposable
{
    /// <summary>The location, as the operator specified it.</summary>
    string Name { get; }

    /// <summary>Writes a file durably.</summary>
    Task WriteAsync(string file, ReadOnlyMemory<byte> content, CancellationToken cancel);

    /// <summary>Null if there is no such file.</summary>
    Task<byte[]?> ReadAsync(string file, CancellationToken cancel);

    /// <summary>Reads a range, or less if the file ends earlier. Null if there is no such file.</summary>
    Task<byte[]?> ReadAsync(string file, long offset, int length, CancellationToken cancel);

    /// <summary>The files whose names begin with a prefix, in any order.</summary>
    IAsyncEnumerable<StoredFile> ListAsync(string prefix, CancellationToken cancel);

    /// <summary>Deletes a file durably, if it exists.</summary>
    Task DeleteAsync(string file, CancellationToken cancel);

    /// <summary>True if a deleted file is known to keep its space, as in a bucket with versioning.</summary>
    Task<bool> KeepsDeletedAsync(CancellationToken cancel) => Task.FromResult(false);
}

/// <summary>A file in a listing.</summary>
public sealed record StoredFile(string Name, long Bytes, DateTimeOffset Written);

/// <summary>A repository cannot do what was asked. The message says why, and what to do.</summary>
public sealed class RepositoryException(string message) : Exception(message);
