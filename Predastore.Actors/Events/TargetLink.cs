using Predastore.Actors.Metadata;

namespace Predastore.Actors.Events;

/// <summary>The way to one target. It connects when needed, bounds every wait, and turns whatever a client library throws into one line. One caller at a time.</summary>
public sealed class TargetLink(SinkOpener open, TimeProvider time) : IAsyncDisposable
{
    /// <summary>How long a target may take to accept a connection, or to confirm a message.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    private const int ErrorCharsMax = 400;

    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(2);

    private IEventSink? _sink;

    /// <summary>How many messages the next call may have. A target that has just failed is tried with one.</summary>
    public int MessagesMax => _sink?.MessagesMax ?? 1;

    /// <summary>Sends messages at once, in any order.</summary>
    /// <returns>For each message null if the target has confirmed it, or else why not.</returns>
    public async Task<string?[]> SendAsync(TargetRow target, IReadOnlyList<EventMessage> messages, CancellationToken cancel)
    {
        if (await ConnectAsync(target, cancel).ConfigureAwait(false) is { } refusal)
            return [.. messages.Select(_ => refusal)];
        IEventSink sink = _sink!;
        int busy = 0;
        string?[] errors = await Task.WhenAll(
            messages.Select(message => TryAsync(limit => SendOneAsync(message, limit), Timeout, cancel))).ConfigureAwait(false);
        if (errors.Count(error => error is not null) > busy)
            await DisconnectAsync().ConfigureAwait(false);
        return errors;

        async Task SendOneAsync(EventMessage message, CancellationToken limit)
        {
            try
            {
                await sink.SendAsync(message, limit).ConfigureAwait(false);
            }
            catch (TargetBusyException)
            {
                Interlocked.Increment(ref busy);
                throw;
            }
        }
    }

    /// <summary>Connects without sending a message. Returns null, or why the target cannot be reached.</summary>
    public async Task<string?> CheckAsync(TargetRow target, CancellationToken cancel)
        => await ConnectAsync(target, cancel).ConfigureAwait(false)
            ?? await TryAsync(_sink!.CheckAsync, Timeout, cancel).ConfigureAwait(false);

    /// <summary>Closes the connection. The next message opens a new one.</summary>
    public async ValueTask DisconnectAsync()
    {
        if (Interlocked.Exchange(ref _sink, null) is { } sink)
            await CloseAsync(sink).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => DisconnectAsync();

    private async Task<string?> ConnectAsync(TargetRow target, CancellationToken cancel)
    {
        Task<IEventSink>? opening = null;
        if (_sink is null
            && await TryAsync(limit => opening = open(target, limit), Timeout, cancel).ConfigureAwait(false) is { } refusal)
        {
            _ = opening?.ContinueWith(
                late => CloseAsync(late.Result), CancellationToken.None, TaskContinuationOptions.OnlyOnRanToCompletion,
                TaskScheduler.Default);
            return refusal;
        }

        _sink ??= await opening!.ConfigureAwait(false);
        return null;
    }

    private Task<string?> CloseAsync(IEventSink sink) => TryAsync(_ => sink.DisposeAsync().AsTask(), CloseTimeout, CancellationToken.None);

    private async Task<string?> TryAsync(Func<CancellationToken, Task> run, TimeSpan timeout, CancellationToken cancel)
    {
        using var late = new CancellationTokenSource(timeout, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel, late.Token);

        // A library can throw from its cancellation callback, which on the timer's thread would end the process. So it gets its own token.
        using var ofLibrary = new CancellationTokenSource();
        try
        {
            await run(ofLibrary.Token).WaitAsync(limit.Token).ConfigureAwait(false);
            return null;
        }
        catch (Exception error)
        {
            await ofLibrary.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancel.ThrowIfCancellationRequested();
            return late.IsCancellationRequested ? $"the target did not respond within {timeout.TotalSeconds} s" : Describe(error);
        }
    }

    // Libraries put the cause into the innermost exception. Part of the text comes from the target, and goes to logs and terminals.
    private static string Describe(Exception error)
    {
        string outer = error.Message.TrimEnd('.'), cause = error.GetBaseException().Message.TrimEnd('.');
        string text = outer.Contains(cause, StringComparison.Ordinal) ? outer : $"{outer}: {cause}";
        return text.Length == 0 ? error.GetType().Name : string.Concat(text.Take(ErrorCharsMax).Select(one => char.IsControl(one) || char.IsSurrogate(one) ? ' ' : one));
    }
}
