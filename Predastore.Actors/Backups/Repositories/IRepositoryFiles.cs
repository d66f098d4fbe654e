namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// The files of a repository: a folder, or a prefix in a bucket. A name is like <c>packs/NAME</c>. A listing shows every file
/// whose write has returned, and no file is ever seen in part. Thread-safe.
/// </summary>
public interface IRepositoryFiles : IDisposable
{
    /// <summary>As the operator wrote it.</summary>
    string Name { get; }

    /// <summary>Writes a file durably.</summary>
    Task WriteAsync(string file, ReadOnlyMemory<byte> content, CancellationToken cancel);

    /// <summary>Null if there is no such file.</summary>
    Task<byte[]?> ReadAsync(string file, CancellationToken cancel);

    /// <summary>A range, which is shorter where the file ends. Null if there is no such file.</summary>
    Task<byte[]?> ReadAsync(string file, long offset, int length, CancellationToken cancel);

    /// <summary>The files whose names begin with a prefix, in any order.</summary>
    IAsyncEnumerable<StoredFile> ListAsync(string prefix, CancellationToken cancel);

    /// <summary>Deletes a file durably, if it is there.</summary>
    Task DeleteAsync(string file, CancellationToken cancel);

    /// <summary>True if a deleted file is known to keep its space, as in a bucket with versioning.</summary>
    Task<bool> KeepsDeletedAsync(CancellationToken cancel) => Task.FromResult(false);
}

/// <summary>A file in a listing.</summary>
public sealed record StoredFile(string Name, long Bytes, DateTimeOffset Written);

/// <summary>A repository cannot do what was asked. The message says why, and what to do.</summary>
public sealed class RepositoryException(string message) : Exception(message);
