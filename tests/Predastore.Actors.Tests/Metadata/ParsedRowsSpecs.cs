using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Tests.Metadata;

public sealed class ParsedRowsSpecs
{
    [Fact]
    public void Large_rows_should_displace_each_other_and_the_last_should_stay()
    {
        var rows = new ParsedRows();
        byte[][] values = [.. Enumerable.Range(0, 100).Select(_ => new BucketRow { Name = new('n', 250_000) }.ToByteArray())];
        BucketRow[] parsed = [.. values.Select(value => rows.Of(value, BucketRow.Parser)!)];

        int kept = Enumerable.Range(0, values.Length).Reverse()
            .Count(at => ReferenceEquals(parsed[at], rows.Of(values[at], BucketRow.Parser)));

        Assert.InRange(kept * 250_000, 1, HotRowsKv.FullBytes / 4);
    }
}
