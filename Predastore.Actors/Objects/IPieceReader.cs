namespace Predastore.Actors.Objects;

/// <summary>Reads the pieces of one object or part.</summary>
internal interface IPieceReader : IDisposable
{
    /// <summary>Pieces are cut at the multiples of this size.</summary>
    int PieceBytes { get; }

    /// <param name="offset">The first byte.</param>
    /// <param name="length">At most <see cref="PieceBytes"/>.</param>
    /// <param name="mayDefer">True if the piece may stay encrypted until its bytes are asked for.</param>
    /// <param name="cancel">Ends the read.</param>
    Task<IPiece> ReadPieceAsync(long offset, int length, bool mayDefer, CancellationToken cancel);
}
