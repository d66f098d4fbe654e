using System.Runtime.CompilerServices;

namespace Predastore.Http.Minio.Volume;

/// <summary>
/// Reads the bytes that a client wrote. It undoes the erasure coding, then the encryption, then the compression. Each part starts
/// all three again.
/// </summary>
/// <param name="shards">Gives the stored bytes.</param>
/// <param name="version">The version.</param>
/// <param name="keys">Null if it is not encrypted.</param>
internal sealed class VersionReader(ShardReader shards, XlVersion version, MinioKeys? keys)
{
    /// <summary>Exactly the bytes of a range. Each piece is valid until the next one is requested.</summary>
    /// <exception cref="InvalidDataException">The data is damaged, or too few drives have it.</exception>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(
        long offset, long length, [EnumeratorCancellation] CancellationToken cancel = default)
    {
        foreach (XlPart part in version.Parts)
        {
            long left = Math.Min(length, part.Size - offset);
            if (left > 0)
            {
                (IAsyncEnumerable<ReadOnlyMemory<byte>> pieces, long skip) = Open(part, offset, left);
                await using var reader = new PieceReader(pieces);
                await reader.SkipAsync(skip, cancel);
                bool reachesEnd = offset + left == part.Size;
                for (length -= left; left > 0;)
                {
                    ReadOnlyMemory<byte> piece = await reader.NextAsync(left, cancel);
                    left -= piece.IsEmpty ? throw PieceReader.CutOff() : piece.Length;

                    // A part that is longer than its metadata says must fail before its last bytes are returned.
                    if (left == 0 && reachesEnd && (version.IsCompressed || keys is not null))
                    {
                        piece = piece.ToArray();
                        if (await reader.FillAsync(cancel))
                            throw new InvalidDataException("its data is longer than its metadata says");
                    }

                    yield return piece;
                }
            }

            offset = Math.Max(0, offset - part.Size);
        }

        if (length > 0)
            throw PieceReader.CutOff();
    }

    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> SkipAsync(
        IAsyncEnumerable<ReadOnlyMemory<byte>> pieces, long bytes, [EnumeratorCancellation] CancellationToken cancel = default)
    {
        await foreach (ReadOnlyMemory<byte> piece in pieces.WithCancellation(cancel))
        {
            int skipped = (int)Math.Min(bytes, piece.Length);
            bytes -= skipped;
            yield return piece[skipped..];
        }
    }

    // The pieces from a place at or before the offset, and the distance to it.
    private (IAsyncEnumerable<ReadOnlyMemory<byte>> Pieces, long Skip) Open(XlPart part, long offset, long length)
    {
        (long plain, long start) = !version.IsCompressed ? (offset, offset)
            : offset == 0 || part.Index.IsEmpty ? (0, 0)
            : S2.Seek(keys is null ? part.Index.Span : keys.OpenIndex(part.Index.Span), offset);
        long likelyEnd = start + (offset - plain) + length;
        IAsyncEnumerable<ReadOnlyMemory<byte>> pieces;
        if (keys is null)
        {
            pieces = shards.ReadAsync(part, start, likelyEnd);
        }
        else
        {
            (long package, long within) = Math.DivRem(start, Dare.DataBytes);
            pieces = shards.ReadAsync(part, package * Dare.PackageBytes, ((likelyEnd / Dare.DataBytes) + 1) * Dare.PackageBytes);
            pieces = SkipAsync(Dare.DecryptAsync(pieces, keys.OfPart(part.Number), (uint)package), within);
        }

        return (version.IsCompressed ? S2.DecodeAsync(pieces) : pieces, offset - plain);
    }
}
