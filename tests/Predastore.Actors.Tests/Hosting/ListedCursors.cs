using Predastore.Actors.Hosting;

namespace Predastore.Actors.Tests.Hosting;

/// <summary>The cursor of one job, with all values that it has had.</summary>
internal sealed class ListedCursors : IJobCursors
{
    public List<string> Written { get; } = [];

    public Task<string> ReadAsync(string name, CancellationToken cancel) => Task.FromResult(Written.LastOrDefault(""));

    public Task WriteAsync(string name, string cursor, CancellationToken cancel)
    {
        Written.Add(cursor);
        return Task.CompletedTask;
    }
}
