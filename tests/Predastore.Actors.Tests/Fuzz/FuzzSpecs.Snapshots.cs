using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Raft;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;
using Xunit;
using static Predastore.Testing.ByteFuzz;

namespace Predastore.Actors.Tests.Fuzz;

public sealed partial class FuzzSpecs
{
    [Fact]
    public Task Table_snapshot_should_write_only_the_files_of_a_database_or_be_refused()
    {
        var position = new LogPosition(2, 1);
        byte[] checksum = [.. BitConverter.GetBytes(Crc32C.Of("table"u8)).Reverse()];
        byte[] valid =
            [.. TableFormat.Header(position, 5, 1), .. TableFormat.FileHeader("000001.sst", 5), .. "table"u8, .. checksum];
        return FuzzAsync(valid, bytes =>
        {
            var disk = new MemoryDisk();
            using var machine = new MetadataMachine("/replica", disk, new MemoryKvFactory());
            machine.Open("");
            using ISnapshotSink sink = machine.ReceiveTables(position);
            sink.Write(bytes);
            Assert.All(disk.Files(), file => Assert.Matches(@"\A/replica/state-1/\w[\w.-]+\z", file.Path));
            return Task.FromResult(true);
        });
    }
}
