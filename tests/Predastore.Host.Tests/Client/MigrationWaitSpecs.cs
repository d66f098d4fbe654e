using Predastore.Host.Commands.Admin.Migration;
using Predastore.Http.Admin.Migration;

namespace Predastore.Host.Tests.Client;

/// <summary>When <c>s3d admin move finish --wait</c> ends. Each answer takes 20 seconds of a clock that the test owns.</summary>
public sealed class MigrationWaitSpecs
{
    private static readonly MigratedBucket Finishing = new("a", "old", "finishing");

    private static readonly Dictionary<string, MigratedBucket> States = new()
    {
        ["on"] = Finishing,
        ["failing"] = Finishing with { Failing = 2 },
        ["stuck"] = Finishing with { Failing = 2, Stuck = true },
        ["away"] = Finishing with { Error = "The store is away." },
        ["unstored"] = Finishing with { Error = $"{Actors.Metadata.MigrationRow.StoringFailed} too few disks respond" },
        ["done"] = Finishing with { Phase = "done" },
        ["cancelled"] = Finishing with { Phase = "cancelled" },
    };

    [Theory]
    [InlineData("failing away away on away silent silent silent on done", null, null)]
    [InlineData("stuck,on stuck,done", null, "2 of the versions cannot be read")]
    [InlineData("away away away", null, "The store is away.")]
    [InlineData("unstored unstored unstored unstored", 70u, "too few disks respond")]
    [InlineData("on cancelled", null, "of a was cancelled")]
    [InlineData("on on", 30u, "within 30 s")]
    public async Task Wait_should_end_when_the_migration_ends_or_cannot(string answers, uint? seconds, string? failure)
    {
        var cluster = new ScriptedAnswers(answers);

        string? said = await MigrationFinishCommand.WaitAsync(
            () => cluster.NextAsync(Of), Of(["on"]), seconds, cluster.Context, default);

        Assert.Empty(cluster.Left);
        Assert.True(failure is null ? said is null : said?.Contains(failure, StringComparison.Ordinal), said);
    }

    private static MigrationStatus Of(string[] words) => new([.. words.Select(word => States[word])], null, []);
}
