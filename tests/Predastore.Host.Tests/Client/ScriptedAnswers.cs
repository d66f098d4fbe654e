using Microsoft.Extensions.Time.Testing;
using Predastore.Host.Config;
using Predastore.Host.Terminal;

namespace Predastore.Host.Tests.Client;

/// <summary>A cluster for a command that waits. Each answer takes 20 seconds of a clock whose pauses end at once.</summary>
/// <param name="script">Answers between spaces, and their parts between commas. For "silent" no node answers.</param>
internal sealed class ScriptedAnswers(string script)
{
    private readonly PauselessTime _time = new();

    public Queue<string> Left { get; } = new(script.Split(' '));

    public CommandContext Context => new()
    {
        Out = TextWriter.Null,
        Error = TextWriter.Null,
        Environment = _ => null,
        StartNode = null!,
        Time = _time,
    };

    public Task<T> NextAsync<T>(Func<string[], T> answerOf)
    {
        _time.Advance(TimeSpan.FromSeconds(20));
        return Left.Dequeue() is var words and not "silent"
            ? Task.FromResult(answerOf(words.Split(',')))
            : throw new StartupException("no node answered", ExitCode.Unreachable);
    }

    private sealed class PauselessTime : FakeTimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
            => System.CreateTimer(callback, state, TimeSpan.Zero, period);
    }
}
