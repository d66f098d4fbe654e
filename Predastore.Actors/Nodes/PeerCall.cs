using Predastore.Shards.Protocol;

namespace Predastore.Actors.Nodes;

/// <summary>A request to another node that may be down.</summary>
internal static class PeerCall
{
    /// <summary>Null if the node cannot be reached, refuses, sends a damaged response, or takes too long.</summary>
    public static async Task<T?> TryAsync<T>(Func<CancellationToken, Task<T?>> call, TimeSpan timeout, CancellationToken cancel)
        where T : class
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(timeout);
        try
        {
            return await call(limit.Token).ConfigureAwait(false);
        }
        catch (Exception error) when (error is IOException or ShardException
            || (error is OperationCanceledException && !cancel.IsCancellationRequested))
        {
            // InvalidProtocolBufferException is an IOException.
            return null;
        }
    }
}
