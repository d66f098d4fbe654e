using Predastore.Host.Config;
using Predastore.Host.Deployment.Members;

namespace Predastore.Host.Tests.Deployment.Members;

public sealed class StartAttemptSpecs
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Flags_that_accept_a_loss_should_last_until_the_node_was_ready(bool wasReady)
    {
        using var restart = new CancellationTokenSource();
        var first = new StartAttempt(restart, TextWriter.Null, null) { WasReady = wasReady };

        NodeFlags flags = new StartAttempt(restart, TextWriter.Null, first)
            .Adjust(new NodeFlags { NewReplica = true, NewDisks = [7], AcceptsOlderMetadata = true });

        Assert.Equal((!wasReady, !wasReady, !wasReady), (flags.NewReplica, flags.NewDisks is [7], flags.AcceptsOlderMetadata));
    }
}
