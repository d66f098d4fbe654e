using Predastore.Actors.Metadata;
using static Predastore.Actors.Tests.Metadata.StreamBench;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>A source that can no longer tell whether its target was rolled back.</summary>
public sealed class NewChainRescanSpecs : IDisposable
{
    private const string NewKey = "LINK-00000000000000000002";

    private readonly StreamBench _streams = new();
    private readonly string _version;

    public NewChainRescanSpecs()
    {
        _version = Put(Source, "k");
        Put(Source, "other");
        _streams.Send();
    }

    private Bench Source => _streams.Source;

    public void Dispose() => _streams.Dispose();

    /// <summary>With GOLDEN_LOGS=DIRECTORY it writes a golden log.</summary>
    [Theory]
    [InlineData("new-key")]
    [InlineData("rollback")]
    public void Source_should_keep_its_versions_until_the_target_has_acknowledged_them_again(string cause)
    {
        Upgrade();
        if (cause == "rollback")
            MarkRollback();
        else
            SetKey(NewKey);

        Assert.Null(_streams.Link.CompleteUntilMs(Source.NowMs));
        Assert.Equal(ReplicationStatus.ReplicationPending, Source.Get("b", "k").Replication);
        Assert.NotEqual(ResultCode.ResultOk, Expire(Source, "k", _version));

        _streams.Change(new ChangeLink { Paused = false, ScanLimit = 10 });
        Assert.Equal(2, _streams.Send().Length);
        Assert.Equal(Source.NowMs, _streams.Link.CompleteUntilMs(Source.NowMs));
        Assert.Equal(ResultCode.ResultOk, Expire(Source, "k", _version));
        Source.WriteGoldenLog($"rescan-{cause}");
    }

    [Fact]
    public void Other_changes_of_remotes_should_start_no_scan()
    {
        Upgrade();
        Must(new Command { PutRemote = new RemoteRow(Remote()) { BytesPerSecond = 1_000 } });
        Must(new Command { PutRemote = new RemoteRow(Remote()) { Name = "other" } });
        Must(new Command { PutRemote = new RemoteRow(Remote()) { Name = "other", KeyId = NewKey } });

        Assert.False(_streams.Link.Scanning);
    }

    [Fact]
    public void Third_party_target_should_get_nothing_a_second_time()
    {
        SetKey("AKIA1");
        Upgrade();
        SetKey("AKIA2");
        MarkRollback();

        Assert.False(_streams.Link.Scanning);
    }

    [Fact]
    public void New_key_should_start_no_scan_below_feature_level_4()
    {
        SetKey(NewKey);

        Assert.False(_streams.Link.Scanning);
    }

    private void Upgrade() => Must(new Command { RaiseLevel = new RaiseLevel { Level = 4 } });

    private void SetKey(string id) => Must(new Command { PutRemote = new RemoteRow(Remote()) { KeyId = id } });

    private void MarkRollback()
        => Must(new Command { MarkRollback = new MarkRollback { Reason = "test", IfOrigin = 1, Origin = 7, WithDisks = true } });

    private void Must(Command command) => Assert.Equal(ResultCode.ResultOk, Source.Execute(command).Code);
}
