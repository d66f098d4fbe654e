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
        (rows.Counters().Buckets, rows.Counters().Users) = (StoreLimits.BucketsMax - 1, StoreLimits.UsersMax - 1);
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

    /// <summary>With <c>GOLDEN_LOGS</c> it writes a golden log.</summary>
    [Fact]
    public void Count_of_users_should_include_those_from_before_the_upgrade()
    {
        _bench.RaiseTo(6);
        Change(rows => PutUser("old", rows));
        _bench.Must(new() { RaiseLevel = new() { Level = Feature.StoreLimits } });
        Change(rows => PutUser("new", rows));
        Change(rows => PutUser("new", rows));
        Assert.Equal(2ul, _bench.Counters().Users);

        Change(rows => new()
        {
            ChangeIdentities = new()
            {
                Expected = new IdentityTables(rows.View).Changed(""),
                Deletes = { new IdentityName { Kind = IdentityType.IdentityUser, Id = "old" } },
            },
        });

        Assert.Equal(1ul, _bench.Counters().Users);
        Change(rows => new(PutUser("imported", rows)) { Unlimited = true });
        Assert.Equal(2ul, _bench.Counters().Users);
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

    private void Change(Func<MetadataReader, Command> command)
    {
        using IKvView view = _bench.Store.View();
        _bench.Must(command(new MetadataReader(view)));
    }
}
