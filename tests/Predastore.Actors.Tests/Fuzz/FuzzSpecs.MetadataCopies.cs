using System.Buffers.Binary;
using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Metadata;
using Predastore.Actors.MetadataCopies;
using Predastore.Actors.Tests.MetadataCopies;
using Predastore.Shards.Disk;
using Xunit;
using static Predastore.Testing.ByteFuzz;

namespace Predastore.Actors.Tests.Fuzz;

/// <content>The files of a copy of the metadata on a data disk.</content>
public sealed partial class FuzzSpecs
{
    [Fact]
    public Task Copy_manifest_should_name_only_its_own_files_or_be_refused()
    {
        var valid = new CopyManifest
        {
            Format = MetadataCopy.Format,
            ClusterId = ByteString.CopyFrom(new byte[16]),
            TimeMs = 1L << 47,
            Rows = new Layer { Name = "rows-of-a-copy", Files = { new TableFile { Bytes = 4 << 20, IndexAt = 800 } } },
        };
        return FuzzAsync(valid.ToByteArray(), bytes =>
        {
            CopyManifest manifest = MetadataCopy.ParseManifest([.. bytes, .. SHA256.HashData(bytes)]);
            Assert.Matches(@"\A[\w-]+\z", manifest.Rows.Name);
            Assert.InRange(DateTimeOffset.FromUnixTimeMilliseconds(manifest.TimeMs).Year, 1970, 9999);
            Assert.All(manifest.Rows.Files, file => Assert.InRange(file.Bytes, file.IndexAt + 1, MetadataCopy.RowsFileBytesMax));
            return Task.FromResult(true);
        });
    }

    [Fact]
    public Task Copy_log_block_should_decrypt_only_as_it_was_written()
    {
        var entry = new MetadataEntry(8, 2, new Command { TimeMs = 5 }.ToByteArray());
        LogBlock valid = LogBlock.Encrypt(RowsKey.Public, new MetadataCopyEnd(7, 2, 0, 0), [MetadataCopyBench.EntryOf(entry)])[0];
        return FuzzAsync(valid.Bytes.ToArray(), bytes =>
        {
            BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(4), Crc32C.Of(bytes.AsSpan(8)));
            LogBlock? block = LogBlock.Parse(bytes);
            Assert.False(block is not null && LogBlock.IsTorn(bytes));
            Assert.Equal(valid.Bytes.Span.SequenceEqual(bytes), block?.Decrypt(RowsKey.Public) is not null);
            return Task.FromResult(block is not null);
        });
    }
}
