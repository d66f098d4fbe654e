using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Metadata;

public sealed class PinSpecs : BenchSpecs
{
    /// <summary>With <c>GOLDEN_LOGS</c> it writes the golden log of pins.</summary>
    [Fact]
    public void Pins_should_end_with_their_session_but_the_wait_for_copies_should_survive_a_restart()
    {
        BucketRow bucket = _bench.Bucket();
        _bench.Put(bucket, "old");
        DataRow old = _bench.Get("b", "old", data: true).Data;
        _bench.RaiseTo(Feature.Pins);
        ByteString upload = _bench.Propose(
            new() { CreateUpload = new() { Bucket = "b", Upload = new() { Key = "k" } } }).UploadId;
        _bench.Propose(
            new() { PutPart = new() { Bucket = "b", Key = "k", UploadId = upload, Part = new() { Number = 1 }, Data = Data() } });
        var pins = new Pins { Since = _bench.Index, Uploads = { upload }, Copied = _bench.Index };
        ulong aborted = _bench.Propose(new() { AbortUpload = new() { Bucket = "b", Key = "k", UploadId = upload } }).Index;
        CommandResult replaced = _bench.Propose(
            new() { ReplaceData = new() { DataId = old.DataId, Generation = 1, Data = Data() } });
        Assert.Equal((0ul, replaced.Index), (old.Written, replaced.Data.Written));

        _bench.Propose(new() { ReportSession = new() { Session = _bench.Session, OldestRead = _bench.Index + 1, Pins = pins } });
        var expand = new Command { ExpandGarbage = new() { Row = new() { Index = aborted, Id = upload } } };
        Assert.Equal(ResultCode.ResultConflict, _bench.Propose(expand).Code);
        Assert.Empty(Collectable());

        uint next = _bench.Propose(new() { OpenSession = new() { Node = 1, LevelMax = Feature.Pins } }).Session;
        Assert.Equal([upload], Collectable());
        Assert.Equal(ResultCode.ResultOk, _bench.Propose(expand).Code);
        _bench.Propose(new() { CloseSession = new() { Session = next } });
        Assert.Contains(old.DataId, Collectable());

        next = _bench.Propose(new() { OpenSession = new() { Node = 1, LevelMax = Feature.Pins } }).Session;
        pins = new Pins { Data = { Pins.KeyOf(old.DataId) }, Snapshots = { new SnapshotPin { Since = 1, Until = aborted } } };
        _bench.Propose(new() { ReportSession = new() { Session = next, OldestRead = _bench.Index, Pins = pins } });
        Assert.Empty(Collectable());
        _bench.WriteGoldenLog("pins");

        DataRow Data() => Bench.Data(_bench.NextWriteId(), bucket.Id);
    }

    /// <summary>With <c>GOLDEN_LOGS</c> it writes a golden log.</summary>
    [Fact]
    public void Data_should_get_the_index_of_its_commit_whatever_the_command_says()
    {
        _bench.RaiseTo(Feature.Pins);
        Command put = _bench.PutCommand(_bench.Bucket(), "k");
        put.PutVersion.Data.Written = 1000;

        Assert.Equal(_bench.Propose(put).Index, _bench.Get("b", "k", data: true).Data.Written);
        _bench.WriteGoldenLog("written-index");
    }

    [Fact]
    public void Reads_that_are_new_or_beyond_the_limit_should_hold_back_everything()
    {
        var session = new WriteSession(1, 1);
        for (ulong index = 1; index <= Pins.ObjectsMax + 5; session.Advance(++index))
            session.BeginRead().PinVersion(new() { Data = new() { DataId = Bench.Data(index, 1).ObjectHash } });

        Assert.Equal((1ul, null), session.ReportReads());
        (ulong oldest, Pins? pins) = session.ReportReads();
        Assert.Equal((Pins.ObjectsMax + 1ul, 1ul, Pins.ObjectsMax), (oldest, pins!.Since, pins.Data.Count));
    }

    private ByteString[] Collectable() => [.. Enumerable.Range(0, 64)
        .SelectMany(partition => _bench.Ask(new() { WalkGarbage = new() { Partition = (uint)partition } }).Garbage)
        .Select(row => row.Id)];
}
