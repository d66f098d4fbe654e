namespace Predastore.Http.Tests.Minio.Volume;

/// <summary>The sequences of pieces that the stages of the decoding pass on.</summary>
internal static class Pieces
{
    public static IAsyncEnumerable<ReadOnlyMemory<byte>> Of(ReadOnlyMemory<byte> bytes) => new[] { bytes }.ToAsyncEnumerable();

    /// <summary>Pieces of any size. Each is erased when the next one is requested, as a pooled buffer may be.</summary>
    public static IAsyncEnumerable<ReadOnlyMemory<byte>> Of(byte[] bytes, Random random)
    {
        return Split().ToAsyncEnumerable();

        IEnumerable<ReadOnlyMemory<byte>> Split()
        {
            for (int at = 0, count; at < bytes.Length; at += count)
            {
                count = Math.Min(bytes.Length - at, random.Next(random.Pick(3, 40, 100_000)));
                byte[] piece = bytes[at..(at + count)];
                yield return piece;
                Array.Clear(piece);
            }
        }
    }

    public static async Task<byte[]> JoinAsync(this IAsyncEnumerable<ReadOnlyMemory<byte>> pieces)
    {
        (byte[] bytes, InvalidDataException? refusal) = await pieces.TryJoinAsync();
        return refusal is null ? bytes : throw new InvalidDataException(refusal.Message, refusal);
    }

    /// <summary>The bytes that arrive before the end, or before a refusal.</summary>
    public static async Task<(byte[] Bytes, InvalidDataException? Refusal)> TryJoinAsync(
        this IAsyncEnumerable<ReadOnlyMemory<byte>> pieces)
    {
        using var all = new MemoryStream();
        try
        {
            await foreach (ReadOnlyMemory<byte> piece in pieces)
                all.Write(piece.Span);
            return (all.ToArray(), null);
        }
        catch (InvalidDataException error)
        {
            return (all.ToArray(), error);
        }
    }

    public static async Task ShouldBeAsync(this IAsyncEnumerable<ReadOnlyMemory<byte>> pieces, ReadOnlyMemory<byte> expected)
    {
        byte[] bytes = await pieces.JoinAsync();
        Assert.Equal(expected.Length, bytes.Length);
        Assert.Equal(expected.Length, expected.Span.CommonPrefixLength(bytes));
    }

    /// <summary>Requires a refusal, and only right bytes before it.</summary>
    public static async Task<string> ShouldFailWithinAsync(this IAsyncEnumerable<ReadOnlyMemory<byte>> pieces, byte[] right)
    {
        (byte[] bytes, InvalidDataException? refusal) = await pieces.TryJoinAsync();
        Assert.NotNull(refusal);
        Assert.True(right.AsSpan().StartsWith(bytes), "wrong bytes came before the refusal");
        return refusal.Message;
    }
}
