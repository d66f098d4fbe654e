using Predastore.Host.Files;

namespace Predastore.Host.Backups;

/// <summary>A backup in a folder that only its owner may read.</summary>
internal sealed class BackupFolder(string folder) : IBackupPlace
{
    public string Name => folder;

    /// <summary>True if a backup was begun in a folder.</summary>
    public static bool Is(string folder) => BackupWriter.Marks.Any(file => File.Exists(Path.Combine(folder, file)));

    public Task<bool> IsFreeAsync(CancellationToken cancel) => Task.FromResult(!Path.Exists(folder));

    public Task WriteAsync(string file, ReadOnlyMemory<byte> content, CancellationToken cancel)
    {
        PrivateFile.CreateFolder(folder);
        PrivateFile.WriteNew(Path.Combine(folder, file), content.Span);
        return Task.CompletedTask;
    }

    public async Task<byte[]?> ReadAsync(string file, CancellationToken cancel)
    {
        try
        {
            return await File.ReadAllBytesAsync(Path.Combine(folder, file), cancel);
        }
        catch (IOException error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    public void Dispose()
    {
    }
}
