using Predastore.Actors.Client;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Client;

public sealed class QuietSessionSpecs
{
    private static readonly MetadataNews Quiet = new(1, 1, HasHeals: false, HasGarbage: false);

    private readonly ScriptedMetadata _metadata = new() { News = Quiet };
    private readonly WriteSession _session = new(1, 1);
    private readonly SessionReports _reports;
    private ulong _epoch = 1;

    public QuietSessionSpecs() => _reports = new SessionReports(
        new SessionSettings(1, SessionKind.SessionGate, _metadata, new SessionHolder { Current = _session }, () => _epoch));

    [Theory]
    [InlineData("nothing", "......x.......x.")]
    [InlineData("boot count", "......x.......x.")]
    [InlineData("change", "xx......x.......")]
    [InlineData("write", "xx......x.......")]
    [InlineData("ring", "xx......x.......")]
    [InlineData("failure", "xx......x.......")]
    [InlineData("garbage", "xxxxxxxxxxxxxxxx")]
    [InlineData("read", "xxxxxxxxxxxxxxxx")]
    [InlineData("many results", "xxxxxxxxxxxxxxxx")]
    [InlineData("no replica", "xxxxxxxxxxxxxxxx")]
    [InlineData("closed", "xxxxxxxxxxxxxxxx")]
    public void Session_should_report_seldom_unless_somebody_may_wait_for_it(string happens, string reports)
    {
        Assert.Equal("xx", Turns(2));
        Action happen = happens switch
        {
            "boot count" => () => _metadata.News = Quiet with { Bookkeeping = 2 },
            "change" => () => _metadata.News = Quiet with { Changes = 2 },
            "write" => () => _session.Decide(_session.Allocate()),
            "many results" => WriteMany,
            "ring" => () => _epoch++,
            "failure" => _reports.Fail,
            "garbage" => () => _metadata.News = Quiet with { HasGarbage = true },
            "read" => () => _session.BeginRead(),
            "no replica" => () => _metadata.News = null,
            "closed" => _session.MarkClosed,
            _ => () => _metadata.News = Quiet,
        };

        happen();

        Assert.Equal(reports, Turns(16));
    }

    private void WriteMany()
    {
        for (int writes = 0; writes < WriteSession.ResultsPerReport; writes++)
            _session.Decide(_session.Allocate());
    }

    private string Turns(int count) => string.Concat(Enumerable.Range(0, count).Select(_ => _reports.IsDue() ? 'x' : '.'));
}
