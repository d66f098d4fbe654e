using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Predastore.Shards.Codec;
using Predastore.Testing;
using Xunit;

namespace Predastore.Shards.Tests.Codec;

[SuppressMessage("Security", "CA5351", Justification = "S3 defines the ETag as MD5")]
public sealed class Md5LockstepSpecs
{
    private const int Large = 64 << 10;

    [Fact]
    public void Message_of_any_length_should_have_the_digest_of_the_library()
    {
        var group = new Md5Lockstep();
        using Md5Lockstep.Message company = group.Begin(Large);
        foreach (int length in Enumerable.Range(0, 200).Concat(Enumerable.Range(Large - 70, 140)))
        {
            byte[] bytes = Noise.Bytes(length, length);
            using Md5Lockstep.Message message = group.Begin(Large);
            Assert.Equal(Md5Kernel.IsSupported ? 2 : 0, group.Lanes);
            message.Append(bytes);
            Assert.Equal(MD5.HashData(bytes), message.Finish());
        }
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 4)]
    [InlineData(3, 5)]
    [InlineData(4, 19)]
    public void Messages_that_are_fed_in_any_order_should_each_have_their_own_digest(int seed, int count)
    {
        var random = new Random(seed);
        var group = new Md5Lockstep { Cores = 1, VectorLanesMin = seed, HeldBytesMax = 1 << 20 };
        var open = Enumerable.Range(0, count)
            .Select(i => (Message: group.Begin(i % 3 == 0 ? -1 : Large + i),
                Bytes: Noise.Bytes(random.Next(1_500_000), i), Fed: 0))
            .ToList();
        Assert.Equal(count, group.Lanes);
        while (open.Count > 0)
        {
            int turn = random.Next(open.Count);
            (Md5Lockstep.Message message, byte[] bytes, int fed) = open[turn];
            int more = Math.Min(bytes.Length - fed, random.Next(1, 40_000));
            message.Append(bytes.AsMemory(fed, more));
            Assert.InRange(group.HeldBytes, 0, group.HeldBytesMax);
            open[turn] = (message, bytes, fed + more);
            if (more > 0)
                continue;
            Assert.Equal(MD5.HashData(bytes), message.Finish());
            open.RemoveAt(turn);
        }

        Assert.Equal(0, group.Lanes);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(64)]
    public async Task Threads_that_hash_for_each_other_or_give_up_should_disturb_nobody(int cores)
    {
        var group = new Md5Lockstep { Cores = cores, HeldBytesMax = 1 << 20 };
        await Task.WhenAll(Enumerable.Range(0, 6).Select(seed => Task.Factory.StartNew(() =>
        {
            var random = new Random(seed);
            byte[] all = Noise.Bytes(400_000, seed);
            for (int round = 0; round < 100; round++)
            {
                byte[] bytes = all[..random.Next(all.Length)];
                using Md5Lockstep.Message message = group.Begin(Large);
                Lend(message, bytes, random.Next(1000, 9000));
                if (round % 7 != 0)
                    Assert.Equal(MD5.HashData(bytes), message.Finish());
            }
        }, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
        await Poll.UntilAsync(() => group.HeldBytes == 0, TimeSpan.FromSeconds(60));
        Assert.Equal(0, group.Lanes);
    }

    [Fact]
    public async Task Long_message_should_be_hashed_in_the_background_while_cores_are_spare()
    {
        byte[] bytes = Noise.Bytes(600_001, 5);
        var group = new Md5Lockstep { Cores = 2 };
        using Md5Lockstep.Message message = group.Begin(-1);

        message.Append(bytes);
        await Poll.UntilAsync(() => group.HeldBytes == 0, TimeSpan.FromSeconds(60));
        Lend(message, bytes, 50_001);

        Assert.Equal(MD5.HashData([.. bytes, .. bytes]), message.Finish());
    }

    [Fact]
    public void Full_lane_without_spare_cores_should_keep_most_of_its_bytes_for_a_partner()
    {
        var group = new Md5Lockstep { Cores = 1, HeldBytesMax = 32 << 20 };
        using Md5Lockstep.Message message = group.Begin(-1);

        Lend(message, new byte[5 << 20], 1000);

        Assert.Equal(4 << 20, group.HeldBytes);
    }

    [Theory]
    [InlineData(1, 16)]
    [InlineData(40, 19)]
    public void Message_should_take_three_others_along_unless_cores_are_spare(int cores, int left)
    {
        var group = new Md5Lockstep { Cores = cores };
        byte[] bytes = Noise.Bytes(Large, 1);
        Md5Lockstep.Message[] messages = [.. Enumerable.Range(0, 20).Select(_ => group.Begin(Large))];
        foreach (Md5Lockstep.Message message in messages)
            Lend(message, bytes, 1000);

        messages[^1].Finish();

        Assert.Equal(left * Large, group.HeldBytes);
        Assert.All(messages, message => Assert.Equal(MD5.HashData(bytes), message.Finish()));
    }

    // As an upload does: several reads fill a buffer, which is then released.
    private static void Lend(Md5Lockstep.Message message, byte[] bytes, int readBytes)
    {
        foreach (byte[] stripe in bytes.Chunk(Large))
        {
            using var buffer = new SharedBuffer(Large);
            stripe.CopyTo(buffer.Memory);
            for (int at = 0; at < stripe.Length; at += readBytes)
                message.Append(buffer.Memory[at..Math.Min(stripe.Length, at + readBytes)]);
        }
    }
}
