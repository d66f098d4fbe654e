using System.Reflection;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Backups;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Crypto;
using Xunit;

namespace Predastore.Actors.Tests.Backups;

/// <summary>The check of a large version takes longer than one request may.</summary>
public sealed class RestoreSessionsSpecs
{
    [Fact]
    public async Task Slow_work_should_respond_in_time_and_give_its_result_to_a_later_poll()
    {
        (FakeTimeProvider time, Guid id, TimeSpan limit) = (new(), Guid.NewGuid(), TimeSpan.FromSeconds(30));
        IReplicationStore store = DispatchProxy.Create<IReplicationStore, SlowStore>();
        var slow = (SlowStore)store;
        using var masters = new MasterKeys(new MasterKey([.. Enumerable.Range(200, 32).Select(number => (byte)number)]));
        var restores = new RestoreSessions(store, masters, time);
        var head = new RestoreHead { Polls = true, Bucket = new(), Version = new() { Position = new() } };
        Task<RestoreResponse> first = restores.BeginAsync(id, RestoreStream.Frame(head), default);
        await slow.Asked.Task.WaitAsync(limit);
        time.Advance(limit);
        Assert.Equal(RestoreOutcome.Working, (await first.WaitAsync(limit)).Outcome);

        slow.Response.SetException(new InvalidDataException("late"));
        Assert.Equal(
            "late", (await restores.FeedAsync(id, RestoreSessions.PollOffset, default, default).WaitAsync(limit)).Message);
    }

    /// <summary>Responds to its first query when the test says so.</summary>
    public class SlowStore : DispatchProxy
    {
        public TaskCompletionSource Asked { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource<QueryResult> Response { get; } = new();

        protected override object Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            Asked.SetResult();
            return Response.Task;
        }
    }
}
