using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Metadata;

namespace Predastore.Actors.Tests.Golden;

/// <summary>
/// Goes on where <see cref="EveryCommand"/> ends, with all that feature level 3 adds to commands and to their rules.
/// </summary>
public sealed class LevelThreeGoldenLogWriter
{
    private const string Bucket = "third", Account = "000000000001", User = "arn:aws:iam::000000000001:user/ann";

    [Fact]
    public void Commands_of_level_3_should_be_applied()
    {
        using var bench = new Bench();
        EveryCommand.Run(bench);
        Run(bench, new Command { RaiseLevel = new RaiseLevel { Level = 2 } });
        Run(bench, new Command { CreateBucket = new CreateBucket { Name = Bucket, Owner = Account }, Audit = By(User) });
        Run(bench, new Command { RaiseLevel = new RaiseLevel { Level = 3 }, Audit = By(AuditRow.Administrator("key")) });
        Buckets(bench);
        Identities(bench);
        Cursors(bench);
        Copies(bench);

        // The disk that EveryCommand has replaced comes back.
        Command disk = Bench.Register(1, "disk 1", empty: false);
        (disk.RegisterStorage.LevelMin, disk.RegisterStorage.LevelMax) = (1, 3);
        Run(bench, disk);

        Redundancy(bench);
        new MigrationCommands(bench).Run();
        new ReplicationCommands(bench).Run();
        Run(bench, new Command { MoveOutbox = new MoveOutbox { Target = "hook", SkipThrough = 1 } });
        Run(bench, new Command { PutTarget = new TargetRow { Name = "gone", BytesMax = 1 << 20, DaysMax = 1 } });
        Run(bench, new Command { RemoveTarget = new RemoveTarget { Name = "gone" } });
        if (Environment.GetEnvironmentVariable("GOLDEN_LOGS") is { } folder)
            new GoldenLog(GoldenLog.HashOf(bench.Store), bench.Log).Write(Path.Combine(folder, "level-3.log.gz"));
    }

    private static void Buckets(Bench bench)
    {
        BucketRow bucket = bench.Ask(new Query { GetBucket = new GetBucket { Name = Bucket } }).Bucket;
        Run(bench, new Command { PutTarget = new TargetRow { Name = "hook", BytesMax = 1 << 20, DaysMax = 30 } });
        var rule = new NotificationRule
        {
            Target = "hook", Arn = "arn:minio:sqs::hook:webhook", Events = { "ObjectCreated:*" }, MinioForm = true,
        };
        var update = new UpdateBucket
        {
            Name = Bucket,
            IfGeneration = bucket.Generation,
            PutDocuments = { ["mfaDeleteOff"] = ByteString.Empty },
            Notifications = new() { Rules = { rule } },
        };
        Run(bench, new Command { UpdateBucket = update, Audit = By(User) });
        Run(bench, new Command { UpdateBucket = update, Audit = By(User) }, ResultCode.ResultConflict);

        Command put = bench.PutCommand(bucket, "key");
        put.PutVersion.Version.Attributes =
            new Attributes { ContentType = "text/plain", UserMetadata = { new Pair { Name = "m", Value = "1" } } };
        Run(bench, put);
        Run(bench, new Command { UpdateVersion = new UpdateVersion { Bucket = Bucket, Key = "key", SetTags = true } });
        var acl = new UpdateVersion { Bucket = Bucket, Key = "key", Acl = "private" };
        Run(bench, new Command { UpdateVersion = acl, Audit = By(User) });
        Assert.Equal(
            2, bench.Ask(new Query { ListEvents = new ListEvents { Target = "hook" } }).Events.Count(row => row.MinioForm));

        var headers = new FirstHeaders { Items = { new Pair { Name = "x-amz-acl", Value = "private" } } };
        var upload = new UploadRow { Key = "parts", FirstHeaders = headers };
        Run(bench, new Command { CreateUpload = new CreateUpload { Bucket = Bucket, BucketId = bucket.Id, Upload = upload } });
    }

    private static void Identities(Bench bench)
    {
        IdentityRow[] rows =
        [
            new() { Kind = IdentityType.IdentityProvider, Id = "provider", Folded = "provider", Ca = Bench.Bytes("a CA") },
            new() { Kind = IdentityType.IdentityKey, Id = "AKIAKEY", Folded = "ann/AKIAKEY", SessionsFromMs = bench.NowMs },
            new() { Kind = IdentityType.IdentitySettings, Id = Account, Folded = Account, SessionsFromMs = bench.NowMs },
        ];
        var change = new ChangeIdentities { Account = Account, Puts = { rows }, Audit = By(User) };
        Run(bench, new Command { ChangeIdentities = change });
    }

