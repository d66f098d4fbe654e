using Predastore.Http.Minio.Volume;

namespace Predastore.Http.Tests.Minio.Volume;

public sealed class ShardReaderSpecs
{
    private const int HashBytes = HighwayHash.SizeBytes;

    private static readonly (int Data, int Parity)[] Schemes =
        [(1, 0), (1, 1), (2, 2), (3, 1), (4, 3), (12, 4), (8, 8), (16, 16)];

    [Fact]
    [Trait("Tier", "Full")]
    public Task Any_K_shards_of_each_block_should_give_any_range() => Rounds.CheckAsync(150, async random =>
    {
        var stored = new Stored(random, random.Pick(Schemes));
        int[] lost = random.Order(stored.Count)[..random.Next(stored.Parity + 1)];
        for (int block = 0; block < stored.Blocks; block++)
        {
            foreach (int place in random.Order(stored.Count).Except(lost).Take(stored.Parity - lost.Length))
                random.FlipBit(stored.Cell(place, block));
        }

        foreach (int place in lost)
        {
            byte[] file = stored.Set.Parts[(place, 1)];
            stored.Set.Parts[(place, 1)] = file[..random.Next(file.Length)];
            if (random.Next(3) == 0)
                stored.Set.Parts.Remove((place, 1));
            if (random.Next(3) == 0)
                stored.Set.Files[place] = null;
        }

        int offset = random.Pick(0, random.Next(stored.Bytes.Length));

        await stored.Read(offset, likelyEnd: random.Next(2 * stored.Bytes.Length)).ShouldBeAsync(stored.Bytes.AsMemory(offset));
    });

    [Fact]
    public Task Block_with_too_few_shards_should_fail_without_wrong_bytes() => Rounds.CheckAsync(60, async random =>
    {
        var stored = new Stored(random, random.Pick(Schemes));
        int block = random.Next(stored.Blocks);
        foreach (int place in random.Order(stored.Count).Take(stored.Parity + 1))
            random.FlipBit(stored.Cell(place, block));

        string refusal = await stored.Read(0, likelyEnd: random.Pick(0, int.MaxValue)).ShouldFailWithinAsync(stored.Bytes);

        Assert.StartsWith($"block {block + 1} of part 1 has only {stored.Count - stored.Parity - 1} of", refusal);
    });

    [Fact]
    [Trait("Tier", "Full")]
    public Task Confirmed_read_should_notice_the_file_of_another_drive() => Rounds.CheckAsync(60, async random =>
    {
        var stored = new Stored(random, random.Pick(Schemes[2..]));
        await stored.Read(0, confirms: true).ShouldBeAsync(stored.Bytes);
        (int, uint) first = (stored.PlaceOf(0), 1), second = (stored.PlaceOf(1), 1);
        stored.Set.Parts[first] = stored.Set.Parts[second];

        Assert.Contains("contradicts", await stored.Read(0, confirms: true).ShouldFailWithinAsync(stored.Bytes));
    });

    [Fact]
    public async Task Confirmed_read_should_need_a_spare_shard()
    {
        var stored = new Stored(new Random(1), (3, 1));
        stored.Set.Parts.Remove((0, 1));

        await stored.Read(0).ShouldBeAsync(stored.Bytes);
        Assert.Contains("only 3 of the 4", await stored.Read(0, confirms: true).ShouldFailWithinAsync([]));
    }

    [Fact]
    public async Task Healthy_read_should_take_only_the_data_shards_of_its_blocks()
    {
        Fields version = XlFile.Object(1, 1, 2, 2, 10_000);
        version["EcBSize"] = 2000;
        var set = MemorySet.Of(version, new Random(1), new byte[10_000]);
        (ShardReader shards, XlVersion stored) = set.Open();

        await new VersionReader(shards, stored, null).ReadAsync(3999, 2).ShouldBeAsync(new byte[2]);

        Assert.Equal(4 * (HashBytes + 1000), set.BytesRead);
    }

    private sealed class Stored
    {
        private readonly int _stride;

        public Stored(Random random, (int Data, int Parity) scheme)
        {
            int blockBytes = XlMeta.BlockBytesMin + random.Pick(0, random.Next(100));
            (Count, Parity, Blocks) = (scheme.Data + scheme.Parity, scheme.Parity, random.Next(1, 6));
            Bytes = random.Bytes((Blocks * blockBytes) - random.Pick(0, blockBytes - (Blocks > 1 ? 1 : 200), random.Next(800)));
            _stride = HashBytes + ((blockBytes + scheme.Data - 1) / scheme.Data);
            Fields version = XlFile.Object(1, 1, scheme.Data, scheme.Parity, Bytes.Length);
            version["EcBSize"] = blockBytes;
            Set = MemorySet.Of(version, random, Bytes);
        }

        public MemorySet Set { get; }

        public byte[] Bytes { get; }

        public int Count { get; }

        public int Parity { get; }

        public int Blocks { get; }

        public int PlaceOf(int shard) => Set.Open().Version.Distribution.ToList().IndexOf(shard);

        /// <summary>With its checksum.</summary>
        public Span<byte> Cell(int place, int block)
        {
            Span<byte> rest = Set.Parts[(place, 1)].AsSpan(block * _stride);
            return rest[..Math.Min(rest.Length, _stride)];
        }

        public IAsyncEnumerable<ReadOnlyMemory<byte>> Read(long offset, long likelyEnd = int.MaxValue, bool confirms = false)
        {
            (ShardReader shards, XlVersion version) = Set.Open(confirms);
            return shards.ReadAsync(version.Parts[0], offset, likelyEnd);
        }
    }
}
