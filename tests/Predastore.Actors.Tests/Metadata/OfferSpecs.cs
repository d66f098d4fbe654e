using Predastore.Actors.Metadata;
using static Predastore.Actors.Tests.Metadata.StreamBench;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>What a target takes from a link.</summary>
public sealed class OfferSpecs
{
    private const long Day = 86_400_000;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Late_offer_should_not_bring_a_deleted_version_back(bool isStillUnderWay)
    {
        using var links = new StreamBench();
        string id = Put(links.Source, "k");
        Read late = links.Take();
        links.Source.Delete("b", "k", id);
        Read deletion = links.Take();
        deletion.View.Head.LowWaterMark = isStillUnderWay ? late.View.Head.ReadIndex : deletion.View.Head.LowWaterMark;
        links.Acknowledge(deletion, links.Offer(deletion));

        Assert.Equal(Merged.Stale, links.Offer(late).Links.Outcomes[0].Merged);
        Assert.Equal(1, links.Inbound.InboundTombstones);
        links.Send();
        Assert.Equal((0, Merged.Stale), (links.Inbound.InboundTombstones, links.Offer(late).Links.Outcomes[0].Merged));
        Assert.Equal(ResultCode.ResultNoSuchVersion, links.Target.Get("b", "k", id).Code);
    }

    [Fact]
    public void Key_without_deletions_should_erase_nothing()
    {
        using var links = new StreamBench(deletes: false);
        string id = Put(links.Source, "k");
        links.Source.Versions("b", Versioning.Suspended);
        Put(links.Source, "null");
        links.Send();
        links.Source.Delete("b", "k", id);
        Put(links.Source, "null", row => row.Etag = "other");

        Assert.Equal([(Merged.Kept, null), (Merged.Refused, ReplicationFaultKind.Denied)], links.Send()
            .Select(one => (one.Merged, one.Error?.Fault)));
        Assert.Equal(
            (ResultCode.ResultOk, "e"), (links.Target.Get("b", "k", id).Code, links.Target.Get("b", "null").Version.Etag));
        links.Target.Versions("b", Versioning.Suspended);
        Assert.Equal(ReplicationFaultKind.BucketState, links.Offer(links.Take()).Links.Error.Fault);
    }

    [Fact]
    public void Deletion_should_carry_the_end_of_its_locks_but_not_beat_those_of_the_target()
    {
        using var links = new StreamBench(locks: true);
        Retention governance = new() { Mode = LockMode.LockGovernance, UntilMs = Bench.Start + (9 * Day) };
        string held = Put(links.Source, "held", row => row.LegalHold = true);
        string bypassed = Put(links.Source, "bypassed", row => row.Retention = governance);
        string own = Put(links.Source, "own");
        links.Send();
        Update(links.Target, "own", own, new UpdateVersion { SetRetention = governance });
        Update(links.Source, "held", held, new UpdateVersion { LegalHold = false });
        foreach ((string key, string id) in new[] { ("held", held), ("bypassed", bypassed), ("own", own) })
            Assert.Equal(ResultCode.ResultOk, links.Source.Delete("b", key, id, bypass: true).Code);

        Assert.Equal([Merged.Done, Merged.Done, Merged.Kept], links.Send().Select(one => one.Merged));
        Assert.Equal(1u, links.Target.Counters().Versions);
    }

    [Fact]
    public void Deletion_should_wait_until_the_retention_has_ended_by_the_clock_of_the_target()
    {
        using var links = new StreamBench(locks: true);
        string id = Put(
            links.Source, "k", row => row.Retention = new() { Mode = LockMode.LockCompliance, UntilMs = Bench.Start + 1000 });
        links.Send();
        links.Source.NowMs += 2000;
        links.Source.Delete("b", "k", id);

        Assert.Equal(ReplicationFaultKind.Locked, links.Send()[0].Error.Fault);
        links.Target.NowMs += 2000;
        Assert.Equal(Merged.Done, links.Send(failing: true)[0].Merged);
        Assert.Equal(0u, links.Target.Counters().Versions);
    }

    [Fact]
    public void Compliance_should_only_grow_whatever_stamp_comes()
    {
        using var links = new StreamBench(locks: true);
        Retention compliance = new() { Mode = LockMode.LockCompliance, UntilMs = Bench.Start + (9 * Day) };
        Put(links.Source, "k", row => row.Retention = compliance);
        Read read = links.Take();
        links.Offer(read);
        VersionRow forged = read.Rows[0].Version;
        (forged.Retention, forged.Stamps) = (
            null, new FieldStamps { Retention = new Position { Index = forged.Position.Index + 9 } });
        links.Offer(read);
        (read.Rows[0].Backlog.Removed, read.Rows[0].Version) = (forged, null);

        Assert.Equal(Merged.Kept, links.Offer(read).Links.Outcomes[0].Merged);
        Assert.Equal(compliance, links.Target.Get("b", "k").Version.Retention);
    }

