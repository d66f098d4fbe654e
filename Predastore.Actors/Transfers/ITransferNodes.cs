using Google.Protobuf;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Transfers;

/// <summary>Runs one kind of transfer on a worker, and returns its result.</summary>
/// <param name="task">What the leader asks for.</param>
/// <param name="throttle">Waits until the leader allows that many bytes. One call at a time.</param>
/// <param name="cancel">Ends when the leader has given the transfer up, or is silent.</param>
/// <exception cref="TransferException">The transfer has failed.</exception>
public delegate Task<ByteString> TransferHandler(
    ByteString task, Func<long, CancellationToken, Task> throttle, CancellationToken cancel);

/// <summary>The nodes among which the leader spreads the data of replication and migration. Thread-safe.</summary>
public interface ITransferNodes
{
    uint Self { get; }

    /// <summary>The nodes that may get a transfer now, which can include this one.</summary>
    IReadOnlyList<uint> Workers();

    /// <summary>Opens an exchange with the <see cref="TransferWorker"/> of another node.</summary>
    ValueTask<MessageExchange> OpenAsync(uint node, CancellationToken cancel);

    /// <summary>Lets this node run a kind of transfer for the leader.</summary>
    void Serve(TransferKind kind, TransferHandler handler);

    /// <summary>Reports that a node gets no transfers of a remote for some time.</summary>
    void OnSuspended(uint node, string remote, TimeSpan time, string reason);
}
