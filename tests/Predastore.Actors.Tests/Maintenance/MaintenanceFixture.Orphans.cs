using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;
using Predastore.Shards.Protocol;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Maintenance;

/// <content>The searches for orphans, and the census that shows whether any are left.</content>
internal sealed partial class MaintenanceFixture
{
    private static readonly Comparer<(uint Id, ShardKey Key)> Order = Comparer<(uint Id, ShardKey Key)>.Create((a, b) =>
        (a.Id, a.Key.ObjectHash, a.Key.ShardIndex).CompareTo((b.Id, b.Key.ObjectHash, b.Key.ShardIndex)));

    private readonly Dictionary<uint, OrphanSearch> _searches = [];
    private readonly MemoryDisk _positions = new();

    /// <summary>The search for orphans of a disk. Its position survives <see cref="Restart"/>.</summary>
    public OrphanSearch SearchOf(uint id)
    {
        _positions.CreateDirectory($"/{id}");
        return _searches.TryGetValue(id, out OrphanSearch? search) ? search
            : _searches[id] = new(
                Parts, id, () => Stores[id].Shards, new(_positions, $"/{id}", OrphanSearch.FileName), NullLogger.Instance);
    }

    /// <summary>Time for orphans to be looked for again, with reports on the way, and a round.</summary>
    public async Task CollectAsync()
    {
        Report();
        Time.Advance(Parts.Settings.OrphanInterval + TimeSpan.FromSeconds(1));
        await RoundAsync();
    }

    /// <summary>
    /// Counts shards on disks against rows: every shard a row names is there exactly once with the bytes it had, and nothing else
    /// is.
    /// </summary>
    public void AssertCensus()
    {
        Dictionary<(uint, ShardKey), DataRow> named = [];
        for (uint partition = 0; partition < 64; partition++)
        {
            QueryResult page = Metadata.Ask(new Query { WalkData = new WalkData { Partition = partition } });
            Assert.False(page.Truncated);
            foreach (DataRow row in page.DataRows)
            {
                Assert.Empty(row.Missing);
                for (uint shard = 0; shard < row.Placement.Count; shard++)
                    named.Add((row.Placement[(int)shard], KeyOf(row, shard)), row);
            }
        }

        List<(uint, ShardKey)> found = [];
        foreach (uint id in _view.Require().NodesOfStorages().Keys)
            found.AddRange(Stores.Rows(id).Select(row => (id, row.Key)));
        Assert.Equal(named.Keys.Order(Order), found.Order(Order));
        foreach (((uint id, ShardKey key), DataRow row) in named)
        {
            using var digest = new ShardDigest();
            digest.AppendFragments(Stores.Bytes(id, key));
            Assert.Equal(row.Digests[(int)key.ShardIndex].ToByteArray(), digest.Finish());
        }
    }

    private async Task SearchAsync()
    {
        foreach (uint id in Refresh().NodesOfStorages().Keys.Except(Stores.Down.Keys).Except(Stores.Dead.Keys))
        {
            try
            {
                while (await SearchOf(id).StepAsync(CancellationToken.None))
                {
                }
            }
            catch (ShardException)
            {
                // Another disk is away. The job tolerates that, and goes on in its next round.
            }
        }
    }
}
