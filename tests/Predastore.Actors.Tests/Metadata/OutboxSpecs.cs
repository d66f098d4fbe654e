using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>What enters an outbox, and what leaves it.</summary>
public sealed class OutboxSpecs : BenchSpecs
{
    private readonly TargetRow _target = new() { Name = "t", BytesMax = 1000, DaysMax = 2 };
    private readonly BucketRow _bucket;

    public OutboxSpecs()
    {
        _bench.Execute(new Command { RaiseLevel = new RaiseLevel { Level = 2 } });
        _bucket = _bench.Bucket();
        Run(new Command { PutTarget = _target });
        var rule = new NotificationRule { Target = "t", Events = { EventNames.All } };
        Run(new Command { UpdateBucket = new UpdateBucket { Name = "b", Notifications = new Notifications { Rules = { rule } } } });
    }

    private QueryResult Page => _bench.Ask(new Query { ListEvents = new ListEvents { Target = "t" } });

    private OutboxRow Outbox => Page.Outboxes[0].Outbox;

    [Fact]
    public void Only_a_change_should_make_an_event()
    {
        Command put = _bench.PutCommand(_bucket, "k");
        _bench.Execute(put);
        _bench.Execute(put);
        _bench.Put(_bucket, "k", preconditions: new Preconditions { IfNoneMatchAny = true });
        _bench.Delete("b", "missing");
        Assert.Equal(EventNames.Put, Assert.Single(Page.Events).Name);
    }

    [Fact]
    public void Lifecycle_should_have_its_own_events_each_with_its_own_sequencer()
    {
        var origin = new EventOrigin { Cause = EventCause.Lifecycle };
        _bench.Versions("b", Versioning.Enabled);
        string version = VersionId.Format(_bench.Put(_bucket, "k").Version);
        Run(new Command { UpdateVersion = new UpdateVersion { Bucket = "b", Key = "k", StorageClass = "GLACIER", Origin = origin } });
        DeleteItem[] items = [new() { Key = "k", VersionId = version }, new() { Key = "k" }];
        Run(new Command { DeleteVersions = new DeleteVersions { Bucket = "b", Origin = origin, Items = { items } } });

        Assert.Equal([EventNames.Put, EventNames.Transition, EventNames.Expired, EventNames.ExpiredMarker], Page.Events.Select(row => row.Name));
        string[] sequencers = [.. Page.Events.Select(row => row.Sequencer)];
        Assert.Equal(sequencers.Distinct().Order(StringComparer.Ordinal), sequencers);
    }

    [Fact]
    public void Full_outbox_should_drop_and_count_its_oldest_events()
    {
        for (int i = 0; i < 50; i++)
            Assert.Equal(ResultCode.ResultOk, _bench.Put(_bucket, $"k{i}").Code);
        Assert.InRange(Outbox.WaitingBytes, 900UL, 1000UL);
        Assert.Equal((ulong)Page.Events.Sum(row => row.CalculateSize()), Outbox.WaitingBytes);
        Assert.Equal((50UL, "k49"), (Outbox.Dropped + Outbox.WaitingCount, Page.Events[^1].Key));
    }

    [Fact]
    public void Old_event_should_be_dropped_only_after_a_failure()
    {
        _bench.Put(_bucket, "old");
        _bench.NowMs += 2 * TimeSpan.MillisecondsPerDay;
        _bench.Put(_bucket, "new");
        Settle(0, "away");
        _bench.NowMs++;
        Settle(0);
        Assert.Equal(2UL, Outbox.WaitingCount);
        Settle(0, "away");
        Assert.Equal(("new", 1UL, 2UL), (Assert.Single(Page.Events).Key, Outbox.Dropped, Outbox.Failed));
    }

