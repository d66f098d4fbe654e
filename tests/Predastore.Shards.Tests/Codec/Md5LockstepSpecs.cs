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
            byte[] bytes = Bytes(length, length);
            using Md5Lockstep.Message message = group.Begin(Large);
            Assert.Equal(Md5Kernel.IsSupported ? 1 : 0, group.Lanes);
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
        var group = new Md5Lockstep();
        using Md5Lockstep.Message company = group.Begin(Large);
        var open = Enumerable.Range(0, count)
            .Select(i => (Message: group.Begin(i % 3 == 0 ? -1 : Large + i), Bytes: Bytes(random.Next(1_500_000), i), Fed: 0))
            .ToList();
        Assert.InRange(group.Lanes, 0, Md5Lockstep.LanesMax);
        while (open.Count > 0)
        {
            int turn = random.Next(open.Count);
            (Md5Lockstep.Message message, byte[] bytes, int fed) = open[turn];
            int more = Math.Min(bytes.Length - fed, random.Next(1, 40_000));
            message.Append(bytes.AsSpan(fed, more));
            open[turn] = (message, bytes, fed + more);
            if (more > 0)
                continue;
            Assert.Equal(MD5.HashData(bytes), message.Finish());
            open.RemoveAt(turn);
        }

        Assert.Equal(0, group.Lanes);
    }

    [Fact]
    public async Task Threads_that_hash_for_each_other_or_give_up_should_disturb_nobody()
    {
        var group = new Md5Lockstep();
        await Task.WhenAll(Enumerable.Range(0, 6).Select(seed => Task.Factory.StartNew(() =>
        {
            var random = new Random(seed);
            byte[] all = Bytes(400_000, seed);
            for (int round = 0; round < 100; round++)
            {
                byte[] bytes = all[..random.Next(all.Length)];
                using Md5Lockstep.Message message = group.Begin(Large);
                foreach (byte[] part in bytes.Chunk(random.Next(1000, 9000)))
                    message.Append(part);
                if (round % 7 != 0)
                    Assert.Equal(MD5.HashData(bytes), message.Finish());
            }
        }, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
        Assert.Equal(0, group.Lanes);
    }

    [Fact]
    public async Task Long_message_should_be_hashed_in_the_background_while_cores_are_spare()
    {
        byte[] bytes = Bytes(3_000_001, 5);
        using var lane = new Md5Lane(new Md5Lockstep(), 4 * Large);

        lane.Append(bytes);
        await Poll.UntilAsync(() => lane.Waiting < Large, TimeSpan.FromSeconds(60));
        foreach (byte[] part in bytes.Chunk(50_001))
            lane.Append(part);

        Assert.Equal(MD5.HashData([.. bytes, .. bytes]), lane.Finish());
    }

    [Fact]
    public void Full_buffer_without_spare_cores_should_keep_most_of_its_bytes_for_a_partner()
    {
        var group = new Md5Lockstep { Cores = -1 };
        using var lane = new Md5Lane(group, 16 * Large);

        lane.Append(new byte[17 * Large]);

        Assert.Equal(15 * Large, lane.Waiting);
    }

    private static byte[] Bytes(int count, int seed)
    {
        byte[] bytes = new byte[count];
        new Random(seed).NextBytes(bytes);
        return bytes;
    }
}
