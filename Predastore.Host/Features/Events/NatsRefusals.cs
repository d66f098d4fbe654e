using Microsoft.Extensions.Logging;

namespace Predastore.Host.Features.Events;

/// <summary>
/// Hears that a NATS server denies a permission. The server says so on the side, and otherwise ignores the message. The library
/// raises its event for that later, but logs it before it reads on. So only the log shows a denial before the next PONG does.
/// </summary>
/// <param name="needsReplies">False to ignore denied subscriptions. The library subscribes to its inbox in any case.</param>
internal sealed class NatsRefusals(bool needsReplies) : ILoggerFactory, ILogger
{
    private const string Denial = "Permissions Violation";

    private readonly TaskCompletionSource<string> _first = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes with the words of the server.</summary>
    public Task<string> First => _first.Task;

    public ILogger CreateLogger(string categoryName) => this;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel) && formatter(state, exception).Split(Denial, 2) is [_, string details]
            && (needsReplies || !details.StartsWith(" for Subscription", StringComparison.Ordinal)))
            _first.TrySetResult(Denial + details);
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose()
    {
        // It holds nothing.
    }
}