    private static void Cursors(Bench bench)
    {
        foreach ((string name, string cursor) in new[] { ("kept", "old"), ("kept", "third/clé"), ("gone", "x"), ("gone", "") })
        {
            Run(bench, new Command { SetJobCursor = new SetJobCursor { Name = name, Cursor = cursor } });
            Assert.Equal(cursor, bench.Ask(new Query { GetJobCursor = new GetJobCursor { Name = name } }).NextAfter);
        }

        var tooLong = new SetJobCursor { Name = "kept", Cursor = new string('x', 4097) };
        Run(bench, new Command { SetJobCursor = tooLong }, ResultCode.ResultRefused);
        Run(bench, new Command { SetJobCursor = new SetJobCursor { Cursor = "no name" } }, ResultCode.ResultRefused);
    }

    private static void Copies(Bench bench)
    {
        Command put = bench.PutCommand(bench.Ask(new Query { GetBucket = new GetBucket { Name = Bucket } }).Bucket, "copies");
        DataRow data = put.PutVersion.Data;
        (data.DataShards, data.ParityShards, data.Copies) = (1, (uint)data.Placement.Count - 1, true);
        Run(bench, put);
        Assert.True(bench.Ask(new Query { GetData = new GetData { DataId = data.ObjectHash } }).Data.Copies);
    }

    private static void Redundancy(Bench bench)
    {
        QueryResult Cluster() => bench.Ask(new Query { GetCluster = new GetCluster() });
        Command put = bench.PutCommand(bench.Ask(new Query { GetBucket = new GetBucket { Name = Bucket } }).Bucket, "shaped");
        Run(bench, new Command { CountShapes = new CountShapes { Limit = 1 } });
        Run(bench, put);
        Run(bench, new Command { CountShapes = new CountShapes { Limit = 1000 } });
        Assert.Equal((long)Cluster().Counters.DataRows, Cluster().Shapes.Sum(shape => (long)shape.Rows));

        DataRow data = put.PutVersion.Data;
        var shard = new ShardPlace { Shard = 1, StorageId = data.Placement[1] };
        Run(bench, new Command { QueueHeal = new QueueHeal { DataId = data.ObjectHash, Places = { shard } } });
        var place = new PlaceShards { DataId = data.ObjectHash, Generation = 1, Places = { shard } };
        Run(bench, new Command { PlaceMany = new PlaceMany { Since = Cluster().ReadIndex, Rows = { place, place } } });

        Command disk = Bench.Register(1, "disk 1", empty: false);
        (disk.RegisterStorage.LevelMin, disk.RegisterStorage.LevelMax) = (1, 3);
        disk.RegisterStorage.Space = new SpaceRow { BytesTotal = 100, BytesFree = 40 };
        Run(bench, disk);
        Run(bench, new Command { SetMaintenance = new SetMaintenance { Node = Cluster().Storages[0].Node, UntilMs = bench.NowMs } });

        RingRow ring = Cluster().Rings[0];
        (ring.DataShards, ring.ParityShards, ring.Members[0].Host) = (1, 2, "elsewhere");
        Run(bench, new Command { SetRing = new SetRing { ExpectedEpoch = ring.Epoch, Ring = ring } });
        Assert.Single(Cluster().Cluster.FormerCodes);
        Assert.False(Cluster().Counters.HasAllShapes);
        Run(bench, new Command { CountShapes = new CountShapes { Limit = 1000 } });

        Run(bench, new Command { DeleteBucket = new DeleteBucket { Name = Bucket } }, ResultCode.ResultBucketNotEmpty);
    }

    private static AuditRow By(string who) => new() { Who = who, Action = "Change" };

    internal static CommandResult Run(Bench bench, Command command, ResultCode expected = ResultCode.ResultOk)
    {
        command.FeatureLevel = CommandLevel.Of(command);
        CommandResult result = bench.Execute(command);
        Assert.True(result.Code == expected, $"{command.OpCase}: {result.Code} {result.Message}");
        return result;
    }
}
