using Microsoft.Extensions.Logging.Testing;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using static Predastore.Actors.Metadata.GiveUpOutcome;

namespace Predastore.Actors.Tests.Metadata;

public sealed class LossSpecs : LossBench
{
    private readonly FakeLogger _log = new();

    public LossSpecs()
    {
        Run(new() { RaiseLevel = new() { Level = Feature.Losses } });
        Run(new() { CountShapes = new() { Limit = 1 } });
    }

    /// <summary>With <c>GOLDEN_LOGS</c> it writes the golden log of losses.</summary>
    [Fact]
    public async Task Every_reference_to_lost_data_should_be_named_counted_and_given_up()
    {
        (BucketRow plain, BucketRow versioned, BucketRow gone) =
            (Bench.Bucket(), Bench.Bucket("v", Versioning.Enabled), Bench.Bucket("g"));
        Put(plain, "a=1 intact=1 overwritten=1");
        Put(versioned, "old=1");
        Put(gone, "x=1");
        Lose(DataOf("b", "a"), DataOf("b", "overwritten"), DataOf("v", "old"), DataOf("g", "x"));
        Copy(plain, "a", "copy");
        Put(plain, "overwritten=2");
        Put(versioned, "old=2");
        Bench.Delete("g", "x");
        Run(new() { DeleteBucket = new() { Name = "g" } });
        Lose(Upload(plain, "parts", completes: true)[1], Upload(plain, "open", completes: false)[0]);

        string[] expected =
        [
            "b/a Current", "b/copy Current", "b/parts Current 2", "v/old Noncurrent", "b/open Upload 1", "b/overwritten History",
            "g/x History deleted",
        ];
        Assert.Equal(expected, Lost().Select(Describe));
        await SurveyAsync();
        Assert.Equal(expected, Lost().Select(Describe));
        LossSurvey survey = Bench.Counters().Loss.CurrentSurvey!;
        Assert.Equal((4UL, 1UL, 2UL, "b", "a"), (survey.Versions, survey.Uploads, survey.History, survey.Bucket, survey.Key));
        Assert.Equal(new DamageCounts(0, 7, 0), Counts());
        Assert.Contains("Object b/a is lost", _log.Collector.GetSnapshot()[0].Message);

        Assert.All(GiveUp(Lost()), outcome => Assert.Equal(GiveUpRemoved, outcome));
        Assert.Equal("intact=1 overwritten=2", Objects());
        Assert.Equal((0UL, new DamageCounts(0, 0, 0)), (Bench.Counters().HealRows, Counts()));
        Run(new() { PutLinkKey = new() { Id = StreamBench.KeyId, Name = "source", Buckets = { "b" }, Restores = true } });
        WriteGoldenLog("losses");
    }

    [Fact]
    public async Task Copy_rename_and_deletion_after_a_survey_should_outdate_it()
    {
        BucketRow bucket = Bench.Bucket();
        Put(bucket, "m=1");
        Lose(DataOf("b", "m"), Upload(bucket, "p", completes: true)[0]);
        (Action Change, string Names)[] steps =
        [
            (() => Copy(bucket, "m", "a"), "a m p"),
            (() => Copy(bucket, "p", "z"), "a m p z"),
            (() => Run(new() { RenameKey = new() { Bucket = "b", Source = "z", Destination = "zz" } }), "a m p zz z"),
            (() => Bench.Delete("b", "m"), "a p zz m z"),
            (() => Wait(minutes: 75), "a p zz"),
        ];
        foreach ((Action change, string names) in steps)
        {
            await SurveyAsync();
            change();
            Assert.Equal(names, string.Join(' ', Lost().Select(one => one.Key)));
            await SurveyAsync();
            Assert.Equal(names.Split(' ').Length, Counts().Lost);
        }

        Put(bucket, "unrelated=1");
        Assert.NotNull(Bench.Counters().Loss.CurrentSurvey);
    }

    // Its row then moves to another key of the database.
    [Fact]
    public async Task Lost_object_should_stay_listed_when_its_key_gets_a_second_version()
    {
        BucketRow bucket = Bench.Bucket();
        Put(bucket, "k=1");
        Lose(DataOf("b", "k"));
        await SurveyAsync();

        Bench.Versions("b", Versioning.Enabled);
        Put(bucket, "k=2");

        Assert.Equal(["b/k Noncurrent"], Lost().Select(Describe));
    }

    [Fact]
    public async Task Lost_part_of_an_aborted_upload_should_need_no_decision()
    {
        BucketRow bucket = Bench.Bucket();
        Lose(Upload(bucket, "open", completes: false)[0]);
        await SurveyAsync();
        Assert.Equal(1, Counts().Lost);
        Run(new() { AbortUpload = new() { Bucket = "b", Key = "open", UploadId = Lost()[0].UploadId } });
        await SurveyAsync();
        Assert.Equal(0, Counts().Lost);
    }

