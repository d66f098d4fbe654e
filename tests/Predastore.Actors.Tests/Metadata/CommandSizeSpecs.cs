using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Raft.Core;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>The largest commands fit into a log entry, together with an audit row and a fence.</summary>
public sealed class CommandSizeSpecs
{
    private static readonly string Key = new('k', 1024), Name = new('b', 63);

    public static TheoryData<string> Names => [.. Largest.Keys];

    private static Dictionary<string, Func<Command>> Largest { get; } = new()
    {
        ["completion of a replica or a restored version"] = () =>
        {
            var row = new VersionRow { Key = Key, ForeignId = Key };
            row.Attributes = new() { ContentType = new string('h', 24 << 10), Grants = new() };
            row.Tags.AddRange(Many(10, _ => new Pair { Name = new string('n', 512), Value = Key }));
            row.Attributes.Grants.Items.AddRange(Many(100, _ => new Grant { Account = Name, Permission = "FULL_CONTROL" }));
            List<CompletePart> parts = Many(10_000, number => new CompletePart { Number = number, Etag = new string('e', 32) });
            var complete = CompleteUpload.OfCopy(new BucketRow { Name = Name }, row, Bytes(16), parts);
            complete.Merge = row;
            return new() { CompleteUpload = complete };
        },
        ["bucket setting"] = () => new()
        {
            UpdateBucket = new() { Name = Name, PutDocuments = { [Name] = Bytes(CommandSize.DocumentBytesMax) } },
        },
        ["replacement of shared data"] = () =>
        {
            DataRow data = Bench.Data(1, 1, placement: [.. Enumerable.Repeat(uint.MaxValue, 32)]);
            data.Keys.AddRange(Many(DataRow.KeysPerCommand, _ => new WrappedKey { BucketId = 1ul << 48, Blob = Bytes(49) }));
            return new() { ReplaceData = new() { DataId = Bytes(32), Data = data } };
        },
        ["chunk of a list"] = () => new()
        {
            DeleteVersions = new()
            {
                Bucket = Name,
                Items = { CommandSize.Split(Many(1000, _ => new DeleteItem { Key = Key, VersionId = Key })).First() },
            },
        },
    };

    [Theory]
    [MemberData(nameof(Names))]
    public void Largest_command_should_fit(string name)
    {
        Command command = Largest[name]();
        command.Audit = new AuditRow { Account = Name, Who = Key, From = Name, RequestId = Name, Action = Name, Target = Key };

        // Unknown bytes stand for the fields of the fence.
        command.Fence = Fence.Parser.ParseFrom([0xFA, 0x7F, 61, .. new byte[61]]);
        (command.WriteId, command.TimeMs) = (ulong.MaxValue, long.MaxValue);
        Assert.InRange(command.CalculateSize(), CommandSize.EntryBytesMax / 2, new RaftSettings().EntryBytesMax);
        Assert.Null(CommandSize.Refusal(command));
    }

    [Fact]
    public void Split_should_keep_every_item_in_its_order()
    {
        List<DeleteItem> items = Many(1000, number => new DeleteItem { Key = $"{number}{Key}" });
        List<DeleteItem>[] chunks = [.. CommandSize.Split(items)];
        Assert.Equal(items, chunks.SelectMany(chunk => chunk));
        Assert.Equal(6, chunks.Length);
    }

    [Fact]
    public async Task Node_without_a_replica_should_refuse_an_oversized_command_without_sending_it()
    {
        var command = new Command { SetDefinition = new() { Row = new() { Document = Bytes(1 << 20) } } };
        CommandResult result = await new RemoteMetadata(null!, null!).ProposeAsync(command, TimeSpan.FromSeconds(1), default);
        Assert.Equal(ResultCode.ResultEntityTooLarge, result.Code);
    }

    private static ByteString Bytes(int count) => ByteString.CopyFrom(new byte[count]);

    private static List<T> Many<T>(int count, Func<uint, T> make) => [.. Enumerable.Range(1, count).Select(at => make((uint)at))];
}
