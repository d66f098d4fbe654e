using Predastore.Actors.Backups.Repositories;

namespace Predastore.Actors.MetadataCopies;

/// <summary>
/// Adapts a copy to the subset of <see cref="IRepositoryFiles"/> that <see cref="LayerWriter"/> and <see cref="LayerReader"/>
/// use.
/// </summary>
internal sealed class LayerFiles(string name) : IRepositoryFiles
{
    public string Name => name;

    public Func<string, ReadOnlyMemory<byte>, Task> Write { get; init; } = static (_, _) => throw new NotSupportedException();

    public Func<string, long, int, byte[]?> Read { get; init; } = static (_, _, _) => throw new NotSupportedException();

    public Task WriteAsync(string file, ReadOnlyMemory<byte> content, CancellationToken cancel) => Write(file, content);

    public Task<byte[]?> ReadAsync(string file, long offset, int length, CancellationToken cancel)
        => Task.FromResult(Read(file, offset, length));

    public Task<byte[]?> ReadAsync(string file, CancellationToken cancel) => throw new NotSupportedException();

    public IAsyncEnumerable<StoredFile> ListAsync(string prefix, CancellationToken cancel) => throw new NotSupportedException();

    public Task DeleteAsync(string file, CancellationToken cancel) => throw new NotSupportedException();

    public void Dispose()
    {
    }
}
