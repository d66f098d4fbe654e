using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Tests.Metadata;

public sealed class AuditSpecs : BenchSpecs
{
    private const string Administrator = "administrator AKIAADMIN", User = "arn:aws:iam::000000000001:user/ann";

    public AuditSpecs()
    {
        _bench.Put(_bench.Bucket(), "key");
        Raise(2);
    }

    [Fact]
    public void Pages_should_show_every_row_once_whatever_its_kind_and_level()
    {
        var random = new Random(7);
        for (int number = 1; number <= 300; number++)
        {
            if (number == 40)
                Raise(3);
            Command[] kinds = [Setting(Administrator), Setting(User), Acl(), Identities($"{number:d12}")];
            Assert.Equal(ResultCode.ResultOk, _bench.Execute(kinds[random.Next(kinds.Length)]).Code);
        }

        List<ulong> numbers = [];
        QueryResult page;
        do
        {
            page = Page(before: numbers.LastOrDefault(), limit: (uint)random.Next(1, 30));
            numbers.AddRange(page.Audit.Select(row => row.Number));
        }
        while (page.Truncated);

        Assert.Equal(Enumerable.Range(1, 300).Reverse().Select(number => (ulong)number), numbers);
    }

    [Fact]
    public void Flood_of_one_kind_should_push_out_only_the_oldest_rows_of_that_kind()
    {
        _bench.Execute(Setting(User));
        Raise(3);
        foreach (Command command in (Command[])[Setting(Administrator), Acl(), Identities("000000000001")])
            _bench.Execute(command);

        // The numbers 5 and 6 are the two too many.
        ReadOnlyMemory<byte> flood = Setting(User).ToByteArray();
        foreach (int[] some in Enumerable.Range(0, (int)KeySchema.AuditRowsOfKindMax + 2).Chunk(1000))
            _bench.Store.Apply([.. some.Select((_, at) => new MetadataEntry(_bench.Index + 1 + (ulong)at, 1, flood))]);

        Assert.Equal([8ul, 7, 4, 3, 2, 1], Page(before: 9, limit: 10).Audit.Select(row => row.Number));
        Assert.Equal(KeySchema.AuditRowsOfKindMax + 6, Page(before: 0, limit: 1).Audit[0].Number);
    }

    [Fact]
    public void Refused_command_should_write_no_row()
    {
        Raise(3);
        Command late = Setting(User);
        late.UpdateBucket.IfGeneration = 0;

        Assert.Equal(ResultCode.ResultConflict, _bench.Execute(late).Code);
        Assert.Empty(Page(before: 0, limit: 10).Audit);
    }

    private static Command Setting(string who)
        => new() { UpdateBucket = new UpdateBucket { Name = "b", SetTags = true }, Audit = new AuditRow { Who = who } };

    private static Command Acl()
        => new() { UpdateVersion = new UpdateVersion { Bucket = "b", Key = "key", Acl = "private" },
            Audit = new AuditRow { Who = User } };

    private static Command Identities(string account)
        => new() { ChangeIdentities = new ChangeIdentities { Account = account, Audit = new AuditRow { Who = User } } };

    private void Raise(uint level)
        => _bench.Execute(new Command { FeatureLevel = level, RaiseLevel = new RaiseLevel { Level = level } });

    private QueryResult Page(ulong before, uint limit)
        => _bench.Ask(new Query { ListAudit = new ListAudit { Before = before, Limit = limit } });
}
