using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Client;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Actors.Topology;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Topology;

public sealed class DataLinksSpecs
{
    private const uint Peer = 2;

    private readonly FakeTimeProvider _time = new();
    private readonly DataLinks _links;
    private bool _responds = true;

    public DataLinksSpecs() => _links = new DataLinks(_time);

    [Fact]
    public void Link_should_be_probed_only_while_it_is_in_question()
    {
        Assert.Empty(Review());
        _links.Doubt(Peer);
        Assert.Equal([Peer], Review());
        _links.BeginProbe(Peer);
        Assert.Empty(Review());
        _links.EndProbe(Peer, works: true, TimeSpan.Zero);
        Assert.Empty(Review());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Request_over_a_broken_link_or_a_lost_connection_should_not_wait_for_its_timeout(bool isLost)
    {
        _links.BeginProbe(Peer);
        Pass(isLost ? 0 : 3);
        var metadata = new RemoteMetadata(new OnePeerTopology { Links = _links, IsLost = isLost }, (_, _, _, _)
            => new TaskCompletionSource<byte[]>().Task);
        var query = new Query { GetBucket = new() { Name = new string('x', MetadataEndpoint.ControlBytesMax) } };

        Task asking = metadata.QueryAsync(query, TimeSpan.FromHours(1), default).WaitAsync(WaitLimit.Seconds(30));

        Assert.Equal(StoreFailure.Unavailable, (await Assert.ThrowsAsync<StoreException>(() => asking)).Failure);
    }

    [Fact]
    public void Link_should_stay_broken_until_four_probes_succeed()
    {
        _links.BeginProbe(Peer);
        Pass(2);
        Assert.False(_links.IsBroken(Peer));
        Pass(1);
        _links.EndProbe(Peer, works: false, TimeSpan.FromSeconds(3));
        _responds = false;
        Pass(100);
        _responds = true;
        Assert.True(_links.IsBroken(Peer));
        Assert.Equal([Peer], Review());

        Probe(times: 3);
        Assert.True(_links.IsBroken(Peer));
        Probe(times: 1);
        Assert.False(_links.IsBroken(Peer));
    }

    [Theory]
    [InlineData(true, 2.5)]
    [InlineData(false, 0.1)]
    public void Link_that_only_some_probes_cross_promptly_should_stay_broken(bool works, double seconds)
    {
        Probe(times: 3);
        _links.BeginProbe(Peer);
        Pass(3);
        for (int round = 0; round < 3; round++)
        {
            Probe(times: 3);
            _links.BeginProbe(Peer);
            _links.EndProbe(Peer, works, TimeSpan.FromSeconds(seconds));
            Assert.True(_links.IsBroken(Peer));
        }
    }

    [Theory]
    [InlineData(DataLinks.ProbeBytes, false)]
    [InlineData(100, true)]
    public void Late_probe_should_be_excused_only_by_large_transfers(int bytes, bool isBroken)
    {
        _links.BeginProbe(Peer);
        for (int second = 0; second < 10; second++)
        {
            _links.NoteTransfer(Peer, bytes);
            Pass(1);
        }

        Assert.Equal(isBroken, _links.IsBroken(Peer));
    }

    [Fact]
    public void Pause_of_this_process_should_break_no_link()
    {
        Review();
        _links.BeginProbe(Peer);
        _time.Advance(TimeSpan.FromSeconds(20));
        Review();
        Assert.False(_links.IsBroken(Peer));
    }

    [Fact]
    public void Peer_that_has_stopped_should_not_count_as_a_broken_link()
    {
        _links.BeginProbe(Peer);
        _responds = false;
        Pass(10);
        Assert.False(_links.IsBroken(Peer));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void Link_that_hung_while_its_peer_was_silent_should_be_avoided_until_a_probe_succeeds(int secondsBeforeSilence)
    {
        _links.Doubt(Peer);
        _responds = secondsBeforeSilence > 0;
        Assert.Equal([Peer], Review());
        _links.BeginProbe(Peer);
        Pass(secondsBeforeSilence);
        _responds = false;
        Pass(5 - secondsBeforeSilence);
        _links.EndProbe(Peer, works: false, TimeSpan.FromSeconds(5));
        Pass(10);
        Assert.Empty(Review());

        _responds = true;
        Assert.Equal([Peer], Review());
        Assert.True(_links.IsAvoided(Peer));
        Assert.False(_links.IsBroken(Peer));
        Probe(times: 1);
        Assert.False(_links.IsAvoided(Peer));
    }

    [Fact]
    public void Peer_that_refused_its_probe_while_it_was_stopped_should_be_used_as_soon_as_it_is_back()
    {
        _responds = false;
        _links.BeginProbe(Peer);
        _links.EndProbe(Peer, works: false, TimeSpan.Zero);
        Pass(10);
        _responds = true;
        Assert.Equal([Peer], Review());
        Assert.False(_links.IsAvoided(Peer));
    }

    [Fact]
    public void Disk_behind_a_broken_link_should_never_count_as_lost()
    {
        bool isRunning = true;
        var away = new AwayClock(_ => false, _time) { IsBehindBrokenLink = _ => isRunning };
        away.Look(1);
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(TimeSpan.FromTicks(1), away.Look(1));
        isRunning = false;
        _time.Advance(TimeSpan.FromMinutes(20));
        Assert.Equal(TimeSpan.FromMinutes(20), away.Look(1));
    }

    private uint[] Review() => _links.Review(_ => _responds).Due;

    private void Probe(int times)
    {
        for (int probe = 0; probe < times; probe++)
        {
            _links.BeginProbe(Peer);
            _links.EndProbe(Peer, works: true, TimeSpan.FromMilliseconds(10));
        }
    }

    private void Pass(int seconds)
    {
        for (int second = 0; second < seconds; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            Review();
        }
    }
}
