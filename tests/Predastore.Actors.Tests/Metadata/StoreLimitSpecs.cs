using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Apply;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>A store has room for one more bucket, user and open upload.</summary>
public sealed class StoreLimitSpecs : IDisposable
{
    private readonly Bench _bench = new();

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData(6u)]
    [InlineData(7u)]
    public void Limits_should_refuse_only_what_adds_to_them(uint level)
    {
        _bench.RaiseTo(level);
        BucketRow bucket = _bench.Bucket();
        using IKvView view = _bench.Store.View();
        var rows = new MetadataWriter(view);
        rows.Counters().Buckets = StoreLimits.BucketsMax - 1;
        rows.Put(IndexEntries.KeyOf(IndexKind.UserSums), new Sums { Values = { StoreLimits.UsersMax - 1 } });
        rows.Counters().UsageCounted = Counters.AllCounted;
        rows.BucketUsage(bucket.Id).Used.Uploads = StoreLimits.OpenUploadsOfBucketMax - 1;
        ulong index = _bench.Index;

        string[] messages =
        [
            .. ((string[])["first", "second"]).SelectMany(name => (string[])
            [
                Run(new() { CreateBucket = new() { Name = name, Owner = "me" } }),
                Run(PutUser(name, rows)),
                Run(new() { CreateUpload = new() { Bucket = bucket.Name, Upload = new() { Key = name } } }),
            ]),
            Run(PutUser("first", rows)),
            Run(new() { CreateBucket = new() { Name = "recovered", Owner = "me" }, Unlimited = true }),
        ];

        string[] refusals =
        [
            "A store has at most 100,000 buckets. Delete one first.",
            "A store has at most 1,000,000 users. Remove some first.",
            "A bucket has at most 1,000,000 open multipart uploads. Complete or abort some first.",
        ];
        Assert.Equal(["", "", "", .. refusals.Select(text => level < Feature.StoreLimits ? "" : text), "", ""], messages);

        string Run(Command command) => CommandApplier.Apply(rows, command, ++index, FeatureLevels.Max).Message;
    }

    [Fact]
    public void Key_at_its_limit_should_take_uploads_again_once_versions_are_deleted()
    {
        _bench.RaiseTo(FeatureLevels.Max);
        string bucket = _bench.Bucket().Name;
        ulong id = _bench.Must(new() { UpdateBucket = new() { Name = bucket, Versioning = Versioning.Enabled } }).Bucket.Id;
        using IKvView view = _bench.Store.View();
        (MetadataWriter rows, ulong index, byte[] sample) = (new(view), _bench.Index, KeySchema.VersionSample(id, "full"));
        rows.Counters().Versions = StoreLimits.VersionsOfKeyMax;
        rows.PutRaw(sample, KeySchema.BytesOf(StoreLimits.SampledVersionsMax - 20));

        List<CommandResult> taken =
            [.. Enumerable.Range(0, 30_000).Select(_ => Put("full")).TakeWhile(one => one.Code == ResultCode.ResultOk)];

        Assert.InRange(taken.Count, 18 * 1024, 22 * 1024);
        Assert.StartsWith("A key has at most 10,000,000 versions.", Put("full").Message);
        Assert.Equal(ResultCode.ResultOk, Put("other").Code);
        foreach (CommandResult put in taken.Take(3000))
        {
            var item = new DeleteItem { Key = "full", VersionId = VersionId.Format(put.Version) };
            Run(new() { DeleteVersions = new() { Bucket = bucket, Items = { item } } });
        }

        Assert.Equal(ResultCode.ResultOk, Put("full").Code);

        CommandResult Put(string key) => Run(new() { PutVersion = new() { Bucket = bucket, Version = new() { Key = key } } });

        CommandResult Run(Command command) => CommandApplier.Apply(rows, command, ++index, FeatureLevels.Max);
    }

    /// <summary>With <c>GOLDEN_LOGS</c> it writes a golden log.</summary>
    [Fact]
    public void Count_of_users_should_include_those_from_before_the_upgrade()
    {
        _bench.RaiseTo(6);
        Change(rows => PutUser("old", rows));
        _bench.Must(new() { RaiseLevel = new() { Level = Feature.StoreLimits } });
        Change(rows => PutUser("new", rows));
        Change(rows => PutUser("new", rows));
        Assert.Equal(2, Users());

        Change(rows => new()
        {
            ChangeIdentities = new()
            {
                Expected = new IdentityTables(rows.View).Changed(""),
                Deletes = { new IdentityName { Kind = IdentityType.IdentityUser, Id = "old" } },
            },
        });

        Assert.Equal(1, Users());
        Change(rows => new(PutUser("imported", rows)) { Unlimited = true });
        Assert.Equal(2, Users());
        _bench.WriteGoldenLog("store-limits");
    }

    private static Command PutUser(string name, MetadataReader rows) => new()
    {
        ChangeIdentities = new()
        {
            Expected = new IdentityTables(rows.View).Changed(""),
            Puts = { new IdentityRow { Kind = IdentityType.IdentityUser, Id = name, Name = name, Folded = name } },
        },
    };

    private long Users()
    {
        using IKvView view = _bench.Store.View();
        return new MetadataReader(view).Index.Users;
    }

    private void Change(Func<MetadataReader, Command> command)
    {
        using IKvView view = _bench.Store.View();
        _bench.Must(command(new MetadataReader(view)));
    }
}
