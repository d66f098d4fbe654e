using System.IO.Pipelines;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Crypto;

namespace Predastore.Simulation.Tests.Replication;

/// <summary>
/// The store of a node: the real state machine, with bytes in memory. Each call takes time, and fails as a real one may.
/// </summary>
internal sealed class MemoryReplicationStore(ReplicationWorld world, SimNode node) : IReplicationStore
{
    public uint FeatureLevel => FeatureLevels.Max;

    public int BacklogRowsRead { get; private set; }

    private SimCluster Cluster => node.Cluster;

    public async Task<QueryResult> QueryAsync(Query query, CancellationToken cancel)
    {
        await StepAsync(StoreFailure.Unavailable, cancel);
        query.ListBacklog?.Limit = Math.Min(query.ListBacklog.Limit, world.Settings.PageRows);
        query.ListLinked?.Limit = Math.Min(query.ListLinked.Limit, world.Settings.PageRows);
        QueryResult response = Cluster.Answer(query);
        BacklogRowsRead += query.ListBacklog is null ? 0 : response.Links?.Versions.Count ?? 0;
        await StepAsync(StoreFailure.Unavailable, cancel);
        return response;
    }

    public async Task<CommandResult> ExecuteAsync(Command command, CancellationToken cancel)
    {
        command.CreateBucket?.Key ??= new WrappedKey { KeyVersion = 1, Blob = Cluster.Bytes.Key };
        command.TimeMs = node.GetUtcNow().ToUnixTimeMilliseconds();
        command.ChangeLink?.ScanLimit = Math.Min(command.ChangeLink.ScanLimit, world.Settings.PageRows);
        command.ChangeLink?.Sweep = Math.Min(command.ChangeLink.Sweep, world.Settings.PageRows);
        if (world.Strikes(ReplicationTrouble.Store, 10))
            await FailAsync(StoreFailure.Unavailable);

        // What is proposed is applied, also if its node dies or gives up.
        var outcome = new TaskCompletionSource<CommandResult>();
        (Command proposed, int life, bool isLate) =
            (command.Clone(), Cluster.Restores, world.Strikes(ReplicationTrouble.Store, 20));
        world.Clock.After(isLate ? world.Random.Next(20_000) : Delay(), () =>
        {
            if (life == Cluster.Restores && Cluster.Apply(proposed, Cause.Link) is { } result)
                node.After(Delay(), () => outcome.SetResult(result));
        });
        if (isLate)
            await FailAsync(StoreFailure.Unknown);
        try
        {
            return await outcome.Task.WaitAsync(cancel);
        }
        catch (OperationCanceledException error)
        {
            throw new StoreException(StoreFailure.Unknown, "The write may still take effect.", error);
        }
    }

    public async Task<IStagedObject> StageAsync(BucketRow bucket, Stream body, long sizeHint, CancellationToken cancel)
    {
        using var copy = new MemoryStream();
        await body.CopyToAsync(copy, cancel);
        await StepAsync(StoreFailure.Busy, cancel);
        return new Staged(bucket, copy.ToArray());
    }

    public Task<CommandResult> PutAsync(IStagedObject staged, PutVersion put, CancellationToken cancel)
        => ExecuteAsync(Cluster.Bytes.With(put, ((Staged)staged).Bucket, ((Staged)staged).Body), cancel);

    public Task<CommandResult> PutPartAsync(IStagedObject staged, PutPart put, CancellationToken cancel)
        => ExecuteAsync(Cluster.Bytes.With(put, ((Staged)staged).Bucket, ((Staged)staged).Body), cancel);

    public Task<CommandResult> SharePartAsync(SharablePart source, BucketRow target, PutPart put, CancellationToken cancel)
        => throw new NotSupportedException();

    public Task<CommandResult> CopyAsync(IObjectReader source, BucketRow target, PutVersion put, CancellationToken cancel)
        => ExecuteAsync(Cluster.Bytes.With(put, target, ((Reader)source).Body), cancel);

    public Task<IObjectReader> OpenAsync(GetVersion query, CancellationToken cancel) => OpenStoredAsync(query, cancel);

    public async Task<IObjectReader> OpenStoredAsync(GetVersion query, CancellationToken cancel)
    {
        query.WithData = true;
        QueryResult found = await QueryAsync(new Query { GetVersion = query }, cancel);
        if (found.Code != ResultCode.ResultOk)
            return new Reader(this, found, []);
        byte[] body = found.Parts.Count > 0
            ? [.. found.Parts.SelectMany(part => Cluster.Bytes.Of(part.Row.Inline, part.Row.DataId))]
            : Cluster.Bytes.Of(found.Version.Inline, found.Version.DataId);
        return new Reader(this, StoredBytes.Of(found), body);
    }

    public Task<bool> IsReadableAsync(BucketRow bucket, DataRow data, CancellationToken cancel) => Task.FromResult(true);

    public Task<CommandResult> ReplaceDataAsync(BucketRow bucket, DataRow damaged, Stream storedBytes, CancellationToken cancel)
        => throw new NotSupportedException();

    public byte[] Open(BucketRow bucket, InlineData inline) => Cluster.Bytes.Of(inline, ByteString.Empty);

    public InlineData? TrySeal(BucketRow bucket, ReadOnlySpan<byte> body) => Cluster.Bytes.TrySeal(bucket, body);

    private int Delay() => world.Strikes(ReplicationTrouble.Store, 20)
        ? world.Random.Next(3_000)
        : 1 + world.Random.Next(world.Settings.StoreStepMs);

    private async Task StepAsync(StoreFailure failure, CancellationToken cancel)
    {
        await node.DelayAsync(Delay());
        cancel.ThrowIfCancellationRequested();
        if (world.Strikes(ReplicationTrouble.Store, 10))
            await FailAsync(failure);
    }

    private async Task FailAsync(StoreFailure failure)
    {
        await node.DelayAsync(Delay());
        throw new StoreException(failure, $"The store of {Cluster.Name} fails: {failure}.");
    }

    private sealed record Staged(BucketRow Bucket, byte[] Body) : IStagedObject
    {
        public long Size => Body.Length;

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }

    private sealed class Reader(MemoryReplicationStore store, QueryResult found, byte[] body) : IObjectReader
    {
        private ReadOnlyMemory<byte> _range;

        public QueryResult Version => found;

        public byte[] Body => body;

        public InnerKey? Key { get; set; }

        public Task StartAsync(long offset, long length, CancellationToken cancel)
        {
            _range = body.AsMemory((int)offset, (int)length);
            return store.StepAsync(StoreFailure.Damaged, cancel);
        }

        public async Task CopyToAsync(PipeWriter output, CancellationToken cancel)
        {
            await output.WriteAsync(_range[..(_range.Length / 2)], cancel);
            await store.StepAsync(StoreFailure.Damaged, cancel);
            await output.WriteAsync(_range[(_range.Length / 2)..], cancel);
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
