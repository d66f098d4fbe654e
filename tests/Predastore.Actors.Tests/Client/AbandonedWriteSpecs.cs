using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Metadata;

namespace Predastore.Actors.Tests.Client;

/// <summary>The proposer with the real state machine, behind a network that holds commands back.</summary>
public sealed class AbandonedWriteSpecs : IDisposable
{
    private readonly Bench _bench = new();
    private readonly ScriptedMetadata _metadata = new();
    private readonly FakeTimeProvider _time = new();
    private readonly WriteSession _session;
    private readonly Proposer _proposer;
    private uint _level = 1;

    public AbandonedWriteSpecs()
    {
        _bench.Bucket();
        _session = new WriteSession(_bench.Session, _bench.Index, first: 1000);
        _proposer = new Proposer(_metadata, new SessionHolder { Current = _session }, _time)
        {
            Fences = () => _level >= Feature.Fencing,
        };
        _metadata.OnCommand = (command, _) => Task.FromResult(_bench.Execute(command));
    }

    private string Acl => _bench.Ask(new Query { GetBucket = new GetBucket { Name = "b" } }).Bucket.Acl;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Write_should_be_withdrawn_without_a_new_format_once_its_caller_has_left(bool timesOut)
    {
        var attempt = new TaskCompletionSource<CommandResult>();
        _metadata.OnCommand = (command, n) => n == 0 ? attempt.Task : Task.FromResult(_bench.Execute(command));
        using var client = new CancellationTokenSource();
        Task<CommandResult> write = _proposer.RunAsync(SetAcl("public-read"), client.Token);
        if (timesOut)
            _time.Advance(_proposer.AnswerTimeout);
        else
            await client.CancelAsync();
        await Assert.ThrowsAsync<StoreException>(() => write);

        attempt.SetException(new StoreException(StoreFailure.Unknown, "no response"));
        await AdvanceUntilAsync(() => _session.Low > 1000);

        // The first attempt leaves its buffer only now.
        Assert.NotEqual(ResultCode.ResultOk, _bench.Execute(_metadata.Commands[0]).Code);
        Assert.NotEqual("public-read", Acl);
        Assert.Equal(FeatureLevels.Min, CommandLevel.Of(_metadata.Commands[1]));
    }

    [Fact]
    public async Task Write_should_not_be_proposed_if_the_connection_of_its_client_has_ended()
    {
        using var notYet = new CancellationTokenSource();
        using ClientPresence client = ClientPresence.Begin(() => true);

        StoreException error = await Assert.ThrowsAsync<StoreException>(
            () => _proposer.RunAsync(SetAcl("public-read"), notYet.Token));

        Assert.Equal((StoreFailure.Unavailable, 0, 1001u), (error.Failure, _metadata.Commands.Count, _session.Low));
        Assert.Equal(ResultCode.ResultOk, (await _proposer.RunAsync(SetAcl("private"), CancellationToken.None)).Code);
    }

    [Theory]
    [InlineData(false, "public-read")]
    [InlineData(true, "private")]
    public async Task Fenced_write_should_be_repeated_only_while_its_client_waits(bool leaves, string expected)
    {
        Raise();
        bool hasGone = false;
        _metadata.OnCommand = (command, n) =>
        {
            if (n == 0)
                (hasGone, _) = (leaves, WriteElsewhere());
            return Task.FromResult(_bench.Execute(command));
        };
        using var notYet = new CancellationTokenSource();
        using ClientPresence client = ClientPresence.Begin(() => hasGone);

        Exception? error = await Record.ExceptionAsync(() => _proposer.RunAsync(SetAcl("public-read"), notYet.Token));

        Assert.Equal((leaves, expected, 1001u), (error is StoreException, Acl, _session.Low));
    }

    [Fact]
    public async Task Write_should_yield_to_one_that_was_fenced_more_often()
    {
        Raise();
        WriteElsewhere();
        Command distant = SetAcl("authenticated-read");
        distant.Fence = new Fence { Seen = 1, Ticket = 1, Refusals = 7 };
        _bench.Execute(distant);

        Task<CommandResult> write = _proposer.RunAsync(SetAcl("public-read"), CancellationToken.None);
        _time.Advance(TimeSpan.FromMilliseconds(127));
        Assert.Single(_metadata.Commands);
        _time.Advance(TimeSpan.FromMilliseconds(1));

        Assert.Equal(ResultCode.ResultOk, (await write).Code);
    }

    [Fact]
    public async Task Large_settings_should_take_turns_instead_of_fencing_each_other()
    {
        Raise();
        var network = new TaskCompletionSource();
        _metadata.OnCommand = (command, _) => network.Task.ContinueWith(_ => _bench.Execute(command), TaskScheduler.Default);
        Task<CommandResult>[] writes = [.. "abc".Select(acl => _proposer.RunAsync(SetAcl(new(acl, 20_000)), default))];
        await Assert.ThrowsAsync<StoreException>(() => _proposer.RunAsync(SetAcl(new('d', 20_000)), new(canceled: true)));
        Assert.Single(_metadata.Commands);

        network.SetResult();
        Assert.All(await Task.WhenAll(writes), result => Assert.Equal(ResultCode.ResultOk, result.Code));
        Assert.Equal(3, _metadata.Commands.Count);
    }

    public void Dispose()
    {
        _proposer.Dispose();
        _bench.Dispose();
    }

    private static Command SetAcl(string acl) => new() { UpdateBucket = new UpdateBucket { Name = "b", Acl = acl } };

    private CommandResult WriteElsewhere()
        => _bench.Execute(new Command(SetAcl("private")) { Fence = new() { Seen = _bench.Index } });

    private void Raise()
    {
        while (_level < Feature.Fencing)
            _bench.Execute(new Command { RaiseLevel = new RaiseLevel { Level = ++_level } });
        _session.Advance(_bench.Index);
    }

    private Task AdvanceUntilAsync(Func<bool> holds) => ScriptedMetadata.UntilAsync(() =>
    {
        _time.Advance(TimeSpan.FromMilliseconds(100));
        return holds();
    });
}
