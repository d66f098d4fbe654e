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

    [Theory]
    [InlineData(true, 86400)]
    [InlineData(false, 0)]
    public async Task Only_a_new_cluster_should_get_a_rewind_window(bool isNew, uint seconds)
    {
        var metadata = new AtLevelThree();
        var levels = new NodeLevels(metadata, null!, null!, null!, NullLogger.Instance);
        if (isNew)
            levels.RaiseNewCluster();
        await levels.RaiseLevelAsync(new UpgradeCheck(2, 4, []), default);

        Assert.Equal([0u, seconds], metadata.Windows);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_a_new_cluster_should_ignore_public_acls(bool isNew)
    {
        var metadata = new AtLevelThree();
        var levels = new NodeLevels(metadata, null!, null!, null!, NullLogger.Instance);
        if (isNew)
            levels.RaiseNewCluster();
        await levels.RaiseLevelAsync(new UpgradeCheck(Feature.PrivateByDefault - 1, Feature.PrivateByDefault, []), default);

        Assert.Equal(isNew, metadata.IgnoresPublicAcls);
    }

    private sealed class AtLevelThree : IMetadata
    {
        public List<uint> Steps { get; } = [];

        public List<uint> Windows { get; } = [];

        public bool IgnoresPublicAcls { get; private set; }

        public Task<CommandResult> ProposeAsync(Command command, TimeSpan timeout, CancellationToken cancel)
        {
            Steps.Add(command.RaiseLevel.Level);
            IgnoresPublicAcls |= command.RaiseLevel.IgnoresPublicAcls;
            Windows.Add(command.RaiseLevel.RewindSeconds);
            return Task.FromResult(new CommandResult { Code = Steps[^1] == 3 ? ResultCode.ResultOk : ResultCode.ResultConflict });
        }

        public Task<QueryResult> QueryAsync(Query query, TimeSpan timeout, CancellationToken cancel)
            => throw new NotSupportedException();
    }
}
