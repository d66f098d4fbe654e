using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;

namespace Predastore.Actors.Tests.Nodes;

public sealed class NodeLevelsSpecs
{
    [Fact]
    public async Task Step_that_another_node_has_passed_should_count_as_done()
    {
        var metadata = new AtLevelThree();
        await new NodeLevels(metadata, null!, null!, null!, NullLogger.Instance)
            .RaiseLevelAsync(new UpgradeCheck(1, 3, []), default);
        Assert.Equal([2u, 3u], metadata.Steps);
    }

    private sealed class AtLevelThree : IMetadata
    {
        public List<uint> Steps { get; } = [];

        public Task<CommandResult> ProposeAsync(Command command, TimeSpan timeout, CancellationToken cancel)
        {
            Steps.Add(command.RaiseLevel.Level);
            return Task.FromResult(new CommandResult { Code = Steps[^1] == 3 ? ResultCode.ResultOk : ResultCode.ResultConflict });
        }

        public Task<QueryResult> QueryAsync(Query query, TimeSpan timeout, CancellationToken cancel)
            => throw new NotSupportedException();
    }
}
