using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Maintenance;

public sealed class SessionReaperSpecs : IDisposable
{
    private readonly DirectMetadata _metadata = new();
    private readonly FakeTimeProvider _time = new();
    private readonly Job _job;
    private bool _leads = true;

    public SessionReaperSpecs()
    {
        _metadata.Apply(Metadata.Bench.Init());
        _job = new SilentSessions(_metadata, () => _leads, _time, NullLogger.Instance).Job;
    }

    [Fact]
    public async Task Session_that_is_silent_for_a_minute_should_be_closed_and_a_reporting_one_kept()
    {
        uint silent = Open(1);
        uint alive = Open(2);
        for (int seconds = 0; seconds <= 75; seconds += 5)
        {
            Report(alive);
            await LookAsync();
            if (seconds < 60)
                Assert.False(IsClosed(silent));
        }

        Assert.True(IsClosed(silent));
        Assert.False(IsClosed(alive));
    }

    [Fact]
    public async Task New_leader_should_count_a_full_minute_again()
    {
        uint silent = Open(1);
        for (int i = 0; i < 11; i++)
            await LookAsync();
        _leads = false;
        await LookAsync();
        _leads = true;
        for (int i = 0; i < 11; i++)
            await LookAsync();
        Assert.False(IsClosed(silent));
        await LookAsync();
        await LookAsync();
        Assert.True(IsClosed(silent));
    }

    [Fact]
    public async Task Session_that_reports_while_it_is_being_closed_should_stay_open()
    {
        uint late = Open(1);
        _metadata.Before = command =>
        {
            if (command.CloseSession is not null)
                Report(late);
        };
        for (int i = 0; i < 14; i++)
            await LookAsync();
        Assert.False(IsClosed(late));
        Assert.Contains(_metadata.Applied, command => command.CloseSession is not null);
    }

    [Fact]
    public async Task Follower_should_close_nothing()
    {
        uint silent = Open(1);
        _leads = false;
        for (int i = 0; i < 20; i++)
            await LookAsync();
        Assert.False(IsClosed(silent));
    }

    public void Dispose() => _metadata.Dispose();

    private Task LookAsync()
    {
        _time.Advance(_job.Pause);
        return _job.Round(new JobRound(CancellationToken.None));
    }

    private uint Open(uint node) => _metadata.Apply(new Command
    {
        OpenSession = new OpenSession { Node = node, Nonce = ByteString.CopyFrom(Guid.NewGuid().ToByteArray()), Epoch = 1 },
    }).Session;

    private void Report(uint session) => _metadata.Apply(new Command { ReportSession = new ReportSession { Session = session } });

    private bool IsClosed(uint session) =>
        _metadata.Ask(new Query { GetCluster = new GetCluster() }).Sessions.Single(row => row.Id == session).Closed;
}
