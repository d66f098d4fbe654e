using Google.Protobuf;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Metadata;

public sealed class DefinitionSpecs : BenchSpecs
{
    /// <summary>With <c>GOLDEN_LOGS</c> it writes the golden log of the cluster definition.</summary>
    [Fact]
    public void Definition_should_replace_only_the_version_that_was_read()
    {
        for (uint level = 2; level <= Feature.ClusterDefinition; level++)
            Run(new() { RaiseLevel = new() { Level = level, Origin = level == Feature.Stamps ? 7u : 0 } });

        Assert.Equal(
            [ResultCode.ResultOk, ResultCode.ResultConflict, ResultCode.ResultRefused, ResultCode.ResultRefused,
                ResultCode.ResultOk],
            [Set(0, 1, "first"), Set(0, 2, "rival"), Set(1, 1, "not newer"), Set(1, 2, ""), Set(1, 9, "after a restore")]);
        DefinitionRow stored = _bench.Ask(new Query { GetDefinition = new() }).Definition;
        Assert.Equal((9ul, "after a restore"), (stored.Version, stored.Document.ToStringUtf8()));
        _bench.WriteGoldenLog("cluster-definition");
    }

    private ResultCode Set(ulong read, ulong version, string text) => Run(new()
    {
        SetDefinition = new() { IfVersion = read, Row = new() { Version = version, Document = ByteString.CopyFromUtf8(text) } },
    });

    private ResultCode Run(Command command) => _bench.Propose(command).Code;
}