    [Fact]
    public void Selection_should_take_only_its_bucket_prefix_key_state_or_hash()
    {
        foreach (BucketRow bucket in new[] { Bench.Bucket("a"), Bench.Bucket(), Bench.Bucket("c") })
        {
            Put(bucket, "j=1 k=1 k/1=1 l=1 sick=1");
            Lose([.. "j k k/1 l".Split(' ').Select(key => DataOf(bucket.Name, key))]);
        }

        Run(new() { QueueHeal = new() { DataId = DataOf("b", "sick").DataId, Places = { new ShardPlace { StorageId = 1 } } } });
        Assert.Equal("b/j b/k b/k/1 b/l", Names(new() { Bucket = "b", States = { DamageState.DamageLost } }));
        Assert.Equal("a/k a/k/1 b/k b/k/1 c/k c/k/1", Names(new() { Prefix = "k", States = { DamageState.DamageLost } }));
        Assert.Equal("c/k", Names(new() { Bucket = "c", Prefix = "k", IsWholeKey = true, States = { DamageState.DamageLost } }));
        Assert.Equal("b/sick", Names(new() { States = { DamageState.DamageShards } }));
        Assert.Equal("b/sick", Names(new() { States = { DamageState.DamageUnavailable }, OfflineDisks = { 2 } }));
        Assert.Equal("", Names(new() { States = { DamageState.DamageUnavailable }, OfflineDisks = { 1 } }));
        Assert.Equal(
            "a/sick b/sick c/sick", Names(new() { States = { DamageState.DamageUnavailable }, OfflineDisks = { 2, 3 } }));
        Assert.Equal("c/sick", Names(new() { ObjectHashes = { DataOf("c", "sick").ObjectHash } }));
        Assert.Equal(ResultCode.ResultNoSuchBucket, Bench.Ask(new() { ListDamage = new() { Bucket = "typo" } }).Code);

        string Names(ListDamage query) => string.Join(' ', List(query).Select(one => $"{one.Bucket}/{one.Key}"));
    }

    [Fact]
    public void Verdict_and_proof_should_not_outlive_a_change_of_the_row_or_of_its_disks()
    {
        Put(Bench.Bucket(), "a=1 other=1");
        DataRow data = DataOf("b", "a");
        Run(new() { ChangeLoss = new() { Verdict = new(Verdict(data)) { Generation = 9 } } }, ResultCode.ResultConflict);
        Run(new() { ChangeLoss = new() { Verdict = Verdict(data, bad: [1, 1]) } }, ResultCode.ResultInvalidArgument);
        Lose(data, DataOf("b", "other"));
        LossVerdict proof = Verdict(data);
        (DamagedVersion lost, DamagedVersion other) = (Lost()[0], Lost()[1]);
        Assert.Equal([GiveUpChanged], GiveUp(new GiveUpVersion { Row = other.Row, Proof = proof }));

        Command register = Bench.Register(1, "a new disk", empty: true);
        (register.RegisterStorage.LevelMin, register.RegisterStorage.LevelMax) = (1, FeatureLevels.Max);
        Run(register);
        Run(new() { ChangeLoss = new() { Verdict = proof } }, ResultCode.ResultConflict);
        Assert.Equal([GiveUpChanged], GiveUp(new GiveUpVersion { Row = lost.Row, Proof = proof }));
        Run(new() { ChangeLoss = new() { Verdict = Verdict(data, bad: []) } });
        Assert.Equal([GiveUpChanged], GiveUp([lost]));
        Assert.Equal("a=1 other=1", Objects());
    }

    [Fact]
    public void Locked_version_should_stay_until_its_lock_has_ended()
    {
        BucketRow bucket = Bench.Bucket(objectLock: true);
        Put(bucket, "a=older");
        Command put = Bench.PutCommand(bucket, "a", "locked");
        put.PutVersion.Version.Retention = new() { Mode = LockMode.LockGovernance, UntilMs = Bench.NowMs + 1000 };
        Run(put);
        Lose(DataOf("b", "a"));

        Assert.Equal([GiveUpLocked], GiveUp(Lost()));
        Assert.Equal(("a=locked", new DamageCounts(0, 0, 1)), (Objects(), Counts()));
        Assert.Equal(1UL, Assert.Single(Bench.Ask(new() { GetCluster = new() }).Shapes).Rows);
        Bench.NowMs += 1000;
        Assert.Equal([GiveUpUncovered], GiveUp(List(new() { States = { DamageState.DamageGivenUp } })));
        Assert.Equal(("a=older", new DamageCounts(0, 0, 0)), (Objects(), Counts()));
    }

