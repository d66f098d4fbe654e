using System.Security.Cryptography;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>A repository in a folder that only its owner may read.</summary>
public sealed class RepositoryFolder(string folder) : IRepositoryFiles
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly FileDisk _disk = new();

    /// <inheritdoc/>
    public string Name => folder;

    /// <summary>True if a folder has a repository.</summary>
    public static bool Is(string folder) => File.Exists(Path.Combine(folder, RepositoryNames.Marker));

    /// <inheritdoc/>
    public async Task WriteAsync(string file, ReadOnlyMemory<byte> content, CancellationToken cancel)
    {
        string path = Path.GetFullPath(Path.Combine(folder, file)), parent = Path.GetDirectoryName(path)!;
        string temporary = $"{path}~{RandomNumberGenerator.GetHexString(8, lowercase: true)}";
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = OwnerOnly;
        Create(parent);
        try
        {
            using (var stream = new FileStream(temporary, options))
            {
                await stream.WriteAsync(content, cancel).ConfigureAwait(false);
                stream.Flush(flushToDisk: true);
            }

            File.Move(temporary, path, overwrite: true);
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
                Path.Combine(folder, file), FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete, bufferSize: 0);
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
        var parent = new DirectoryInfo(Path.Combine(folder, above));
        return (parent.Exists ? parent.EnumerateFileSystemInfos(prefix[above.Length..] + "*") : [])
            .Where(entry => entry.Exists)
            .Select(entry => new StoredFile(above + entry.Name, (entry as FileInfo)?.Length ?? 0, entry.LastWriteTimeUtc))
            .ToAsyncEnumerable();
    }

    /// <inheritdoc/>
    public Task DeleteAsync(string file, CancellationToken cancel)
    {
        string path = Path.GetFullPath(Path.Combine(folder, file));
        File.Delete(path);
        _disk.SyncDirectory(Path.GetDirectoryName(path)!);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
    }

    private void Create(string path)
    {
        if (Directory.Exists(path) || Path.GetDirectoryName(path) is not { } parent)
            return;
        Create(parent);
        if (OperatingSystem.IsWindows())
            Directory.CreateDirectory(path);
        else
            Directory.CreateDirectory(path, OwnerOnly | UnixFileMode.UserExecute);
        _disk.SyncDirectory(parent);
    }
}
