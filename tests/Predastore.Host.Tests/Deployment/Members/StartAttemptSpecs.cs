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

        SettingValues flags = new StartAttempt(restart, TextWriter.Null, first).Adjust(SettingValues.None
            .With(NodeSetting.NewReplica, true, "flag").With(NodeSetting.NewDisks, [7], "flag")
            .With(NodeSetting.AcceptsOlderMetadata, true, "flag").With(NodeSetting.StopGraceSeconds, 1, "flag"));

        Assert.Equal(wasReady ? 1 : 4, flags.Rows.Count());
        Assert.True(flags.Has(NodeSetting.StopGraceSeconds));
    }
}
