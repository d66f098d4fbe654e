using Predastore.Actors.Raft.Mirror;
using Predastore.Shards.Disk;
using Xunit;

namespace Predastore.Actors.Tests.Raft.Mirror;

public sealed class MirrorChoiceSpecs
{
    private const string Golden = "predastore-copies 1 abc 2 2 settled 1 1,2,3 b2,a1 f3755330\n";

    private static readonly MirrorStamp Whole = new(0xabc, 2, 2, [1, 2, 3], [0xb2, 0xa1]) { Self = 1, IsSettled = true };

    [Fact]
    public void Stamp_should_keep_its_bytes()
    {
        Assert.Equal(Golden, Whole.ToString());
        Assert.Equal(Golden, MirrorStamp.Parse(Golden, "")!.ToString());
        Assert.Null(MirrorStamp.Parse(Golden.Replace("1,2,3", "1,2,4", StringComparison.Ordinal), ""));
    }

    [Fact]
    public void Halves_that_have_each_run_alone_should_be_refused()
    {
        MirrorStamp left = Next(0xc3, 1, 2), right = Next(0xd4, 3) with { Self = 3 };
        Assert.Contains(
            "while the other was offline", Assert.Throws<IdentityException>(() => Choose(0, left, null, right)).Message);
        // A crash ended that change before anything was acknowledged.
        Assert.Same(right, Choose(0, left with { IsSettled = false }, null, right));
    }

    [Fact]
    public void Too_few_stamps_should_count_only_if_the_others_are_declared_lost()
    {
        Assert.Throws<IdentityException>(() => Choose(0, Whole, null, null, null));
        Assert.Same(Whole, Choose(1, Whole, null, null, null));
    }

    [Fact]
    public void Restored_folder_should_win_and_an_old_one_should_not()
    {
        (string, MirrorStamp?)[] places = [("own", null), ("a", Whole), ("b", Whole with { Self = 2 })];
        Assert.Null(MirrorChoice.Newest(places, own: 0xdef, 0));
        Assert.Same(Whole, MirrorChoice.Newest(places, own: 0xabc, 0));
    }

    private static MirrorStamp Next(ulong token, params ulong[] members)
        => Whole with { Epoch = 3, Members = members, Lineage = [token, .. Whole.Lineage] };

    private static MirrorStamp? Choose(int declaredLost, params MirrorStamp?[] stamps)
        => MirrorChoice.Newest([.. stamps.Select((stamp, at) => ($"d{at}", stamp))], null, declaredLost);
}