    [Fact]
    public void Late_word_of_a_sender_should_not_undo_a_resend()
    {
        _bench.Put(_bucket, "k");
        Command late = Settle(2);
        Run(new Command { MoveOutbox = new MoveOutbox { Target = "t", BackTo = 1 } });
        Assert.Equal(ResultCode.ResultConflict, Run(late));
        Assert.Single(Page.Events);
    }

    [Fact]
    public void Sent_events_and_a_removed_target_should_leave_no_rows()
    {
        _bench.Put(_bucket, "sent");
        Settle(2);
        Assert.True(HasRowsFrom(KeySchema.EventTable));
        _bench.NowMs += OutboxRow.KeptMsMax + 1;
        Settle(2);
        Assert.False(HasRowsFrom(KeySchema.EventTable));

        _bench.Put(_bucket, "waiting");
        Assert.Equal(ResultCode.ResultInvalidState, Run(new Command { RemoveTarget = new RemoveTarget { Name = "t" } }));
        Run(new Command { RemoveTarget = new RemoveTarget { Name = "t", Force = true } });
        Assert.Equal(ResultCode.ResultOk, _bench.Put(_bucket, "later").Code);
        Assert.False(HasRowsFrom(KeySchema.TargetTable));
    }

    [Fact]
    public void Secrets_of_a_target_should_follow_a_new_master_key()
    {
        using MasterKeys old = new(new MasterKey(new byte[MasterKey.SizeBytes]));
        _target.Secrets = ByteString.CopyFrom(old.Wrap(KeyPurpose.StoredSecret, "a token"u8));
        Run(new Command { PutTarget = _target });
        var former = new MasterKeyRow { Fingerprint = Bench.Bytes("key"), SecretsId = old.Current.SecretsId };
        Run(new Command { UseMasterKey = new UseMasterKey { Current = former, Next = new MasterKeyRow { Fingerprint = Bench.Bytes("next") } } });

        WrappedSecret found = Assert.Single(_bench.Ask(new Query { WalkWrapped = new WalkWrapped() }).Wrapped);
        found.Renewed = Bench.Bytes("renewed");
        Run(new Command { WrapAnew = new WrapAnew { Items = { found } } });
        Assert.Equal(found.Renewed, Page.Outboxes[0].Target.Secrets);
    }

    [Theory]
    [InlineData(2, "")]
    [InlineData(1, "timeout")]
    public void Delivery_that_ends_after_a_rollback_was_detected_should_not_resume_its_target(uint sentBelow, string error)
    {
        _bench.Put(_bucket, "k");
        var late = new SettleEvents { Target = "t", Changed = Outbox.Changed, SentBelow = sentBelow, Error = error };
        Command[] commands =
        [
            new() { RaiseLevel = new() { Level = 3, Origin = 7 } },
            new() { RaiseLevel = new() { Level = Feature.RollbackDetection } },
            .. SafetyHolds.AfterRollback("it is a clone", Feature.RollbackDetection, origin: 7, withDisks: true),
        ];
        foreach (Command command in commands)
        {
            command.FeatureLevel = CommandLevel.Of(command);
            Assert.Equal(ResultCode.ResultOk, _bench.Execute(command).Code);
        }

        Run(new Command { SettleEvents = late });
        Assert.True(Outbox.IsPaused);
    }

    private ResultCode Run(Command command)
    {
        Assert.Equal(2u, command.FeatureLevel = CommandLevel.Of(command));
        return _bench.Execute(command).Code;
    }

    private Command Settle(ulong below, string error = "")
    {
        var settle = new Command { SettleEvents = new SettleEvents { Target = "t", Changed = Outbox.Changed, SentBelow = below, Error = error } };
        Assert.Equal(ResultCode.ResultOk, Run(settle));
        return settle;
    }

    private bool HasRowsFrom(byte table)
    {
        using IKvView view = _bench.Store.View();
        using IKvCursor cursor = view.Cursor();
        cursor.Seek([table]);
        return cursor.Valid && cursor.Key[0] <= KeySchema.EventTable;
    }
}
