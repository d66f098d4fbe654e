using Akka.Streams;
using Akka.Streams.Dsl;

namespace Predastore.Actors.Objects;

/// <summary>
/// The graph of one upload, fused into one island: source -> fan-out -> one sink for each shard. Bounded: one batch in the
/// source, and three in the slowest sink. The sinks start their sends on the island's thread, so a send must not block.
/// </summary>
internal static class UploadGraph
{
    /// <summary>
    /// Runs the graph until every stage, and every read, seal and send of it, has ended. Throws what the body threw; the failures of
    /// single shards are in <paramref name="targets"/>.
    /// </summary>
    /// <param name="materializer">The system's shared materializer.</param>
    /// <param name="first">A batch already filled, emitted first.</param>
    /// <param name="encoder">Gives the batches after it.</param>
    /// <param name="targets">The shards that were opened.</param>
    /// <param name="quorum">Shards below which it makes no sense to go on.</param>
    /// <param name="cancel">Ends the upload.</param>
    public static async Task RunAsync(
        IMaterializer materializer, ShardBatch first, BatchEncoder encoder,
        IReadOnlyList<ShardTarget> targets, int quorum, CancellationToken cancel)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var source = new BatchSource(first, encoder, ending.Token);
        IRunnableGraph<Akka.NotUsed> graph = RunnableGraph.FromGraph(GraphDsl.Create(builder =>
        {
            UniformFanOutShape<ShardBatch, ShardBatch> fanOut = builder.Add(new ShardFanOut(targets.Count, quorum));
            builder.From(builder.Add(source)).To(fanOut.In);
            for (int i = 0; i < targets.Count; i++)
                builder.From(fanOut.Out(i)).To(builder.Add(new ShardWriteStage(targets[i])));
            return ClosedShape.Instance;
        }));

        // Cancellation fails the read and the sends, and with them the graph.
        graph.Run(materializer);
        await Task.WhenAll(targets.Select(target => target.Ended)).ConfigureAwait(false);

        // If the upload has failed, the source may still wait for a client that sends nothing. Nobody needs the rest, so cancel the read.
        await ending.CancelAsync().ConfigureAwait(false);
        await source.QuiesceAsync().ConfigureAwait(false);
        foreach (ShardTarget target in targets)
            await target.QuiesceAsync().ConfigureAwait(false);
        cancel.ThrowIfCancellationRequested();
        if (source.BodyFailure is { } bodyFailure)
            System.Runtime.ExceptionServices.ExceptionDispatchInfo.Throw(bodyFailure);
    }
}
