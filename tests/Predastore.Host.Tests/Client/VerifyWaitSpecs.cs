using Predastore.Host.Commands.Admin.Replication;
using Predastore.Http.Admin.Replication;

namespace Predastore.Host.Tests.Client;

/// <summary>When <c>s3d admin replication verify --wait</c> ends. Each answer takes 20 seconds of the test's clock.</summary>
public sealed class VerifyWaitSpecs
{
    private static readonly OutgoingReplication Running = new("a", "dr", "b", "current")
    {
        Buckets = 1,
        Comparing = new ReplicationComparison(DateTimeOffset.UnixEpoch, null, false, 1, 7, 0, 0, 0),
    };

    private static readonly Dictionary<string, OutgoingReplication> States = new()
    {
        ["on"] = Running,
        ["paused"] = Running with { Paused = 1 },
        ["away"] = Running with { Blocked = 1, Error = new ReplicationFault("unreachable", "No route.", "") },
        ["done"] = Running with { Comparing = null },
    };

    [Theory]
    [InlineData("away away on away silent silent silent on done", null, null)]
    [InlineData("paused,on paused,done", null, "is paused")]
    [InlineData("away away paused,away", null, "dr cannot be used (unreachable: No route)")]
    [InlineData("on on", 30u, "more than 30 s. It continues, with 7 versions")]
    public async Task Wait_should_end_when_the_comparison_ends_or_cannot(string answers, uint? seconds, string? failure)
    {
        var cluster = new ScriptedAnswers(answers);

        Exception? error = await Record.ExceptionAsync(
            () => VerifyCommand.WaitAsync(() => cluster.NextAsync(Of), Of(["on"]), seconds, cluster.Context, default));

        Assert.Empty(cluster.Left);
        Assert.True(failure is null ? error is null : error?.Message.Contains(failure, StringComparison.Ordinal), error?.Message);
    }

    private static ReplicationReport Of(string[] words) => new([.. words.Select(word => States[word])], [], []);
}
