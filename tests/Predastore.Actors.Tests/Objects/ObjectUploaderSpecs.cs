using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Objects;

public sealed class ObjectUploaderSpecs
{
    private const int Stripe = 2 * 65536;

    public static TheoryData<int, int, int> Sizes()
    {
        var data = new TheoryData<int, int, int>();
        foreach ((int k, int m) in new[] { (2, 1), (3, 2), (1, 1), (5, 2), (4, 0) })
            foreach (int size in new[] { 1, 4097, 8192, 65536, 65537, k * 65536, (k * 65536) + 1, 524288, 524289, 3_000_001 })
                data.Add(k, m, size);
        return data;
    }

    [Theory]
    [MemberData(nameof(Sizes))]
    public async Task Upload_should_be_read_back_byte_for_byte(int k, int m, int size)
    {
        await using var fixture = new StreamFixture(k, m, k + m);
        byte[] body = Noise.Bytes(size, size);
        await using StagedShards staged = await fixture.UploadAsync(body);
        Assert.Equal(size, staged.Size);
        Assert.Equal(k + m, fixture.Shards.Keys.Count);
        Assert.Equal(body, await fixture.ReadAsync(staged.Row, 0, size));
        staged.HandOver();
    }

    [Fact]
    public async Task Ranges_should_be_read_exactly()
    {
        await using var fixture = new StreamFixture(3, 2, 5);
        byte[] body = Noise.Bytes(2_500_000, 1);
        DataRow stored = await fixture.StoreAsync(body);
        var random = new Random(2);
        for (int i = 0; i < 60; i++)
        {
            int offset = random.Next(body.Length);
            int length = random.Next(1, Math.Min(i % 3 == 0 ? 100 : 900_000, body.Length - offset) + 1);
            Assert.Equal(body[offset..(offset + length)], await fixture.ReadAsync(stored, offset, length));
        }
    }

    [Fact]
    public async Task Every_pair_of_lost_shards_should_be_made_up_for()
    {
        await using var fixture = new StreamFixture(3, 2, 5);
        byte[] body = Noise.Bytes(1_300_003, 3);
        DataRow stored = await fixture.StoreAsync(body);
        for (uint a = 1; a <= 5; a++)
        {
            for (uint b = a + 1; b <= 5; b++)
            {
                fixture.Shards.Down.Clear();
                fixture.Shards.Down[a] = fixture.Shards.Down[b] = true;
                Assert.Equal(body, await fixture.ReadAsync(stored, 0, body.Length));
                Assert.Equal(body[70_000..70_100], await fixture.ReadAsync(stored, 70_000, 100));
            }
        }

        Assert.Empty(fixture.Faults);
    }

    [Fact]
    public async Task More_than_M_lost_shards_should_be_an_error_before_the_first_byte()
    {
        await using var fixture = new StreamFixture(2, 1, 3);
        DataRow stored = await fixture.StoreAsync(Noise.Bytes(100_000, 5));
        foreach (uint storage in new uint[] { 1, 2 })
            Assert.True(fixture.Shards.Remove(storage, fixture.Shards.Keys.Single(key => key.Storage == storage).Shard));
        StoreException error = await Assert.ThrowsAsync<StoreException>(() => fixture.ReadAsync(stored, 0, 100_000));
        Assert.Equal(StoreFailure.Damaged, error.Failure);
    }

    // Host 1 has the disks 1 and 2, host 2 has 3 and 4, host 3 has 5 and 6.
    [Theory]
    [InlineData(new uint[] { 6 }, false, "1 2 3")]
    [InlineData(new uint[] { 5, 6 }, false, "1 2")]
    [InlineData(new uint[] { 5, 6 }, true, "1 2")]
    public async Task Shards_should_be_on_different_hosts_even_if_that_means_fewer(uint[] down, bool known, string hosts)
    {
        await using var fixture = new StreamFixture(2, 1, 6, disksPerHost: 2);
        for (int i = 0; i < 20; i++)
        {
            fixture.Shards.Suspects.Clear();
            foreach (uint storageId in down)
            {
                fixture.Shards.Down[storageId] = true;
                if (known)
                    fixture.Shards.Suspects[storageId] = true;
            }

            await using StagedShards staged = await fixture.UploadAsync(Noise.Bytes(20_000, i));

            Assert.Equal(hosts, string.Join(' ', staged.Row.Placement.Select(id => (id + 1) / 2).Order()));
            Assert.Equal(down.Length > 1, staged.Narrow);
            Assert.Equal(!staged.Narrow, UploadPlan.IsFullWidth(fixture.Cluster, id => !down.Contains(id)));
        }
    }