    [Fact]
    public void Stamp_far_ahead_should_wait_until_an_administrator_accepts_it()
    {
        using var links = new StreamBench();
        links.Source.NowMs += Day;
        string id = Put(links.Source, "k");
        Assert.Equal(ReplicationFaultKind.Clock, links.Send()[0].Error.Fault);

        var key = new ReplicationKeyRow { Id = KeyId, Name = "a", Buckets = { "b" }, AcceptsUntilMs = links.Source.NowMs + 1 };
        links.Target.Execute(new Command { PutLinkKey = key });
        Assert.Equal(Merged.Done, links.Send(failing: true)[0].Merged);
        Assert.True(string.CompareOrdinal(Put(links.Target, "k"), id) > 0);
    }

    [Fact]
    public void Copy_should_belong_to_the_target_and_give_no_account_a_right()
    {
        using var links = new StreamBench();
        Grant everybody = new() { Group = "AllUsers", Permission = "READ" };
        Put(links.Source, "k", row => (row.Owner, row.Attributes) = (
            "stranger", new Attributes
            {
                Grants = new GrantList
                {
                    Items = { new Grant { Account = "1", Permission = "READ" },
                everybody }
                }
            }));
        links.Send();

        VersionRow copy = links.Target.Get("b", "k").Version;
        Assert.Equal(("me", everybody), (copy.Owner, copy.Attributes.Grants.Items.Single()));
    }

    [Fact]
    public void Lone_marker_should_stay_while_older_versions_may_come()
    {
        using var links = new StreamBench();
        links.Send();
        Put(links.Source, "k");
        string marker = links.Source.Delete("b", "k").MarkerVersionId;
        links.Source.NowMs += 10;
        Read read = links.Take();
        links.Offer(read with { Rows = read.Rows[1..] });
        Assert.Equal(ResultCode.ResultConflict, Expire(links.Target, "k", marker));

        links.Send();
        links.Send();
        Assert.Equal((links.Source.NowMs, ResultCode.ResultOk), (links.Inbound.UntilMs, Expire(links.Target, "k", marker)));
    }

    [Fact]
    public void Revoked_key_and_another_bucket_should_be_refused()
    {
        using var links = new StreamBench();
        links.Target.Bucket("other", Versioning.Enabled);
        Read read = links.Take(), elsewhere = links.Take();
        elsewhere.View.Head.Target = "other";
        Assert.Equal(ReplicationFaultKind.Denied, links.Offer(elsewhere).Links.Error.Fault);
        Assert.Equal(ResultCode.ResultOk, links.Offer(read).Code);

        links.Target.Execute(new Command { RemoveLinkKey = new RemoveLinkKey { Id = KeyId } });
        Assert.Equal(ReplicationFaultKind.Denied, links.Offer(read).Links.Error.Fault);
        Assert.Empty(links.Target.Ask(new Query { ListLinkKeys = new ListLinkKeys() }).Links.InboundStreams);
    }

    [Fact]
    public void Link_back_to_the_source_should_be_refused()
    {
        using var links = new StreamBench();
        links.Send();
        links.Source.Execute(new Command { PutLinkKey = new ReplicationKeyRow { Id = KeyId, Name = "back", Buckets = { "b" } } });
        var head = new ReplicationHeader
        {
            KeyId = KeyId,
            Source = "b",
            Target = "b",
            ClusterId = links.Link.Peer.ClusterId,
            Origin = 2,
            Versioned = true
        };

        Assert.Equal(
            ReplicationFaultKind.TwoWay,
            links.Source.Ask(new Query { ListLinked = new ListLinked { Head = head } }).Links.Error.Fault);
    }

    [Fact]
    public void Parts_should_go_into_one_upload_that_no_client_sees()
    {
        using var links = new StreamBench();
        Put(links.Source, "k");
        Read read = links.Take();
        read.Rows[0].Version.Parts = 2;
        MergeOutcome wants = links.Offer(read).Links.Outcomes[0];
        var part = new PutPart { Bucket = "b", Key = "k", UploadId = wants.UploadId, Part = new PartRow { Number = 1 } };

        Assert.Equal(wants, links.Offer(read).Links.Outcomes[0]);
        Assert.Empty(links.Target.Ask(new Query { ListUploads = new ListUploads { Bucket = "b", Limit = 9 } }).Entries);
        Assert.Equal(ResultCode.ResultNoSuchUpload, links.Target.Execute(new Command { PutPart = part }).Code);
        Assert.Equal(ResultCode.ResultOk,
            links.Target.Execute(new Command { PutPart = new PutPart(part) { Link = read.View.Head } }).Code);
    }
}
