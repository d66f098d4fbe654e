using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Tests.Objects;
using Predastore.Http.Tests.Door;

namespace Predastore.Http.Tests.Replication.S3;

/// <summary>A store as the sender of a stream uses it, with a step before and after each call. No row has inline bytes.</summary>
internal sealed class SendingStore(ModelStore store) : NoStore, IReplicationStore
{
    public Func<string, Task> Step { get; set; } = _ => Task.CompletedTask;

    /// <summary>Takes the bytes of a repair.</summary>
    public Func<Stream, Task<CommandResult>> Replace { get; set; } = _ => throw new NotSupportedException();

    public override uint FeatureLevel => store.FeatureLevel;

    public override Task<QueryResult> QueryAsync(Query query, CancellationToken cancel)
        => CallAsync("query", () => store.QueryAsync(query, cancel));

    public override Task<CommandResult> ExecuteAsync(Command command, CancellationToken cancel)
        => CallAsync("command", () => store.ExecuteAsync(command, cancel));

    public override Task<IObjectReader> OpenAsync(GetVersion query, CancellationToken cancel)
        => CallAsync("open", () => store.OpenAsync(query, cancel));

    public Task<IObjectReader> OpenStoredAsync(GetVersion query, CancellationToken cancel) => store.OpenAsync(query, cancel);

    public Task<bool> IsReadableAsync(BucketRow bucket, DataRow data, CancellationToken cancel) => Task.FromResult(true);

    public Task<CommandResult> ReplaceDataAsync(BucketRow bucket, DataRow damaged, Stream storedBytes, CancellationToken cancel)
        => Replace(storedBytes);

    public byte[] Open(BucketRow bucket, InlineData inline) => throw new NotSupportedException();

    public InlineData? TrySeal(BucketRow bucket, ReadOnlySpan<byte> body) => throw new NotSupportedException();

    private async Task<T> CallAsync<T>(string what, Func<Task<T>> call)
    {
        await Step($"before {what}");
        T result = await call();
        await Step($"after {what}");
        return result;
    }
}
