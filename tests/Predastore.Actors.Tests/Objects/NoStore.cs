using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Tests.Objects;

/// <summary>A store that supports nothing. A test overrides the calls that it expects.</summary>
internal class NoStore : IObjectStore
{
    public virtual uint FeatureLevel { get; set; } = 1;

    public virtual Task<QueryResult> QueryAsync(Query query, CancellationToken cancel) => throw new NotSupportedException();

    public virtual Task<CommandResult> ExecuteAsync(Command command, CancellationToken cancel) => Unused();

    public virtual Task<IObjectReader> OpenAsync(GetVersion query, CancellationToken cancel) => throw new NotSupportedException();

    public Task<IStagedObject> StageAsync(BucketRow bucket, Stream body, long sizeHint, CancellationToken cancel)
        => throw new NotSupportedException();

    public Task<CommandResult> PutAsync(IStagedObject staged, PutVersion put, CancellationToken cancel) => Unused();

    public Task<CommandResult> PutPartAsync(IStagedObject staged, PutPart put, CancellationToken cancel) => Unused();

    public Task<CommandResult> SharePartAsync(SharablePart source, BucketRow target, PutPart put, CancellationToken cancel)
        => Unused();

    public Task<CommandResult> CopyAsync(IObjectReader source, BucketRow target, PutVersion put, CancellationToken cancel)
        => Unused();

    private static Task<CommandResult> Unused() => throw new NotSupportedException();
}
