using Predastore.Host.Commands.Admin.Moves;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Moves;

namespace Predastore.Host.Tests.Client;

/// <summary>When <c>s3d admin move finish --wait</c> ends. Each answer takes 20 seconds of a clock that the test owns.</summary>
public sealed class MoveWaitSpecs
{
    private static readonly MovedBucket Finishing = new("a", "old", "finishing");

    private static readonly Dictionary<string, MovedBucket> States = new()
    {
        ["on"] = Finishing,
        ["failing"] = Finishing with { Failing = 2 },
        ["stuck"] = Finishing with { Failing = 2, Stuck = true },
        ["away"] = Finishing with { Error = "The store is away." },
        ["done"] = Finishing with { Phase = "done" },
        ["cancelled"] = Finishing with { Phase = "cancelled" },
    };

    [Theory]
    [InlineData("failing away away on away silent silent silent on done", null, null)]
    [InlineData("stuck,on stuck,done", null, "does not send 2 of the versions")]
    [InlineData("away away away", null, "The store is away.")]
    [InlineData("on cancelled", null, "has cancelled")]
    [InlineData("on on", 30u, "within 30 s")]
    public async Task Wait_should_end_when_the_move_ends_or_cannot(string answers, uint? seconds, string? failure)
    {
        var time = new PauselessTime();
        var left = new Queue<string>(answers.Split(' '));
        var context = new CommandContext
        {
            Out = TextWriter.Null,
            Error = TextWriter.Null,
            Environment = _ => null,
            Launcher = null!,
            Time = time,
        };
        string? said = await MoveFinishCommand.WaitAsync(
            AskAsync, new MoveStatus([Finishing], null, []), seconds, context, default);
        Assert.Empty(left);
        Assert.True(failure is null ? said is null : said?.Contains(failure, StringComparison.Ordinal), said);

        Task<MoveStatus> AskAsync()
        {
            time.Advance(TimeSpan.FromSeconds(20));
            return left.Dequeue() is var words and not "silent"
                ? Task.FromResult(new MoveStatus([.. words.Split(',').Select(word => States[word])], null, []))
                : throw new StartupException("no node answered", ExitCode.Unreachable);
        }
    }
}
