using System.Security.Cryptography;
using Predastore.Http.Minio.Volume;

namespace Predastore.Http.Tests.Minio.Volume;

public sealed class VersionReaderSpecs
{
    private const string Internal = XlFile.Internal, Sse = XlFile.Sse;

    public static TheoryData<bool, bool> Forms => new() { { false, false }, { true, false }, { false, true }, { true, true } };

    [Theory]
    [Trait("Tier", "Full")]
    [MemberData(nameof(Forms))]
    public Task Any_range_should_give_the_bytes_of_the_client(bool isCompressed, bool isEncrypted)
        => Rounds.CheckAsync(10, async random =>
    {
        var upload = new Upload(random, isCompressed, isEncrypted);
        for (int left = random.Next(1, 4); left > 0; left--)
            upload.Add(random.Next(1, 5), random.Pick(10, 3000, 70_000));
        (VersionReader reader, _) = upload.Store();
        byte[] plain = [.. upload.Plain];

        await reader.ReadAsync(0, plain.Length).ShouldBeAsync(plain);
        await reader.ReadAsync(plain.Length - 1, 2).ShouldFailWithinAsync(plain[^1..]);
        for (int round = 0; round < 8; round++)
        {
            int[] ends = [.. new[] { Place(), Place() }.Order()];
            await reader.ReadAsync(ends[0], ends[1] - ends[0]).ShouldBeAsync(plain.AsMemory(ends[0]..ends[1]));
        }

        int Place() => Math.Clamp(
            random.Pick(random.Next(plain.Length), random.Pick(upload.Borders) + random.Next(-1, 2)), 0, plain.Length);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Index_should_spare_the_blocks_before_a_range(bool isEncrypted)
    {
        var upload = new Upload(new Random(1), isCompressed: true, isEncrypted);
        upload.Add(40, 30_000, step: 1);
        (VersionReader reader, MemorySet set) = upload.Store();

        await reader.ReadAsync(upload.Plain.Count - 10, 10).ShouldBeAsync(upload.Plain[^10..].ToArray());

        Assert.InRange(set.BytesRead, 1, set.Parts[(0, 2)].Length);
    }

    [Theory]
    [InlineData(-1, "longer")]
    [InlineData(1, "too early")]
    public async Task Part_of_another_size_should_fail_before_its_last_byte(int difference, string problem)
    {
        var upload = new Upload(new Random(1), isCompressed: true, isEncrypted: false);
        upload.Add(3, 1000);
        long size = upload.Sizes[0] += difference;

        (byte[] bytes, InvalidDataException? refusal) = await upload.Store().Reader.ReadAsync(0, size).TryJoinAsync();

        Assert.Contains(problem, refusal?.Message);
        Assert.InRange(bytes.Length, 0, size - 1);
    }

    // Compresses and encrypts parts as MinIO does. They get the numbers 2, 4 and so on.
    private sealed class Upload(Random random, bool isCompressed, bool isEncrypted)
    {
        private readonly byte[] _objectKey = random.Bytes(32);
        private readonly List<byte[]> _parts = [], _indexes = [];

        public List<byte> Plain { get; } = [];

        public List<long> Sizes { get; } = [];

        /// <summary>Where parts, blocks and packages begin.</summary>
        public List<int> Borders { get; } = [];

        public void Add(int blocks, int blockBytesMax, int? step = null)
        {
            var writer = new S2Writer(random);
            for (; blocks > 0; blocks--)
                writer.Add(random.Next(1, blockBytesMax));
            int every = step ?? random.Next(3);
            byte[] stored = [.. isCompressed ? writer.Stream : writer.Plain];
            byte[] index = every == 0 ? [] : S2Writer.Index([.. writer.Chunks.Where((_, at) => at % every == 0)], blockBytesMax);
            _parts.Add(Encrypt(stored, BitConverter.GetBytes(2 * (_parts.Count + 1))));
            _indexes.Add(isCompressed ? Encrypt(index, "compression-index"u8) : []);
            Borders.AddRange(writer.Chunks.Select(chunk => Plain.Count + (int)chunk.Plain).Append(Plain.Count + Dare.DataBytes));
            Sizes.Add(writer.Plain.Count);
            Plain.AddRange(writer.Plain);
        }

        public (VersionReader Reader, MemorySet Set) Store()
        {
            Fields version = XlFile.Object(1, 1, 3, 2, [.. _parts.Select(part => (long)part.Length)]);
            version["PartNums"] = _parts.Select((_, at) => 2 * (at + 1)).ToArray();
            (version["PartASizes"], version["PartIdx"], version["EcBSize"]) = (Sizes, _indexes, 20_000);
            Fields system = version.Map("MetaSys");
            if (isCompressed)
                system[$"{Internal}compression"] = "klauspost/compress/s2";
            if (isEncrypted)
            {
                byte[] iv = random.Bytes(32), binding = [.. iv, .. "SSE-CDAREv2-HMAC-SHA256bucket/key"u8];
                byte[] wrapped = DareWriter.Encrypt(_objectKey, HMACSHA256.HashData(MinioSample.ClientKey, binding), random);
                (system[$"{Sse}iv"], system[$"{Sse}sealed-key"]) = (Convert.ToBase64String(iv), Convert.ToBase64String(wrapped));
                (system[$"{Sse}seal-algorithm"], system[$"{Internal}encrypted-multipart"]) = ("DAREv2-HMAC-SHA256", "");
            }

            var set = MemorySet.Of(version, random, _parts);
            (ShardReader shards, XlVersion stored) = set.Open();
            return (new VersionReader(shards, stored, MinioSample.KeysOf("bucket", "key", stored)), set);
        }

        private byte[] Encrypt(byte[] plain, ReadOnlySpan<byte> purpose)
            => isEncrypted ? DareWriter.Encrypt(plain, HMACSHA256.HashData(_objectKey, purpose), random) : plain;
    }
}
