using System.Security.Cryptography;
using Predastore.Http.Auth;
using Predastore.Http.Protocol;

namespace Predastore.Http.Tests.Auth;

public sealed class ChunkVerifierSpecs
{
    // A full group, a partial one, a chunk that is too large to collect, a short one, and the final empty one.
    private static readonly int[] Sizes =
        [.. Enumerable.Repeat(8192, 13), ChunkVerifier.ChunkBytesMax + 1, .. Enumerable.Repeat(9001, 4), 77, 0];

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Body_should_be_accepted_only_if_no_chunk_was_changed(int buffers)
    {
        using var permits = new SemaphoreSlim(buffers);

        Verify(permits, changed: -1);
        for (int changed = 0; changed < Sizes.Length - 1; changed++)
            Assert.Equal("SignatureDoesNotMatch", Assert.Throws<S3Exception>(() => Verify(permits, changed)).Error.Code);

        Assert.Equal(buffers, permits.CurrentCount);
    }

    private static void Verify(SemaphoreSlim permits, int changed)
    {
        byte[] key = new byte[32];
        string signature = "seed";
        using var verifier = new ChunkVerifier(new ChunkSigner(key, "time", "scope", signature), permits);
        foreach ((int number, int size) in Sizes.Index())
        {
            byte[] chunk = new byte[size];
            new Random(number).NextBytes(chunk);
            string hash = Convert.ToHexStringLower(SHA256.HashData(chunk));
            signature = SigV4.Sign(key, $"AWS4-HMAC-SHA256-PAYLOAD\ntime\nscope\n{signature}\n{SigV4.EmptySha256}\n{hash}");
            if (number == changed)
                chunk[^1] ^= 1;
            verifier.BeginChunk(size);
            if (number == 0)
                Assert.Equal(0, permits.CurrentCount);
            verifier.Append(chunk.AsSpan(0, size / 3));
            verifier.Append(chunk.AsSpan(size / 3));
            verifier.EndChunk(signature);
        }
    }
}
