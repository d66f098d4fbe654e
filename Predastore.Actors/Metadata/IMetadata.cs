namespace Predastore.Actors.Metadata;

/// <summary>
/// One way to the metadata group: the replica of this process, or the nearest other one. Thread-safe.
/// </summary>
public interface IMetadata
{
    /// <summary>What the replica of this process has applied; null if it has none that answers now.</summary>
    MetadataNews? News => null;

    /// <summary>The log index that this replica has applied; 0 in the same case.</summary>
    ulong AppliedIndex => 0;

    /// <summary>The newest ring that this process has heard of; 0 for none.</summary>
    ulong RingEpoch => News?.RingEpoch ?? 0;

    /// <summary>
    /// Proposes the command as it stands and waits until it is applied.
    /// </summary>
    /// <exception cref="StoreException">
    /// <see cref="StoreFailure.Unavailable"/>: certainly not proposed. <see cref="StoreFailure.Unknown"/>: it may still be applied.
    /// <see cref="StoreFailure.Full"/>: certainly not proposed, for it grows and there is no space.
    /// </exception>
    Task<CommandResult> ProposeAsync(Command command, TimeSpan timeout, CancellationToken cancel);

    /// <summary>A linearizable query.</summary>
    /// <exception cref="StoreException">No replica could answer in time.</exception>
    Task<QueryResult> QueryAsync(Query query, TimeSpan timeout, CancellationToken cancel);
}
