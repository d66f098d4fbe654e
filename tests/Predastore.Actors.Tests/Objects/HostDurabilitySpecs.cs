using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Striping;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Objects;

/// <summary>An upload is acknowledged only if it survives the loss of one more host.</summary>
public sealed class HostDurabilitySpecs
{
    private const int OneBatch = 300_000, Streamed = 3_000_000;

    private static readonly UploadLimits Impatient = new() { Patience = TimeSpan.Zero };

    [Theory]
    [InlineData(2, 1, 3, 2, 50_000)]
    [InlineData(2, 1, 3, 2, OneBatch)]
    [InlineData(2, 1, 3, 3, Streamed)]
    [InlineData(2, 2, 2, 4, OneBatch)]
    [InlineData(3, 2, 5, 6, OneBatch)]
    public async Task Upload_should_be_refused_if_only_one_host_is_left(int k, int m, int hosts, int disksPerHost, int size)
    {
        await using var fixture = new StreamFixture(k, m, hosts * disksPerHost, Impatient, disksPerHost, FeatureLevels.Max);
        TakeDown(fixture, from: disksPerHost + 1);

        StoreException error = await Assert.ThrowsAsync<StoreException>(() => UploadAsync(fixture, Noise.Bytes(size, 1)));

        Assert.Equal(StoreFailure.Unavailable, error.Failure);
    }

    [Theory]
    [InlineData(2, 1, 3, 2, 1)]
    [InlineData(2, 2, 4, 2, 2)]
    [InlineData(3, 2, 5, 3, 2)]
    [InlineData(8, 3, 11, 6, 3)]
    public async Task Upload_on_two_hosts_should_survive_the_loss_of_either(
        int k, int m, int hosts, int disksPerHost, int narrowK)
    {
        await using var fixture = new StreamFixture(k, m, hosts * disksPerHost, disksPerHost: disksPerHost);
        foreach (uint disk in TakeDown(fixture, from: (2 * disksPerHost) + 1))
            fixture.Shards.Suspect(disk);
        byte[] body = Noise.Bytes(OneBatch, 1);

        await using StagedShards staged = await UploadAsync(fixture, body);

        Assert.Equal((uint)narrowK, staged.Row.DataShards);
        await RequireSurvivalAsync(fixture, staged.Row, body, hosts: 2, disksPerHost);
    }

    [Theory]
    [InlineData(100_000)]
    [InlineData(OneBatch)]
    [InlineData(Streamed)]
    public async Task Upload_that_loses_a_disk_should_still_survive_the_loss_of_a_host(int size)
    {
        for (uint failing = 1; failing <= 4; failing++)
        {
            await using var fixture = new StreamFixture(2, 2, 4, disksPerHost: 2, level: FeatureLevels.Max);
            fixture.Shards.FailAfterBytes[failing] = size / 4;
            byte[] body = Noise.Bytes(size, 1);

            await using StagedShards staged = await UploadAsync(fixture, body);

            Assert.Equal(size <= UploadLimits.CopiesBytesDefault, staged.Row.Copies);
            await RequireSurvivalAsync(fixture, staged.Row, body, hosts: 2, disksPerHost: 2);
        }
    }

    [Theory]
    [InlineData(100_000, true)]
    [InlineData(Streamed, false)]
    public async Task Upload_should_be_written_again_if_the_ring_gains_parity_meanwhile(int size, bool isCopies)
    {
        await using var fixture = new StreamFixture(2, 1, 3, level: FeatureLevels.Max);
        fixture.View.Current = WithoutParity(fixture.Cluster);
        fixture.Shards.OnWrite = (_, _) => Task.FromResult(fixture.View.Current = fixture.Cluster);
        byte[] body = Compressible.Text(size, 1);

        await using StagedShards staged = await fixture.Uploader.UploadAsync(
            fixture.Bucket, new MemoryStream(body), new UploadSource(size), compress: true, default);

        Assert.Equal((isCopies, true), (staged.Row.Copies, staged.Row.IsCompressed));
        await RequireSurvivalAsync(fixture, staged.Row, body, hosts: 3, disksPerHost: 1);
    }