    [Fact]
    public void Locked_history_should_keep_what_is_given_up()
    {
        BucketRow bucket = Bench.Bucket();
        SetWindow(bucket.Id, Window, locked: true);
        Put(bucket, "a=1");
        Lose(DataOf("b", "a"));

        Assert.Equal([GiveUpRemoved], GiveUp(Lost()));
        Assert.Equal(("", new DamageCounts(0, 0, 1)), (Objects(), Counts()));
        Assert.True(Assert.Single(List(new() { States = { DamageState.DamageGivenUp } })).IsLocked);
        Wait(minutes: 75);
        Assert.Equal(0UL, Bench.Counters().DataRows);
    }

    [Fact]
    public void Rewind_should_neither_bring_back_what_was_given_up_nor_lose_it_during_a_restore()
    {
        BucketRow bucket = Bench.Bucket();
        Put(bucket, "a=1 b=1");
        RewindPoint before = Now(bucket);
        Lose(DataOf("b", "a"), DataOf("b", "b"));
        GiveUp(Lost()[..1]);
        PutMany(bucket, 300, "later");

        RestoreRow job = Start(new() { Point = before, Mode = RestoreMode.Exact });
        Assert.Equal([GiveUpRestoring], GiveUp(Lost()));
        Finish(job);
        Assert.Equal("b=1", Objects());
    }

    [Fact]
    public void Giving_up_should_send_no_deletion_and_leave_no_backlog()
    {
        BucketRow bucket = Bench.Bucket(versioning: Versioning.Enabled);
        Run(new() { PutRemote = StreamBench.Remote() });
        var link = new BucketLink { Remote = "dr", Target = "b", Rules = { new ReplicationFilter { Deletes = true } } };
        Run(new() { UpdateBucket = new() { Name = "b", Links = new() { Items = { link } } } });
        Put(bucket, "taken=1");
        ulong id = Bench.Ask(new() { ListLinks = new() }).Links.Links[0].Id;
        BacklogEntry entry = Bench.Ask(new() { ListBacklog = new() { Link = id } }).Links.Versions[0].Backlog;
        var sent = new AcknowledgedEntry { Key = entry.Key, Slot = entry.Slot, Last = entry.Last };
        Run(new() { ChangeLink = new() { Link = id, Acknowledged = { sent } } });
        Put(bucket, "waiting=1");
        Assert.Equal(1, Bench.Ask(new() { ListLinks = new() }).Links.Links[0].Backlog);
        Lose(DataOf("b", "taken"), DataOf("b", "waiting"));

        Assert.Equal([GiveUpRemoved, GiveUpRemoved], GiveUp(Lost()));
        Assert.Equal(0, Bench.Ask(new() { ListLinks = new() }).Links.Links[0].Backlog);
    }

    private static string Describe(DamagedVersion one) => $"{one.Bucket}/{one.Key} {one.Place.ToString()["Place".Length..]}"
        + (one.Data[0].Part > 0 ? $" {one.Data[0].Part}" : "") + (one.IsBucketDeleted ? " deleted" : "");

    private DamageCounts Counts() => DamageCounts.Of(Bench.Ask(new() { GetCluster = new() }));

    private DamagedVersion[] Lost() => List(new() { States = { DamageState.DamageLost } });

    private DamagedVersion[] List(ListDamage query)
        => [.. new Query { ListDamage = new(query) { Limit = 2 } }.Pages(Bench.Ask).SelectMany(page => page!.Damaged)];

    private GiveUpOutcome[] GiveUp(DamagedVersion[] versions) => GiveUp(versions.Select(one => new GiveUpVersion
    {
        Row = one.Row,
        Proof = Verdict(Bench.Ask(new() { GetData = new() { DataId = one.Data[0].DataId } }).Data),
    }).ToArray());

    private GiveUpOutcome[] GiveUp(params GiveUpVersion[] items)
        => [.. Run(new() { ChangeLoss = new() { GiveUp = new() { Items = { items } } } }).GivenUp];

    private Task SurveyAsync()
        => new LossSurveyJob(new Leader(Bench), TimeProvider.System, _log).RunAsync(new JobRound(CancellationToken.None));

    private sealed class Leader(Bench bench) : ILeaderRows
    {
        public event Action OutboxChanged
        {
            add => throw new NotSupportedException();
            remove => throw new NotSupportedException();
        }

        public QueryResult? Ask(Query query) => bench.Ask(query);

        public Task<CommandResult> ProposeAsync(Command command, CancellationToken cancel)
            => Task.FromResult(bench.Must(command));
    }
}
