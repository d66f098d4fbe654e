using System.Security.Cryptography;
using Predastore.Shards.Codec;

namespace Predastore.Shards.Tests.Codec;

public sealed class Sha256KernelSpecs
{
    [Fact]
    public void Any_number_of_messages_of_any_length_should_have_the_digests_of_the_library()
    {
        byte[] bytes = new byte[Sha256Kernel.Lanes << 16];
        new Random(1).NextBytes(bytes);
        foreach (int length in Enumerable.Range(1, 200).Concat([8191, 1 << 16]))
        {
            for (int count = 1; count <= Sha256Kernel.Lanes; count++)
            {
                byte[] messages = bytes[..(count * length)], digests = new byte[count * SHA256.HashSizeInBytes];
                Sha256Batch.Hash(messages, count, digests);
                Assert.Equal(messages.Chunk(length).SelectMany(message => SHA256.HashData(message)).ToArray(), digests);
            }
        }
    }
}
