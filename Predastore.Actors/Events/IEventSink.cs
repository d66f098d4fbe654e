using Predastore.Actors.Metadata;

namespace Predastore.Actors.Events;

/// <summary>Connects to a target. Any exception says why that failed.</summary>
public delegate Task<IEventSink> SinkOpener(TargetRow target, CancellationToken cancel);

/// <summary>A connection to one target. It need not recover: after a failure it is disposed, and a new one is opened. Thread-safe.</summary>
public interface IEventSink : IAsyncDisposable
{
    /// <summary>How many messages may be under way at once.</summary>
    int MessagesMax { get; }

    /// <summary>Returns when the target has confirmed the message. After any exception the target may have it or not.</summary>
    /// <exception cref="TargetBusyException">The one failure after which the connection stays.</exception>
    Task SendAsync(EventMessage message, CancellationToken cancel);

    /// <summary>Throws if the target cannot be reached, and sends no message. By default, the open sink is the proof.</summary>
    Task CheckAsync(CancellationToken cancel) => Task.CompletedTask;
}

/// <summary>The target takes nothing for now, and a new connection would only burden it.</summary>
public sealed class TargetBusyException(string message) : Exception(message);
