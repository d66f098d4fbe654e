using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Backups.Repositories;

namespace Predastore.Actors.Tests.Backups;

/// <summary>A repository in memory, as one process sees it.</summary>
internal sealed class MemoryFiles : IRepositoryFiles
{
    private long _readBytes;

    public ConcurrentDictionary<string, (byte[] Bytes, DateTimeOffset Written)> All { get; init; } = [];

    public FakeTimeProvider Time { get; init; } = new();

    /// <summary>Runs before each call, with words like "write packs/NAME". It may throw, or let others work.</summary>
    public Func<string, Task> Before { get; init; } = _ => Task.CompletedTask;

    /// <summary>True to claim that deleted files keep their space.</summary>
    public bool HasVersioning { get; set; }

    public string Name => "memory";

    public long ReadBytes => _readBytes;

    public long Bytes => All.Values.Sum(file => (long)file.Bytes.Length);

    /// <summary>The same files for another process.</summary>
    public MemoryFiles With(Func<string, Task> before) => new() { All = All, Time = Time, Before = before };

    public string[] In(string directory)
        => [.. All.Keys.Where(name => name.StartsWith(directory, StringComparison.Ordinal)).Order()];

    public async Task WriteAsync(string file, ReadOnlyMemory<byte> content, CancellationToken cancel)
    {
        await Before($"write {file}");
        Xunit.Assert.True(All.TryAdd(file, (content.ToArray(), Time.GetUtcNow())), $"{file} is written twice");
    }

    public Task<byte[]?> ReadAsync(string file, CancellationToken cancel) => ReadAsync(file, 0, int.MaxValue, cancel);

    public async Task<byte[]?> ReadAsync(string file, long offset, int length, CancellationToken cancel)
    {
        await Before($"read {file}");
        if (!All.TryGetValue(file, out var found))
            return null;
        byte[] range = found.Bytes[(int)Math.Min(offset, found.Bytes.Length)..(int)Math.Min(offset + length, found.Bytes.Length)];
        Interlocked.Add(ref _readBytes, range.Length);
        return range;
    }

    public async IAsyncEnumerable<StoredFile> ListAsync(
        string prefix, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancel)
    {
        await Before($"list {prefix}");
        foreach (var (name, file) in All.ToArray().Where(file => file.Key.StartsWith(prefix, StringComparison.Ordinal)))
            yield return new StoredFile(name, file.Bytes.Length, file.Written);
    }

    public async Task DeleteAsync(string file, CancellationToken cancel)
    {
        await Before($"delete {file}");
        All.TryRemove(file, out _);
    }

    public Task<bool> KeepsDeletedAsync(CancellationToken cancel) => Task.FromResult(HasVersioning);

    public void Dispose()
    {
    }
}
