using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Metadata;

public sealed class WriteFencingSpecs : BenchSpecs
{
    private readonly BucketRow _bucket;

    public WriteFencingSpecs()
    {
        _bench.RaiseTo(Feature.Fencing);
        _bucket = _bench.Bucket();
    }

    public static TheoryData<string, string> Rivals => new()
    {
        { "put", "put" }, { "put", "delete" }, { "delete", "put" }, { "delete many", "put" }, { "put", "delete many" },
        { "tag", "tag" }, { "tag", "put" }, { "complete", "put" }, { "rename from", "put" }, { "rename to", "put" },
        { "put", "rename from" }, { "part", "part" }, { "setting", "setting" }, { "create", "drop" }, { "drop", "create" },
        { "quota", "quota" }, { "put", "restore" }, { "abort", "part" }, { "complete", "part" }, { "drop b", "part" },
        { "drop b", "upload" },
    };

    [Theory]
    [MemberData(nameof(Rivals))]
    public void Delayed_change_should_be_refused_after_a_newer_one(string delayed, string newer)
    {
        Command late = Fenced(Change(delayed));
        Pass(newer);
        VersionRow? before = _bench.Get("b", "key").Version;

        Assert.Equal(ResultCode.ResultFenced, _bench.Execute(late).Code);
        Assert.Equal(ResultCode.ResultFenced, _bench.Execute(late).Code);
        Assert.Equal(before, _bench.Get("b", "key").Version);
    }

    [Theory]
    [InlineData("put", "put other")]
    [InlineData("put", "setting")]
    [InlineData("part", "other part")]
    [InlineData("setting", "put")]
    [InlineData("setting", "upload")]
    [InlineData("upload", "upload")]
    public void Change_of_something_else_should_not_fence(string delayed, string newer)
    {
        Command late = Fenced(Change(delayed));
        _bench.Execute(Fenced(Change(newer)));
        Assert.NotEqual(ResultCode.ResultFenced, _bench.Execute(late).Code);
    }

    /// <summary>With <c>GOLDEN_LOGS</c> it writes the golden log of fences.</summary>
    [Fact]
    public void Concurrent_changes_should_all_pass_with_their_tickets_before_a_new_one()
    {
        Command[] racing = [.. Enumerable.Range(0, 4).Select(n => Fenced(_bench.PutCommand(_bucket, "key", $"e{n}")))];
        CommandResult[] first = [.. racing.Select(_bench.Execute)];
        Assert.Equal([ResultCode.ResultOk, .. Enumerable.Repeat(ResultCode.ResultFenced, 3)], first.Select(one => one.Code));
        Command newcomer = Fenced(Change("put"));
        CommandResult queued = _bench.Execute(newcomer);
        Assert.Equal(ResultCode.ResultFenced, queued.Code);

        Command[] again = [.. racing.Zip(first, Repeated).Skip(1), Repeated(newcomer, queued)];
        Assert.All(again, command => Assert.Equal(ResultCode.ResultOk, _bench.Execute(command).Code));

        // A copy of the first attempt gets the result of the second.
        Assert.Equal(ResultCode.ResultOk, _bench.Execute(racing[1]).Code);
        Assert.Equal("e", _bench.Get("b", "key").Version.Etag);
        foreach (string change in Rivals.Select(pair => (string)pair[1]))
            Pass(change);
        ChangeRing();
        _bench.Execute(Fenced(OnDisks(1, 2, 3)));
        _bench.Execute(Fenced(OnDisks(1, 3, 5)));
        _bench.WriteGoldenLog("fencing");
    }

    [Fact]
    public void Repeated_change_should_be_refused_after_one_that_began_later()
    {
        Command first = Fenced(Change("put"));
        _bench.Execute(Fenced(Change("put")));
        Command delayed = Repeated(first, _bench.Execute(first));
        Command newer = Fenced(Change("delete"));
        Assert.Equal(ResultCode.ResultOk, _bench.Execute(Repeated(newer, _bench.Execute(newer))).Code);

        CommandResult refusal = _bench.Execute(delayed);
        Assert.Equal((ResultCode.ResultFenced, 1u), (refusal.Code, refusal.Contention));
    }

    [Fact]
    public void Delayed_change_should_be_refused_after_the_mark_of_the_newer_one_is_dropped()
    {
        Command late = Fenced(Change("put"));
        _bench.Execute(Fenced(Change("put")));

        // Eight more keys of the same slot.
        IEnumerable<string> neighbours = Enumerable.Range(0, int.MaxValue).Select(n => $"k{n}")
            .Where(key => SlotOf(key) == SlotOf("key")).Take(8);
        Assert.Equal(ResultCode.ResultOk, _bench.Execute(Fenced(Deletion(neighbours))).Code);

        Assert.Equal(ResultCode.ResultFenced, _bench.Execute(late).Code);

        static ulong SlotOf(string key) => ChangeSubjects.Of(Deletion([key]))[0] % 16384;
    }