    [Fact]
    public async Task Full_host_should_make_an_upload_narrower_and_only_a_full_cluster_should_refuse_it()
    {
        await using var fixture = new StreamFixture(2, 1, 6, disksPerHost: 2);
        fixture.Shards.Full[5] = fixture.Shards.Full[6] = true;

        await using StagedShards staged = await fixture.UploadAsync(Noise.Bytes(20_000, 1));
        Assert.True(staged.Narrow);
        Assert.Equal([0u, 1u], staged.Row.Placement.Select(id => (id - 1) / 2).Order());

        fixture.Shards.Full[2] = fixture.Shards.Full[3] = fixture.Shards.Full[4] = true;
        StoreException error = await Assert.ThrowsAsync<StoreException>(() => fixture.UploadAsync(Noise.Bytes(20_000, 1)));

        Assert.Equal(StoreFailure.Full, error.Failure);
    }

    [Fact]
    public async Task Object_whose_disks_are_away_should_say_so()
    {
        await using var fixture = new StreamFixture(1, 0, 1);
        await using StagedShards staged = await fixture.UploadAsync(Noise.Bytes(20_000, 1));
        fixture.Shards.Down[1] = true;

        StoreException error = await Assert.ThrowsAsync<StoreException>(() => fixture.ReadAsync(staged.Row, 0, 100));

        Assert.Contains("is offline", error.Advice);
    }

