using System.Buffers;
using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Tests.Backups;
using Predastore.Shards.Disk;
using Xunit;
using static Predastore.Testing.ByteFuzz;

namespace Predastore.Actors.Tests.Fuzz;

/// <summary>
/// The parsers of a repository, fed by somebody who can write to it and so can make every checksum fit. Each gives a value that
/// is safe to use, or says that the file is damaged. <c>scripts/fuzz.sh</c> makes up new inputs.
/// </summary>
public sealed partial class FuzzSpecs
{
    [Fact]
    public Task Repository_manifest_should_name_only_its_own_files_or_be_refused()
    {
        var layer = new Layer { Name = "000001-0123456789abcdef-rows", Files = { new TableFile { Bytes = 900, IndexAt = 800 } } };
        return FuzzAsync(
            new SnapshotManifest { BeganMs = 1L << 47, Tables = new TableSet { Rows = { layer } } }.ToByteArray(), bytes =>
        {
            SnapshotManifest? manifest = ManifestFormat.ReadManifest([.. bytes, .. SHA256.HashData(bytes)]);
            Assert.True(manifest is null || (manifest.Began.Year >= 1970 && manifest.Number >= 0));
            Assert.All(
                RepositoryNames.FilesOf(manifest?.Tables ?? new()), file => Assert.Matches(@"\Atables/[\w-]+\z", file.Name));
            return Task.FromResult(manifest is not null);
        });
    }

    [Fact]
    public Task Checksummed_file_should_be_exact_or_refused() => FuzzAsync(ChecksummedFile.Encode("content"u8), bytes =>
    {
        // Hardly any edit keeps the checksum right, so half of the inputs get a new one.
        byte[] file = bytes.Length % 2 == 0 ? ChecksummedFile.Encode(bytes) : bytes;
        byte[]? content = ChecksummedFile.TryDecode(file);
        Assert.Equal(file, content is null ? file : ChecksummedFile.Encode(content));
        return Task.FromResult(content is not null);
    });

    [Fact]
    public Task Repository_location_should_name_possible_slots_or_be_refused()
        => FuzzAsync(new DataLocation
        {
            Extents = { new PackExtent { Pack = "000001-a", Slot = 60_000,
            Count = 300 } }
        }.ToByteArray(), bytes =>
        {
            var use = new SlotSet();
            foreach (PackExtent extent in ManifestFormat.ReadLocation(bytes).Extents)
            {
                Assert.Matches(@"\A[\w-]+\z", extent.Pack);
                Assert.InRange((long)extent.Slot + extent.Count, 1, PackIndex.SlotsMax);
                use.Add(extent);
            }

            return Task.FromResult(true);
        });

    [Fact]
    public Task Repository_pack_should_have_pieces_within_its_file_or_be_refused()
    {
        var pack = new PackBuilder();
        pack.Add(new byte[PackIndex.KeyBytes], 0, "first"u8);
        pack.Add(new byte[PackIndex.KeyBytes], 7, "second"u8);
        return FuzzAsync(pack.Finish().ToArray(), async bytes =>
        {
            const int EntriesBytes = 2 * PackIndex.EntryBytes;
            if (bytes.Length >= EntriesBytes + PackIndex.TrailerBytes)
                SHA256.HashData(bytes.AsSpan(..^PackIndex.TrailerBytes)[^EntriesBytes..],
                    bytes.AsSpan(^PackIndex.TrailerBytes));
            using var files = new MemoryFiles { All = { ["pack"] = (bytes, default) } };
            PackIndex? index = await PackIndex.ReadAsync(files, new StoredFile("pack", bytes.Length, default), default);
            foreach (PackEntry entry in index?.Entries ?? [])
            {
                Assert.Same(entry, index!.Find(entry.Slot));
                entry.Fits(bytes.AsSpan(entry.Offset, entry.Bytes));
            }

            return index is not null;
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Repository_layer_should_give_ascending_rows_or_be_refused(bool changesIndex)
    {
        var seal = new BlockCipher(RowsKey.Public, "layer");
        byte[] block = Block(
            new("a"u8.ToArray(), "one"u8.ToArray()), new("b"u8.ToArray(), default, true), new("c"u8.ToArray(), new byte[9]));
        byte[] index = Block(new TableRow("a"u8.ToArray(), new byte[4]));
        return FuzzAsync(changesIndex ? index : block, async bytes =>
        {
            byte[] first = seal.Encrypt(0, 0, changesIndex ? block : bytes),
                file = [.. first, .. seal.Encrypt(0, first.Length, changesIndex ? bytes : index)];
            var layer = new Layer { Name = "layer", Files = { new TableFile { Bytes = file.Length, IndexAt = first.Length } } };
            using var files = new MemoryFiles { All = { [RepositoryNames.TableFile(layer, 0)] = (file, default) } };
            var table = new Table(files, [layer], RowsKey.Public);
            List<TableRow> rows = await table.ScanAsync(default, default).ToListAsync();
            Assert.All(rows.Zip(rows.Skip(1)), pair => Assert.True(pair.First.CompareTo(pair.Second.Key) < 0));
            await table.FindAsync("c"u8.ToArray(), default);
            return true;
        });
    }

    private static byte[] Block(params TableRow[] rows)
    {
        var block = new ArrayBufferWriter<byte>();
        foreach (TableRow row in rows)
            row.WriteTo(block);
        return block.WrittenSpan.ToArray();
    }
}