    [Fact]
    public void Concurrent_deletions_of_many_different_keys_should_not_fence_each_other()
    {
        Command[] batches =
            [.. Enumerable.Range(0, 8).Select(batch => Fenced(Deletion(Enumerable.Range(0, 1000).Select(n => $"{batch}/{n}"))))];
        Assert.All(batches, batch => Assert.Equal(ResultCode.ResultOk, _bench.Execute(batch).Code));
    }

    [Theory]
    [InlineData(ResultCode.ResultStalePlacement, 1u, 2u, 3u)]
    [InlineData(ResultCode.ResultOk, 1u, 3u, 5u)]
    public void Upload_by_an_older_ring_should_have_to_survive_the_loss_of_a_host(ResultCode expected, params uint[] disks)
    {
        ChangeRing();
        Assert.Equal(expected, _bench.Execute(Fenced(OnDisks(disks))).Code);
    }

    private static Command Deletion(IEnumerable<string> keys)
        => new() { DeleteVersions = new() { Bucket = "b", Items = { keys.Select(key => new DeleteItem { Key = key }) } } };

    // Three hosts with two disks each.
    private void ChangeRing()
    {
        RingRow ring = Bench.Init().InitCluster.Ring;
        foreach (RingMember disk in ring.Members)
            disk.Host = $"h{(disk.StorageId + 1) / 2}";
        Assert.Equal(
            ResultCode.ResultOk, _bench.Execute(new Command { SetRing = new() { ExpectedEpoch = 1, Ring = ring } }).Code);
    }

    private Command OnDisks(params uint[] disks)
    {
        Command put = _bench.PutCommand(_bucket, "placed");
        put.PutVersion.Data = Bench.Data(put.WriteId, _bucket.Id, 100, disks);
        put.PutVersion.Data.Epoch = 1;
        return put;
    }

    private Command Fenced(Command command)
    {
        command.WriteId = command.WriteId == 0 ? _bench.NextWriteId() : command.WriteId;
        command.Fence = new Fence { Seen = _bench.Index };
        return command;
    }

    private void Pass(string change)
    {
        Command command = Fenced(Change(change));
        if (ChangeSubjects.HasUnnamedKeys(command))
            command = Repeated(command, _bench.Execute(command));
        Assert.NotEqual(ResultCode.ResultFenced, _bench.Execute(command).Code);
    }

    private Command Repeated(Command command, CommandResult refusal) => new(command)
    {
        Fence = new Fence { Seen = _bench.Index, Ticket = refusal.Index, Refusals = command.Fence.Refusals + 1 },
    };

    private Command Change(string name) => name switch
    {
        "put" => _bench.PutCommand(_bucket, "key"),
        "put other" => _bench.PutCommand(_bucket, "other"),
        "delete" => Deletion(["key"]),
        "delete many" => Deletion(["a", "key", "z"]),
        "tag" => new() { UpdateVersion = new() { Bucket = "b", Key = "key", SetTags = true } },
        "complete" => new() { CompleteUpload = new() { Bucket = "b", Key = "key", UploadId = Bench.Bytes("upload") } },
        "abort" => new() { AbortUpload = new() { Bucket = "b", UploadId = Bench.Bytes("upload") } },
        "upload" => new() { CreateUpload = new() { Bucket = "b", Upload = new() { Key = "key" } } },
        "drop b" => new() { DeleteBucket = new() { Name = "b" } },
        "rename from" => new() { RenameKey = new() { Bucket = "b", Source = "key", Destination = "new" } },
        "rename to" => new() { RenameKey = new() { Bucket = "b", Source = "old", Destination = "key" } },
        "part" or "other part" => new()
        {
            PutPart = new() { Bucket = "b", UploadId = Bench.Bytes("upload"), Part = new() { Number = (uint)name.Length } },
        },
        "setting" => new() { UpdateBucket = new() { Name = "b", SetTags = true } },
        "create" => new() { CreateBucket = new() { Name = "c", Owner = "me" } },
        "drop" => new() { DeleteBucket = new() { Name = "c" } },
        "quota" => new() { SetAccountQuota = new() { Account = "me", Quota = new() } },
        "restore" => new() { ChangeRewind = new() { Restore = new() } },
        _ => throw new ArgumentException(name),
    };
}
