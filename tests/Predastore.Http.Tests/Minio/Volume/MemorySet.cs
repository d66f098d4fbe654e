using Predastore.Actors.Migration;
using Predastore.Http.Minio.Volume;
using Predastore.Shards.Codec;

namespace Predastore.Http.Tests.Minio.Volume;

/// <summary>An erasure set in memory that has one version. Its calls complete at once.</summary>
internal sealed class MemorySet : IDriveHost
{
    private readonly DriveSlot[] _drives;

    public MemorySet(int drives)
    {
        _drives = [.. Enumerable.Range(0, drives)
            .Select(place => new DriveSlot($"{place}", this, new() { Path = $"/d{place}" }))];
        Files = new byte[drives][];
    }

    public uint Node => 0;

    /// <summary>The <c>xl.meta</c> of each drive.</summary>
    public byte[]?[] Files { get; }

    /// <summary>A file that is not here cannot be read.</summary>
    public Dictionary<(int Place, uint Part), byte[]> Parts { get; } = [];

    public long BytesRead { get; private set; }

    /// <summary>Stores a version, with its shards in any order. Its <c>EcIndex</c> is the place of the drive.</summary>
    public static MemorySet Of(Fields version, Random random, params IReadOnlyList<byte[]> parts)
    {
        (int data, int parity, int blockBytes) = ((int)version["EcM"]!, (int)version["EcN"]!, (int)version["EcBSize"]!);
        var set = new MemorySet(data + parity);
        int[] shards = random.Order(data + parity);
        version["EcDist"] = Array.ConvertAll(shards, shard => shard + 1);
        foreach ((int number, byte[] part) in ((int[])version["PartNums"]!).Zip(parts))
        {
            byte[][][] blocks = [.. part.Chunk(blockBytes).Select(block => Encode(block, data, parity))];
            foreach ((int place, int shard) in shards.Index())
            {
                using var file = new MemoryStream();
                foreach (byte[][] cells in blocks)
                    file.Write([.. HighwayHash.OfBlock(cells[shard]), .. cells[shard]]);
                set.Parts[(place, (uint)number)] = file.ToArray();
            }
        }

        for (int place = 0; place < shards.Length; place++)
        {
            version["EcIndex"] = place + 1;
            set.Files[place] = XlFile.Of(version);
        }

        return set;
    }

    public StoredKey Key() => new("key", [new SetFiles(
        _drives, [.. Files.Select(file => file is null ? null : XlFile.Listed(file))], [.. Files.Select(_ => true)])]);

    public (ShardReader Shards, XlVersion Version) Open(bool confirms = false)
    {
        StoredKey key = Key();
        var calls = new DriveCalls(() => [this], null, TimeProvider.System);
        return (new ShardReader(calls, "bucket", key, key.Versions[0]) { Confirms = confirms }, key.Versions[0].Version);
    }

    public Task<DriveResponse> CallAsync(DriveRequest request, Memory<byte> shard, CancellationToken cancel)
    {
        ShardRange range = request.ReadShard;
        Assert.InRange(range.Length, 1u, (uint)RemoteDrives.ShardBytesMax);
        if (!Parts.TryGetValue((Array.FindIndex(_drives, drive => drive.Id == request.Drive), range.Part), out byte[]? file))
            return Task.FromResult(new DriveResponse { Failure = "the file is missing" });
        Memory<byte> bytes = file.AsMemory((int)Math.Min(range.Offset, file.Length));
        bytes = bytes[..Math.Min(bytes.Length, shard.Length)];
        bytes.CopyTo(shard);
        BytesRead += bytes.Length;
        return Task.FromResult(new DriveResponse { ShardBytes = (uint)bytes.Length });
    }

    private static byte[][] Encode(byte[] block, int data, int parity)
    {
        int size = (block.Length + data - 1) / data;
        Array.Resize(ref block, size * (data + parity));
        byte[][] cells = [.. block.Chunk(size)];
        ReedSolomon.For(data, parity).Encode(
            [.. cells[..data].Select(cell => new ReadOnlyMemory<byte>(cell))],
            [.. cells[data..].Select(cell => cell.AsMemory())]);
        return cells;
    }
}
