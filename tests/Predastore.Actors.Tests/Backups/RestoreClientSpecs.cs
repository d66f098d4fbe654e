using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Backups;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Backups;

public sealed class RestoreClientSpecs
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public async Task Restore_should_commit_nothing_once_its_client_has_stopped_asking()
    {
        Task commit = new RestoreClient(_time).CommitAsync(_ => throw new InvalidOperationException("It has committed."));

        _time.Advance(RestoreStream.SilenceMax);

        await Assert.ThrowsAsync<TimeoutException>(() => commit);
    }

    [Fact]
    public async Task Commit_should_see_the_client_of_the_request_that_waits_for_it()
    {
        var client = new RestoreClient(_time);
        var seen = new TaskCompletionSource<(CancellationToken, bool)>();
        var result = new TaskCompletionSource<CommandResult>();
        Task commit = client.CommitAsync(cancel => seen.TrySetResult((cancel, ClientPresence.HasGone)) ? result.Task : null!);
        using var request = new CancellationTokenSource();
        using ClientPresence presence = ClientPresence.Begin(() => true);

        Task<bool> attending = client.TryAttendAsync(request.Token);

        Assert.Equal((request.Token, true), await seen.Task);
        Assert.False(attending.IsCompleted);
        result.SetResult(new CommandResult());
        await commit;
        Assert.Equal((true, false), (await attending, await client.TryAttendAsync(request.Token)));
    }
}
