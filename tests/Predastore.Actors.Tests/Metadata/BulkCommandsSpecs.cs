using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Replica;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>Which commands a replica applies only a few at a time.</summary>
public sealed class BulkCommandsSpecs
{
    [Fact]
    public void Steps_of_jobs_should_be_bulk_and_requests_of_clients_not()
    {
        Command[] steps =
        [
            new() { ChangeRewind = new() { Advance = 7 } }, new() { ChangeRewind = new() { Expire = new() } },
            new() { ChangeLink = new() { ScanLimit = 500 } }, new() { ChangeSite = new() { Sweep = 7 } },
        ];
        Command[] others =
        [
            new() { ChangeRewind = new() { Mark = true } }, new() { ChangeLink = new() { Take = true } },
            new() { PutVersion = new() }, new() { ExpandGarbage = new() },
        ];

        Assert.All(steps, step => Assert.True(BulkCommands.IsBulk(step.ToByteArray())));
        Assert.All(others, other => Assert.False(BulkCommands.IsBulk(other.ToByteArray())));
        Assert.False(BulkCommands.IsBulk((byte[])[0xFF]));
    }
}
