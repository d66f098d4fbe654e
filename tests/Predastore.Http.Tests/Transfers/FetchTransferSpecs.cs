using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Actors.Remotes;
using Predastore.Http.Tests.Migration;
using Predastore.Simulation.Tests.Store;
using Predastore.Testing;

namespace Predastore.Http.Tests.Transfers;

/// <summary>Three nodes share the copying of a migration.</summary>
public sealed class FetchTransferSpecs : IAsyncLifetime, IAsyncDisposable
{
    private static readonly string[] Keys = ["a", "b", "c"];
    private static readonly string Text = new('x', 20_000);

    private readonly ThreeNodes _nodes = new();
    private readonly int[] _calls = new int[4];
    private MigratingGateway _gateway = null!;
    private uint _blockedNode;

    public async Task InitializeAsync()
    {
        _gateway = await MigratingGateway.StartAsync(nodes: _nodes[1]);
        foreach (uint node in (uint[])[2, 3])
        {
            var source = new ModelMigrationSource(_gateway.Old, () =>
            {
                Interlocked.Increment(ref _calls[node]);
                return node == _blockedNode
                    ? throw new RemoteStoreException(RemoteStoreFault.Unusable, "A firewall blocks this node.")
                    : Task.CompletedTask;
            });
            _ = new MigrationService(_gateway.Door.Store, _ => source, TimeProvider.System, _nodes[node]);
        }

        foreach (string key in Keys)
            _gateway.PutInSource(key, isNull: true, key + Text);
        await _gateway.WalkAsync();
    }

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();

    public async ValueTask DisposeAsync()
    {
        await _nodes.DisposeAsync();
        await _gateway.DisposeAsync();
    }

    [Theory]
    [InlineData(0u, 1)]
    [InlineData(2u, 2)]
    public async Task Each_node_should_copy_its_share_or_else_the_leader(uint blocked, int readsOfLeader)
    {
        _blockedNode = blocked;
        int before = _gateway.Calls;

        await _gateway.FillAsync();

        Assert.Equal(readsOfLeader, _gateway.Calls - before);
        Assert.DoesNotContain(0, _calls[2..]);
        Assert.Equal(blocked == 0 ? [] : [blocked], _nodes.Suspended.Select(one => one.Node));
        Assert.Equal("", (await _gateway.RowAsync()).Error);
        var pending = new Query { ListPendingFetches = new() { Bucket = _gateway.Bucket, Limit = 10 } };
        Assert.Empty((await _gateway.Door.Store.QueryAsync(pending, default)).Entries);
        foreach (string key in Keys)
            Assert.Equal(key + Text, await _gateway.GetAsync(key));
    }

    [Fact]
    public async Task Bandwidth_limit_should_hold_for_all_nodes_together()
    {
        await _gateway.ChangeAsync(new ChangeMove { BytesPerSecond = 1000 });
        DateTimeOffset start = _gateway.Now + TimeSpan.FromSeconds(10);

        Task copying = _gateway.FillAsync();
        await Poll.UntilAsync(
            () =>
            {
                _gateway.Pass(TimeSpan.FromSeconds(0.5));
                return copying.IsCompleted;
            },
            ThreeNodes.Limit, "the end of the copy");
        await copying;

        // The last version need not wait for its own bytes.
        Assert.InRange(_gateway.Now - start, TimeSpan.FromSeconds(39), TimeSpan.MaxValue);
        Assert.NotEqual(0, _calls.Sum());
    }
}
