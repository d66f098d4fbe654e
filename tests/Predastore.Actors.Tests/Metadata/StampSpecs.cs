using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Metadata;

public sealed class StampSpecs : BenchSpecs
{
    [Fact]
    public void Ids_should_keep_their_form_and_order_across_the_raise_and_a_clock_that_goes_back()
    {
        BucketRow bucket = _bench.Bucket(versioning: Versioning.Enabled);
        List<string> ids = [VersionId.Format(_bench.Put(bucket, "k").Version)];
        Raise(_bench);
        foreach (long stepMs in (long[])[0, 0, -5000, 9000, long.MaxValue / 2, 0])
        {
            _bench.NowMs += stepMs;
            ids.Add(VersionId.Format(_bench.Put(bucket, "k").Version));
        }

        Assert.Equal(ids.Order(StringComparer.Ordinal).Distinct(), ids);
        Assert.Equal(["818bcfe5680000000000002a", "818bcfe5680000010000002a"], ids[1..3]);
        Assert.All(ids, id => Assert.Equal(ResultCode.ResultOk, _bench.Get("b", "k", id).Code));
        Assert.Equal((null, 42u), (bucket.Uid, _bench.Bucket("later").Uid.Place));
    }

    [Fact]
    public void Events_should_keep_the_place_in_the_log_as_their_sequencer()
    {
        Raise(_bench);
        BucketRow bucket = _bench.Bucket(versioning: Versioning.Enabled);
        _bench.Execute(new Command { PutTarget = new TargetRow { Name = "hook", BytesMax = 1 << 20, DaysMax = 1 } });
        var rule = new NotificationRule { Target = "hook", Events = { "ObjectCreated:*", "ObjectRemoved:*" } };
        _bench.Execute(
            new Command { UpdateBucket = new UpdateBucket { Name = "b", Notifications = new() { Rules = { rule } } } });
        string id = VersionId.Format(_bench.Put(bucket, "k").Version);
        _bench.Delete("b", "k");
        _bench.Delete("b", "k", id);

        Assert.Equal(
            Enumerable.Range(-2, 3).Select(back => $"{(long)_bench.Index + back:x16}00000000"),
            _bench.Ask(new Query { ListEvents = new ListEvents { Target = "hook" } }).Events.Select(one => one.Sequencer));
    }

    [Fact]
    public void Fields_should_take_a_stamp_each_and_retention_only_when_it_is_shortened()
    {
        Raise(_bench);
        _bench.Put(_bench.Bucket(objectLock: true), "k");
        FieldStamps? Change(UpdateVersion update) => _bench.Execute(
            new Command { UpdateVersion = new UpdateVersion(update) { Bucket = "b", Key = "k", BypassGovernance = true } })
                .Version.Stamps;
        UpdateVersion Until(long ms)
            => new() { SetRetention = new Retention { Mode = LockMode.LockGovernance, UntilMs = Bench.Start + ms } };

        Assert.Equal((null, null), (Change(Until(5000)), Change(Until(9000))));
        FieldStamps first = Change(Until(7000))!, last = Change(new UpdateVersion { SetTags = true, LegalHold = false })!;
        Assert.Equal((first.Retention, null, last.Tags), (last.Retention, last.Acl, last.LegalHold));
        Assert.True(last.Tags.Index > first.Retention.Index);
    }

    [Fact]
    public void Merges_should_give_the_same_versions_in_any_order_and_with_repeats()
    {
        VersionRow[] offers =
        [
            .. Enumerable.Range(1, 8).Select(i => new VersionRow
            {
                Key = "k", IsNull = i % 3 == 0, DeleteMarker = i % 4 == 0, ModifiedMs = 100 - i, ForeignId = i is 1 or 2
                    ? $"foreign {i}"
                    : "",
                Position = i < 4 ? Stamp.At(Stamp.Imported(i)) : Stamp.Written(Stamp.TicksOf(Bench.Start + i), 9),
                Retention = i == 5 ? new Retention { Mode = LockMode.LockCompliance, UntilMs = 1 } : null,
            }),
        ];
        for (int seed = 0; seed < 40; seed++)
        {
            using var bench = new Bench();
            Raise(bench);
            BucketRow bucket = bench.Bucket(objectLock: true);
            VersionRow[] sent = [.. offers, .. offers];
            new Random(seed).Shuffle(sent);
            foreach (VersionRow offer in sent)
                bench.Execute(
                    new Command { PutVersion = new PutVersion { Bucket = "b", Version = offer.Clone(), Merge = true } });

            QueryResult listed = bench.Ask(
                new Query { ListVersions = new ListVersions { Bucket = "b", AllVersions = true, Limit = 99 } });
            Assert.Equal(
                offers.Reverse().Where(offer => offer != offers[2])
                    .Select(offer => new VersionRow(offer) { BucketId = bucket.Id }),
                listed.Entries.Select(entry => entry.Version));
            Assert.Equal(99, bench.Get("b", "k", "foreign 1").Version.ModifiedMs);
            Assert.Equal(ResultCode.ResultNoSuchVersion, bench.Get("b", "k", VersionId.Format(offers[0].Position)).Code);
            Assert.Equal(bench.Put(bucket, "k").Version.Position, bench.Get("b", "k").Version.Position);
            RowCensus.Check(bench.Store, $"seed {seed}");
        }
    }

    private static void Raise(Bench bench)
    {
        bench.Execute(new Command { RaiseLevel = new RaiseLevel { Level = 2 } });
        bench.Execute(new Command { RaiseLevel = new RaiseLevel { Level = 3, Origin = 42 } });
    }
}