    [Fact]
    public async Task Upload_that_the_metadata_refuses_for_its_ring_should_be_written_again()
    {
        await using var fixture = new StreamFixture(2, 1, 3, level: FeatureLevels.Max);
        fixture.View.Current = WithoutParity(fixture.Cluster);
        fixture.Bucket.Compression = BucketCompression.CompressionOn;
        fixture.Metadata.OnCommand = (command, _) =>
        {
            fixture.View.Current = fixture.Cluster;
            bool isStale = command.PutVersion.Data.ParityShards == 0;
            return Task.FromResult(new CommandResult { Index = 2, Code = isStale ? ResultCode.ResultStalePlacement : default });
        };
        var sessions = new SessionHolder { Current = fixture.Session };
        using var proposer = new Proposer(fixture.Metadata, sessions, TimeProvider.System);
        var store = new ObjectStore(
            new(fixture.Metadata, proposer, sessions, fixture.View, fixture.Keys, fixture.Uploader, null!));
        byte[] body = Compressible.Text(Streamed, 1);

        await using IStagedObject staged = await store.StageAsync(fixture.Bucket, new MemoryStream(body), body.Length, default);
        CommandResult result = await store.PutAsync(staged, new PutVersion { Version = new VersionRow() }, default);

        Assert.Equal((ResultCode.ResultOk, 3), (result.Code, fixture.Shards.Keys.Count));
        await RequireSurvivalAsync(fixture, fixture.Metadata.Commands[1].PutVersion.Data, body, hosts: 3, disksPerHost: 1);
    }

    [Fact]
    public async Task Call_over_a_broken_link_should_end_before_its_timeout()
    {
        var time = new FakeTimeProvider();
        var limits = new UploadLimits { Time = time };
        await using var fixture = new StreamFixture(2, 1, 3);
        var plan = UploadPlan.Make(fixture.Cluster, default, _ => true, new HashSet<uint>());
        bool works = true;
        var timeouts = new ShardTimeouts(plan, fixture.Cluster, _ => true, limits, default) { CheckLink = _ => works };
        using ShardTimeouts.Call commit = timeouts.Start(0, plan.Placement[0], limits.CommitMax);

        time.Advance(TimeSpan.FromSeconds(3));
        Assert.False(commit.Token.IsCancellationRequested);
        works = false;
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(commit.Token.IsCancellationRequested);
    }

    private static ClusterView WithoutParity(ClusterView view)
        => new(view.ClusterId, 0, new Geometry(1, 0), view.Ring, view.Storages) { FeatureLevel = view.FeatureLevel };

    private static Task<StagedShards> UploadAsync(StreamFixture fixture, byte[] body)
        => fixture.Uploader.UploadAsync(fixture.Bucket, new MemoryStream(body), body.Length, default);

    private static uint[] TakeDown(StreamFixture fixture, int from)
    {
        uint[] disks = [.. fixture.Cluster.Ring.Nodes.Keys.Where(disk => disk >= from)];
        Array.ForEach(disks, disk => fixture.Shards.Down[disk] = true);
        return disks;
    }

    private static async Task RequireSurvivalAsync(StreamFixture fixture, DataRow row, byte[] body, int hosts, int disksPerHost)
    {
        foreach (uint[] host in Enumerable.Range(1, hosts * disksPerHost).Select(disk => (uint)disk).Chunk(disksPerHost))
        {
            Array.ForEach(host, disk => fixture.Shards.Down[disk] = true);
            Assert.Equal(body, await fixture.ReadAsync(row, 0, body.Length));
            Array.ForEach(host, disk => fixture.Shards.Down.TryRemove(disk, out _));
        }
    }
}
