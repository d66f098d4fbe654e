using Microsoft.Extensions.Time.Testing;

namespace Predastore.Host.Tests.Client;

/// <summary>A clock that only the test moves, and whose pauses end at once.</summary>
internal sealed class PauselessTime : FakeTimeProvider
{
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        => System.CreateTimer(callback, state, TimeSpan.Zero, period);
}