    [Fact]
    public async Task Storage_id_that_breaks_on_the_way_should_be_left_out_above_the_quorum()
    {
        await using var fixture = new StreamFixture(3, 2, 5);
        fixture.Shards.FailAfterBytes[4] = 200_000;
        byte[] body = Noise.Bytes(3_000_000, 8);
        DataRow stored = await fixture.StoreAsync(body);
        uint missing = Assert.Single(stored.Missing);
        Assert.Equal(4u, stored.Placement[(int)missing]);
        Assert.Equal(5, stored.Digests.Count);
        Assert.Equal(body, await fixture.ReadAsync(stored, 0, body.Length));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    public async Task Streamed_upload_that_loses_its_only_parity_should_be_written_again_with_redundancy(int disks)
    {
        await using var fixture = new StreamFixture(disks - 1, 1, disks);
        fixture.Shards.FailAfterBytes[3] = 600_000;
        byte[] body = Noise.Bytes(3_000_001, 9);
        DataRow stored = await fixture.StoreAsync(body);
        Assert.Empty(stored.Missing);
        Assert.Equal(disks - 1, fixture.Shards.Keys.ToArray().Length);
        Assert.Equal(2u, fixture.Session.Low);
        fixture.Shards.Down[1] = fixture.Shards.Down[3] = true;
        Assert.Equal(body, await fixture.ReadAsync(stored, 0, body.Length));
    }

    [Fact]
    public async Task Upload_below_the_quorum_should_fail_and_decide_its_write_id()
    {
        await using var fixture = new StreamFixture(2, 1, 3);
        fixture.Shards.FailAfterBytes[2] = fixture.Shards.FailAfterBytes[3] = 600_000;
        await Assert.ThrowsAsync<StoreException>(() => fixture.UploadAsync(Noise.Bytes(6_000_000, 9)));
        Assert.Equal(2u, fixture.Session.Low);
    }

    [Fact]
    public async Task Small_upload_that_too_few_disks_accept_should_leave_no_shard()
    {
        await using var fixture = new StreamFixture(2, 1, 3);
        fixture.Shards.Full[2] = fixture.Shards.Full[3] = true;
        int writes = 0;
        fixture.Shards.OnWrite = (_, _) => Task.FromResult(Interlocked.Increment(ref writes));

        await Assert.ThrowsAsync<StoreException>(() => fixture.UploadAsync(Noise.Bytes(50_000, 1)));

        Assert.Equal(1, writes);
        Assert.Empty(fixture.Shards.Keys);
    }

    [Fact]
    public async Task Buffered_object_should_avoid_the_disks_that_failed_it()
    {
        await using var fixture = new StreamFixture(2, 1, 4);
        fixture.Shards.FailAfterBytes[1] = fixture.Shards.FailAfterBytes[3] = 10;
        byte[] body = Noise.Bytes(50_000, 10);
        DataRow stored = await fixture.StoreAsync(body);
        Assert.Equal([2u, 4u], stored.Placement.Order());
        Assert.Equal(body, await fixture.ReadAsync(stored, 0, body.Length));
    }

    [Theory]
    [InlineData(50_000)]
    [InlineData(3_000_000)]
    public async Task Disk_of_a_node_that_is_only_starting_should_not_fail_an_upload(int size)
    {
        // The gate takes it for usable, because the node answers.
        await using var fixture = new StreamFixture(2, 1, 3);
        fixture.Shards.Down[1] = true;
        byte[] body = Noise.Bytes(size, 10);
        await using StagedShards staged = await fixture.UploadAsync(body);
        staged.HandOver();
        Assert.True(staged.Narrow);
        Assert.Equal([2u, 3u], staged.Row.Placement.Order());
        Assert.Equal(body, await fixture.ReadAsync(staged.Row, 0, body.Length));
    }

    [Fact]
    public async Task Upload_should_wait_for_disks_that_are_away_for_a_moment()
    {
        await using var fixture = new StreamFixture(2, 1, 3);
        fixture.Shards.Suspects[1] = fixture.Shards.Suspects[2] = true;
        byte[] body = Noise.Bytes(50_000, 10);
        Task<StagedShards> upload = fixture.UploadAsync(body);
        Assert.False(upload.IsCompleted);
        fixture.Shards.Suspects.Clear();
        await using StagedShards staged = await upload;
        staged.HandOver();
        Assert.Equal(3, staged.Row.Placement.Count);
    }

    [Fact]
    public async Task Upload_should_give_up_on_disks_that_stay_away()
    {
        await using var fixture = new StreamFixture(2, 1, 3, new UploadLimits { Patience = TimeSpan.FromMilliseconds(300) });
        fixture.Shards.Suspects[1] = fixture.Shards.Suspects[2] = true;
        StoreException error = await Assert.ThrowsAsync<StoreException>(() => fixture.UploadAsync(Noise.Bytes(50_000, 10)));
        Assert.Equal(StoreFailure.Unavailable, error.Failure);
        Assert.Equal(fixture.Session.Low, fixture.Session.Allocate() & uint.MaxValue);
    }

    [Fact]
    public async Task Failure_of_the_body_should_reach_the_caller_as_it_is()
    {
        await using var fixture = new StreamFixture(2, 1, 3);
        await Assert.ThrowsAsync<InvalidDataException>(() => fixture.Uploader.UploadAsync(
            fixture.Bucket, new BreakingBody(20 * Stripe), -1, CancellationToken.None));
        Assert.Empty(fixture.Shards.Keys);
        Assert.Equal(2u, fixture.Session.Low);
    }

    [Fact]
    public async Task Staged_upload_that_is_dropped_should_delete_its_shards()
    {
        await using var fixture = new StreamFixture(2, 1, 3);
        StagedShards staged = await fixture.UploadAsync(Noise.Bytes(100_000, 11));
        Assert.Equal(1u, fixture.Session.Low);
        await staged.DisposeAsync();
        Assert.Empty(fixture.Shards.Keys);
        Assert.Equal(2u, fixture.Session.Low);
    }

    private sealed class BreakingBody(int bytes) : MemoryStream(new byte[bytes])
    {
        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            int read = await base.ReadAsync(buffer, cancellationToken);
            return read > 0 ? read : throw new InvalidDataException("the body broke");
        }
    }
}
