using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>The rename command. Reference counts and usage are checked after each one.</summary>
public sealed class RenameSpecs : BenchSpecs
{
    public RenameSpecs()
    {
        _bench.RaiseTo(Feature.Rename);
        _bench.Must(new() { CountUsage = new() { Limit = 100 } });
    }

    /// <summary>With <c>GOLDEN_LOGS</c> it writes the golden log of renames.</summary>
    [Fact]
    public void Rename_should_keep_the_data_in_every_versioning_state()
    {
        (Versioning, int)[] cases = [(Versioning.Off, 1), (Versioning.Enabled, 4), (Versioning.Suspended, 2)];
        foreach ((Versioning state, int versions) in cases)
        {
            BucketRow bucket = _bench.Bucket($"b{versions}", state);
            _bench.Must(_bench.PutCommand(bucket, "old", "moved", 6UL << 30));
            _bench.Put(bucket, "new", "replaced");
            ByteString data = _bench.Get(bucket.Name, "old", data: true).Data.DataId;
            var rename = new RenameKey { Bucket = bucket.Name, Token = Token(versions) };
            var ifAbsent = new RenameKey(rename) { DestinationConditions = new() { IfNoneMatch = { "*" } } };

            Assert.Equal(ResultCode.ResultPreconditionFailed, Rename(ifAbsent));
            Assert.Equal((ResultCode.ResultOk, ResultCode.ResultOk), (Rename(rename), Rename(rename)));
            Assert.Equal(ResultCode.ResultNoSuchKey, Rename(new() { Bucket = bucket.Name }));

            QueryResult found = _bench.Get(bucket.Name, "new", data: true);
            Assert.Equal(("moved", 6UL << 30, data), (found.Version.Etag, found.Version.Size, found.Data.DataId));
            var all = new ListVersions { Bucket = bucket.Name, AllVersions = true, Limit = 9 };
            Assert.Equal(versions, _bench.Ask(new() { ListVersions = all }).Entries.Count);
        }

        _bench.WriteGoldenLog("renames");
    }

    [Theory]
    [InlineData(Versioning.Off, Versioning.Off, ResultCode.ResultOk)]
    [InlineData(Versioning.Suspended, Versioning.Suspended, ResultCode.ResultOk)]
    [InlineData(Versioning.Enabled, Versioning.Suspended, ResultCode.ResultQuotaExceeded)]
    [InlineData(Versioning.Off, Versioning.Enabled, ResultCode.ResultQuotaExceeded)]
    public void Full_quota_should_refuse_only_a_rename_that_keeps_a_version(Versioning before, Versioning now, ResultCode code)
    {
        _bench.Put(_bench.Bucket(versioning: before), "old");
        _bench.Versions("b", now);
        _bench.Must(new() { UpdateBucket = new() { Name = "b", Quota = new() { Bytes = 100 } } });

        Assert.Equal(code, Rename(new() { Bucket = "b" }));
    }

    [Fact]
    public void Locked_object_should_keep_its_key_and_a_renamed_one_should_get_the_default_retention()
    {
        BucketRow bucket = _bench.Bucket(objectLock: true);
        var rule = new DefaultRetention { Mode = LockMode.LockGovernance, Days = 1 };
        _bench.Must(new() { UpdateBucket = new() { Name = "b", SetDefaultRetention = true, DefaultRetention = rule } });
        _bench.Put(bucket, "old");
        Assert.Equal(ResultCode.ResultObjectLocked, Rename(new() { Bucket = "b" }));

        _bench.NowMs += 2 * TimeSpan.MillisecondsPerDay;
        Assert.Equal(ResultCode.ResultOk, Rename(new() { Bucket = "b" }));
        Assert.Equal(_bench.NowMs + TimeSpan.MillisecondsPerDay, _bench.Get("b", "new").Version.Retention.UntilMs);
    }

    [Fact]
    public void Replication_should_send_the_new_key_instead_of_the_old_one()
    {
        BucketRow bucket = _bench.Bucket();
        var allowed = new RemoteAllowance { Account = bucket.Owner, Pattern = "*" };
        _bench.Must(new() { PutRemote = new() { Name = "far", KeyId = "id", Allows = { allowed } } });
        var link = new BucketLink { Remote = "far", Target = "copy", Rules = { new ReplicationFilter() } };
        ulong id = _bench.Must(new() { UpdateBucket = new() { Name = "b", Links = new() { Items = { link } } } })
            .Bucket.Links[0].Id;
        _bench.Put(bucket, "old");

        Rename(new() { Bucket = "b" });

        Assert.Equal((0, 1), (Pending("old"), Pending("new")));

        int Pending(string key) => _bench.Ask(new() { ListBacklog = new() { Link = id, Key = key } }).Links.Versions.Count;
    }

    [Fact]
    public void Oldest_token_should_be_forgotten_when_the_table_is_full()
    {
        using IKvView view = _bench.Store.View();
        var rows = new MetadataWriter(view);
        for (int number = 0; number <= RenameTokens.TokensMax; number++)
            RenameTokens.Add(rows, Token(number), new VersionRow());

        Assert.Equal(ResultCode.ResultNotFound, RenameTokens.Find(rows, Token(0)).Code);
        Assert.Equal(ResultCode.ResultOk, RenameTokens.Find(rows, Token(1)).Code);
    }

    private static RenameToken Token(int number) => new() { Id = ByteString.CopyFromUtf8($"{number}") };

    private ResultCode Rename(RenameKey rename)
    {
        (rename.Source, rename.Destination) = ("old", "new");
        ResultCode code = _bench.Execute(new() { FeatureLevel = Feature.Rename, RenameKey = rename }).Code;
        RowCensus.Check(_bench.Store, "after a rename");
        return code;
    }
}
