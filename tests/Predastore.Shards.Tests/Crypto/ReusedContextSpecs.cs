using System.Security.Cryptography;
using Predastore.Shards.Crypto;
using Xunit;

namespace Predastore.Shards.Tests.Crypto;

/// <summary>Hashes and key wraps keep their native contexts between calls. No call may affect the next one.</summary>
public sealed class ReusedContextSpecs
{
    private const int Rounds = 2000;

    [Fact]
    public void Hashes_should_equal_those_of_the_library_while_messages_and_keys_change() => Parallel.For(0, 4, seed =>
    {
        var random = new Random(seed);
        byte[] key = new byte[32];
        for (int round = 0; round < Rounds; round++)
        {
            byte[] message = new byte[random.Next(150)];
            random.NextBytes(message);
            int cut = random.Next(message.Length + 1);

            // The same array holds another key.
            key[^1] = (byte)random.Next(2);

            Assert.Equal(SHA256.HashData(message), ThreadHashes.Sha256(message.AsSpan(0, cut), message.AsSpan(cut)));
            Assert.Equal(HMACSHA256.HashData(key, message), ThreadHashes.HmacSha256(key, message));
        }
    });

    [Fact]
    public void Key_wrap_should_serve_several_threads_between_failures()
    {
        using var shared = new KeyWrap(new byte[32], "test");
        Parallel.For(0, Rounds, round =>
        {
            byte[] secret = SHA256.HashData(BitConverter.GetBytes(round)), opened = new byte[secret.Length];
            using var fresh = new KeyWrap(new byte[32], "test");
            byte[] blob = shared.Wrap(secret);
            Assert.Equal(fresh.Wrap(secret), blob);
            shared.Unwrap(blob, opened);
            Assert.Equal(secret, opened);
            blob[^1] ^= 1;
            if (round % 20 == 0)
                Assert.Throws<KeyUnwrapException>(() => shared.Unwrap(blob, opened));
        });
    }

    [Fact]
    public void Disposed_key_wrap_should_not_use_the_cipher_that_it_kept()
    {
        var wrap = new KeyWrap(new byte[32], "test");
        byte[] blob = wrap.Wrap(new byte[32]);

        wrap.Dispose();

        Assert.Throws<ObjectDisposedException>(() => wrap.Wrap(new byte[32]));
        Assert.Throws<ObjectDisposedException>(() => wrap.Unwrap(blob, new byte[32]));
    }
}
