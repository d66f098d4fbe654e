using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Metadata;

namespace Predastore.Actors.Tests.Client;

public sealed class ReportedResultsSpecs : BenchSpecs
{
    [Fact]
    public void One_report_should_delete_as_many_results_as_a_session_counts_on()
    {
        MetadataEntry[] writes =
        [
            .. Enumerable.Range(1, (int)WriteSession.ResultsPerReport)
                .Select(n => new MetadataEntry(_bench.Index + (ulong)n, 1, Write(_bench.NextWriteId()).ToByteArray())),
        ];
        _bench.Store.Apply(writes);
        ulong last = _bench.NextWriteId() - 1;
        Assert.Equal(ResultCode.ResultNoSuchBucket, _bench.Execute(Write(last)).Code);

        _bench.Must(new() { ReportSession = new() { Session = _bench.Session, Low = (uint)last + 1 } });

        Assert.Equal(ResultCode.ResultBelowLow, _bench.Execute(Write(last)).Code);
    }

    private static Command Write(ulong id) => new() { WriteId = id, DeleteBucket = new() { Name = "none" } };
}
