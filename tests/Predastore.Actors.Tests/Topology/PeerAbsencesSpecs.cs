using Predastore.Actors.Topology;
using Xunit;

namespace Predastore.Actors.Tests.Topology;

public sealed class PeerAbsencesSpecs
{
    [Fact]
    public void Restart_should_be_two_lines_and_a_later_crash_should_not_count_as_a_shutdown()
    {
        var absences = new PeerAbsences();
        Assert.Null(absences.Came(2));

        absences.Stops(2);
        Assert.Equal<IEnumerable<string?>>(
            ["Node 2 has shut down", null, "Node 2 is back online"],
            [absences.Went(2, isMember: true), absences.Went(2, isMember: false), absences.Came(2)]);
        Assert.Equal<IEnumerable<string?>>(
            ["Node 2 does not respond", "Node 2 is offline", "Node 2 is back online"],
            [absences.Went(2, isMember: true), absences.Went(2, isMember: false), absences.Came(2)]);
    }
}
