using Predastore.Actors.Metadata;
using Predastore.Actors.Raft.Core;
using Predastore.Host.Operate;

namespace Predastore.Host.Tests.Operate;

public sealed class ClusterStepsSpecs
{
    [Theory]
    [InlineData(StoreFailure.Unknown)]
    [InlineData(StoreFailure.Unavailable)]
    public async Task Step_that_a_change_of_the_voters_interrupts_should_stay_pending(StoreFailure failure)
        => Assert.Equal(ChangeResult.Unknown("no response"), await FailAsync(failure));

    [Fact]
    public Task Other_failures_should_end_the_command()
        => Assert.ThrowsAsync<StoreException>(() => FailAsync(StoreFailure.Full));

    private static Task<ChangeResult> FailAsync(StoreFailure failure)
        => ClusterSteps.OutcomeOfAsync(Task.FromException(new StoreException(failure, "no response.")));
}
