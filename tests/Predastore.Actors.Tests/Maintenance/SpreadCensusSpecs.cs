using System.Collections.Concurrent;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Client;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Maintenance.Wire;
using Predastore.Actors.Metadata;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Maintenance;

/// <summary>Node 1 runs a consistency check with the help of nodes 2 and 3.</summary>
public sealed class SpreadCensusSpecs
{
    private static readonly TimeSpan Limit = WaitLimit.Seconds(20);

    [Theory]
    [InlineData("works", null)]
    [InlineData("works", 0u)]
    [InlineData("is silent", 0u)]
    [InlineData("fails", null)]
    [InlineData("restarts", null)]
    [InlineData("lacks a disk", null)]
    public async Task Result_should_be_that_of_one_node_whatever_node_3_does(string does, uint? from)
    {
        await using var fixture = new MaintenanceFixture(2, 1, 3);
        for (int i = 0; i < 20; i++)
            await fixture.PutAsync($"k{i}", 4097, i);
        fixture.Lose(fixture.Row("k7"), 0);
        ClusterView cluster = fixture.Refresh();
        ConcurrentBag<uint> nodes = [];
        Dictionary<uint, CensusWorker> workers = new() { [2] = Worker(2), [3] = Worker(3) };
        var census = new SpreadCensus(
            1, cluster, (partition, cancel) => CheckAsync(1, partition, cancel), AskAsync, NullLogger.Instance)
        {
            Others = [2, 3],
            Lanes = 2,
            RowsOfStep = 3,
        };

        CensusResult sum = await census.RunAsync(from, default).WaitAsync(Limit);
        Assert.Equal(from is null, sum.Next is null);
        while (sum.Next is { } next)
            sum = sum.Plus(await census.RunAsync(next, default).WaitAsync(Limit));

        CensusResult whole = await new Census(1, fixture.Metadata, fixture.Stores, cluster).RunAsync(default);
        Assert.Equal(1, whole.Missing);
        Assert.Equal(
            JsonSerializer.Serialize(whole with { Seconds = sum.Seconds, GivenUp = ~0L }), JsonSerializer.Serialize(sum));
        Assert.Superset(new HashSet<uint> { 1, 2, does == "works" ? 3u : 2u }, nodes.ToHashSet());

        CensusWorker Worker(uint node)
            => new((partition, cancel) => CheckAsync(node, partition, cancel), fixture.Time, NullLogger.Instance);

        async Task<CensusResult> CheckAsync(uint node, uint partition, CancellationToken cancel)
        {
            nodes.Add(node);
            CensusResult result = await new Census(node, fixture.Metadata, fixture.Stores, cluster, partition)
            {
                Until = partition + 1,
            }.RunAsync(cancel);
            return (node, does) switch
            {
                (3, "fails") => throw new StoreException(StoreFailure.Unavailable, "no quorum"),
                (3, "lacks a disk") => result with { Rows = 1000, Disks = [.. result.Disks.Skip(1)] },

                // One bit for each partition, so that an empty one is missed too.
                _ => result with { GivenUp = 1L << (int)partition },
            };
        }

        async Task<CensusReply?> AskAsync(uint node, CensusRequest request, CancellationToken cancel) => (node, does) switch
        {
            (3, "is silent") => null,
            (3, "restarts") when request.Begins => new CensusReply { IsRunning = true },
            _ => await workers[node].AnswerAsync(1, request, cancel),
        };
    }

    [Fact]
    public void Message_should_carry_every_count()
    {
        var count = new PartitionCount { Disks = { new IndexCount(), new IndexCount { Error = "" } }, Problems = { "p" } };
        count.Hashes.Add("h");
        foreach (IMessage message in new IMessage[] { count, count.Disks[0] })
        {
            foreach (FieldDescriptor field in message.Descriptor.Fields.InFieldNumberOrder())
            {
                if (field.FieldType == FieldType.Int64)
                    field.Accessor.SetValue(message, (long)field.FieldNumber);
            }
        }

        CensusResult result = CensusFormat.ToResult(count);

        Assert.Equal(count, CensusFormat.ToMessage(result));
        Assert.All(
            typeof(CensusResult).GetProperties().Where(property => property.PropertyType == typeof(long)),
            property => Assert.NotEqual(0L, property.GetValue(result)));
    }

    [Fact]
    public async Task Worker_should_check_once_and_stop_when_nobody_asks()
    {
        var time = new FakeTimeProvider();
        var begun = new TaskCompletionSource<CancellationToken>();
        var worker = new CensusWorker((_, cancel) =>
        {
            begun.SetResult(cancel);
            return new TaskCompletionSource<CensusResult>().Task.WaitAsync(cancel);
        }, time, NullLogger.Instance);

        for (int asked = 0; asked < 3; asked++)
        {
            Task<CensusReply> reply = worker.AnswerAsync(1, new CensusRequest { Begins = true }, default);
            time.Advance(CensusWorker.Lease * 0.6);
            Assert.True((await reply.WaitAsync(Limit)).IsRunning);
        }

        CancellationToken stopped = await begun.Task.WaitAsync(Limit);
        Assert.False(stopped.IsCancellationRequested);
        time.Advance(CensusWorker.Lease * 0.6);
        Assert.True(stopped.IsCancellationRequested);
    }
}
