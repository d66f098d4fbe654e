using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Events;
using Predastore.Actors.Metadata;
using Xunit;

namespace Predastore.Host.Tests.Events;

/// <summary>The AMQP library can throw from a cancellation callback. On the thread of a timer, that ends the process.</summary>
public sealed class TargetLinkSpecs
{
    private static readonly EventMessage[] Messages = [new("id", "bucket/key", "{}"u8.ToArray())];

    private readonly FakeTimeProvider _time = new();
    private CancellationToken _ofLibrary;

    [Fact]
    public async Task Timeout_should_be_reported_if_the_library_throws_when_it_is_cancelled()
    {
        await using var link = new TargetLink(OpenAsync, _time);
        Task<string?[]> sending = link.SendAsync(new TargetRow(), Messages, CancellationToken.None);

        _time.Advance(TargetLink.Timeout);

        Assert.Equal("the target did not respond within 15 s", Assert.Single(await sending));
        Assert.True(_ofLibrary.IsCancellationRequested);
    }

    [Fact]
    public async Task Stop_should_succeed_if_the_library_throws_when_it_is_cancelled()
    {
        using var stop = new CancellationTokenSource();
        await using var link = new TargetLink(OpenAsync, _time);
        Task<string?[]> sending = link.SendAsync(new TargetRow(), Messages, stop.Token);

        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sending);
        Assert.True(_ofLibrary.IsCancellationRequested);
    }

    private Task<IEventSink> OpenAsync(TargetRow target, CancellationToken cancel)
    {
        _ofLibrary = cancel;
        cancel.Register(() => throw new ObjectDisposedException("pipe"));
        return new TaskCompletionSource<IEventSink>().Task;
    }
}
