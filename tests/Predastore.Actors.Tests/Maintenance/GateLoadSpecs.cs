using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Client;
using Predastore.Actors.Maintenance;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Maintenance;

public sealed class GateLoadSpecs
{
    private readonly FakeTimeProvider _time = new();

    [Theory]
    [InlineData(1, 5, false)]
    [InlineData(1, 300, true)]
    [InlineData(50, 5, true)]
    public void Work_should_yield_by_how_long_clients_wait_and_not_by_whether_there_are_any(int perSecond, int ms, bool yields)
    {
        var session = new WriteSession(1, 1, time: _time);
        var load = new GateLoad(new SessionHolder { Current = session }, new MaintenanceSettings(), _time);
        Assert.False(load.ClientsWait);
        for (int i = 0; i < 3 * perSecond; i++)
        {
            OpenRead read = session.BeginRead();
            _time.Advance(TimeSpan.FromMilliseconds(ms));
            session.EndRead(read);
            _time.Advance(TimeSpan.FromMilliseconds((1000 / perSecond) - ms));
        }

        Assert.Equal(yields, load.ClientsWait);
        _time.Advance(TimeSpan.FromSeconds(3));
        Assert.False(load.ClientsWait);
    }

    [Fact]
    public async Task Row_with_fewer_spare_shards_should_get_the_next_turn()
    {
        var pace = new MaintenancePace(new MaintenanceSettings { RowsAtOnceIdle = 1 }, () => false, _time);
        IDisposable first = await pace.EnterAsync(2, CancellationToken.None);
        Task<IDisposable> safe = pace.EnterAsync(2, CancellationToken.None), urgent = pace.EnterAsync(0, CancellationToken.None);

        first.Dispose();

        Assert.Same(urgent, await Task.WhenAny(safe, urgent).WaitAsync(WaitLimit.Seconds(30)));
    }
}
