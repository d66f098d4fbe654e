using System.Security.Cryptography;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// Backup files in a local directory that only its owner may read. Each file is written under a temporary name, synced and then
/// renamed, so that a crash never leaves a partial file.
/// </summary>
public sealed class RepositoryDirectory(string directory) : IRepositoryFiles
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly FileDisk _disk = new();

    /// <inheritdoc/>
    public string Name => directory;

    /// <summary>False to fail a write with an <see cref="IOException"/> if the file exists.</summary>
    public bool Overwrites { get; init; } = true;

    /// <summary>False to create missing parents of the directory with the default mode, and not for the owner only.</summary>
    public bool HasPrivateParents { get; init; } = true;

    /// <summary>True if a directory holds a repository.</summary>
    public static bool Is(string directory) => File.Exists(Path.Combine(directory, RepositoryNames.Marker));

    /// <inheritdoc/>
    public async Task WriteAsync(string file, ReadOnlyMemory<byte> content, CancellationToken cancel)
    {
        string path = Path.GetFullPath(Path.Combine(directory, file)), parent = Path.GetDirectoryName(path)!;
        string temporary = $"{path}~{RandomNumberGenerator.GetHexString(8, lowercase: true)}";
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = OwnerOnly;
        CreateDirectory(parent, isPrivate: true);
        try
        {
            using (var stream = new FileStream(temporary, options))
            {
                await stream.WriteAsync(content, cancel).ConfigureAwait(false);
                stream.Flush(flushToDisk: true);
            }

            File.Move(temporary, path, Overwrites);
            _disk.SyncDirectory(parent);
        }
        finally
        {
            File.Delete(temporary);
        }
    }

    /// <inheritdoc/>
    public Task<byte[]?> ReadAsync(string file, CancellationToken cancel) => ReadAsync(file, 0, 1 << 30, cancel);

    /// <inheritdoc/>
    public async Task<byte[]?> ReadAsync(string file, long offset, int length, CancellationToken cancel)
    {
        try
        {
            using var stream = new FileStream(
                Path.Combine(directory, file), FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete, bufferSize: 0);
            byte[] bytes = new byte[Math.Clamp(stream.Length - offset, 0, length)];
            stream.Position = offset;
            await stream.ReadExactlyAsync(bytes, cancel).ConfigureAwait(false);
            return bytes;
        }
        catch (IOException error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<StoredFile> ListAsync(string prefix, CancellationToken cancel)
    {
        string above = prefix[..(prefix.LastIndexOf('/') + 1)];
        var parent = new DirectoryInfo(Path.Combine(directory, above));
        return (parent.Exists ? parent.EnumerateFileSystemInfos(prefix[above.Length..] + "*") : [])
            .Where(entry => entry.Exists)
            .Select(entry => new StoredFile(above + entry.Name, (entry as FileInfo)?.Length ?? 0, entry.LastWriteTimeUtc))
            .ToAsyncEnumerable();
    }

    /// <inheritdoc/>
    public Task DeleteAsync(string file, CancellationToken cancel)
    {
        string path = Path.GetFullPath(Path.Combine(directory, file));
        File.Delete(path);
        _disk.SyncDirectory(Path.GetDirectoryName(path)!);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
    }

    private void CreateDirectory(string path, bool isPrivate)
    {
        if (Directory.Exists(path) || Path.GetDirectoryName(path) is not { } parent)
            return;
        CreateDirectory(parent, HasPrivateParents);
        if (OperatingSystem.IsWindows() || !isPrivate)
            Directory.CreateDirectory(path);
        else
            Directory.CreateDirectory(path, OwnerOnly | UnixFileMode.UserExecute);
        _disk.SyncDirectory(parent);
    }
}
