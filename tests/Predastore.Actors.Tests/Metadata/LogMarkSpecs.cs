using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Golden;

namespace Predastore.Actors.Tests.Metadata;

public sealed class LogMarkSpecs : BenchSpecs
{
    /// <summary>With <c>GOLDEN_LOGS</c> it writes the golden log of log marks.</summary>
    [Fact]
    public void Replica_that_starts_with_less_than_it_has_held_should_be_refused_whatever_its_boot_count()
    {
        _bench.Put(_bench.Bucket(), "object");
        Assert.NotEqual(ResultCode.ResultOk, Register("original", boots: 1, opened: 10, held: 20).Code);
        _bench.RaiseTo(Feature.LogMarks);
        Assert.Equal(ResultCode.ResultOk, Register("original", boots: 1, opened: 10, held: 20).Code);
        Assert.Equal(ResultCode.ResultOk, Register("original", boots: 2, opened: 10, held: 500).Code);

        // A start can be registered before its journal has been read, and that must not erase the mark.
        Assert.Equal(ResultCode.ResultOk, Register("rolled back", boots: 90, opened: 0, held: 0).Code);
        CommandResult refused = Register("rolled back", boots: 91, opened: 499, held: 900);
        Assert.Equal(ResultCode.ResultRefused, refused.Code);
        Assert.Contains("ends at entry 499, and it has held entry 500", refused.Message, StringComparison.Ordinal);

        // A start that is still applying its log lowers nothing.
        Assert.Equal(ResultCode.ResultOk, Register("restarted", boots: 92, opened: 500, held: 300).Code);
        Assert.Equal(ResultCode.ResultRefused, Register("rolled back", boots: 93, opened: 499, held: 0).Code);
        _bench.WriteGoldenLog("log-marks");

        CommandResult Register(string process, ulong boots, ulong opened, ulong held) => _bench.Propose(new()
        {
            RegisterReplica = new()
            {
                Node = 1,
                Incarnation = 5,
                Boots = boots,
                Nonce = Bench.Bytes(process),
                Opened = opened,
                Held = held,
            },
        });
    }
}
