using Predastore.Shards.Striping;

namespace Predastore.Actors.Objects;

/// <summary>Authenticated plain bytes on their way out. Disposed once.</summary>
internal interface IPiece : IDisposable
{
    /// <summary>The bytes in object order, until the piece is disposed.</summary>
    IEnumerable<ReadOnlyMemory<byte>> Runs { get; }

    /// <summary>The same bytes, to be written to a response.</summary>
    IEnumerable<PieceSlice> Slices => Runs.Select(run => new PieceSlice(run));
}

/// <summary>Plain bytes of one range, still lying in the runs of their shards.</summary>
internal sealed class PlainPiece(IReadOnlyList<CellSlice> slices, IReadOnlyDictionary<int, ShardRun> runs) : IPiece
{
    /// <inheritdoc/>
    public IEnumerable<ReadOnlyMemory<byte>> Runs => slices.Select(slice =>
    {
        ShardRun run = runs[slice.Cell];
        return run.Bodies.Slice((int)(slice.ShardOffset - run.Start), slice.Length);
    });

    /// <inheritdoc/>
    public IEnumerable<PieceSlice> Slices
        => slices.Select(slice => new PieceSlice(runs[slice.Cell], slice.ShardOffset, slice.Length));

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (ShardRun run in runs.Values)
            run.Dispose();
    }
}

/// <summary>Plain bytes of inline data.</summary>
internal sealed class InlinePiece(ReadOnlyMemory<byte> bytes) : IPiece
{
    /// <inheritdoc/>
    public IEnumerable<ReadOnlyMemory<byte>> Runs => [bytes];

    /// <inheritdoc/>
    public void Dispose()
    {
    }
}
