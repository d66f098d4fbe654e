using System.Buffers;

namespace Predastore.Actors.Objects;

/// <summary>Contiguous bytes of a piece: plaintext in memory, or a range of a run that may still be encrypted.</summary>
internal readonly struct PieceSlice
{
    private readonly ReadOnlyMemory<byte> _plain;
    private readonly ShardRun? _run;
    private readonly long _shardOffset;

    public PieceSlice(ReadOnlyMemory<byte> plain) => (_plain, Length) = (plain, plain.Length);

    public PieceSlice(ShardRun run, long shardOffset, int length) => (_run, _shardOffset, Length) = (run, shardOffset, length);

    public int Length { get; }

    public PieceSlice Slice(int start, int length)
        => _run is null ? new(_plain.Slice(start, length)) : new(_run, _shardOffset + start, length);

    /// <exception cref="DeferredDecryptionException">The bytes are damaged, and none was written.</exception>
    public void WriteTo(IBufferWriter<byte> output)
    {
        if (_run is null)
            output.Write(_plain.Span);
        else
            _run.WriteTo(output, _shardOffset, Length);
    }
}
