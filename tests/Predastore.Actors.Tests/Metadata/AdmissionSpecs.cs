using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Sites;
using static Predastore.Actors.Tests.Metadata.ReplicaBench;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>Every route passes the public access block, the ownership controls and the default retention of its bucket.</summary>
public sealed class AdmissionSpecs
{
    private const string Enforced = nameof(ObjectOwnership.BucketOwnerEnforced);

    [Theory]
    [InlineData(3, "BlockPublicAcls", false)]
    [InlineData(3, "BlockPublicAcls", true)]
    [InlineData(3, Enforced, false)]
    [InlineData(4, "BlockPublicAcls", false)]
    [InlineData(4, "BlockPublicAcls", true)]
    [InlineData(4, Enforced, false)]
    public async Task Public_acl_that_the_target_refuses_should_arrive_private(uint level, string setting, bool ofAccount)
    {
        using var bench = new ReplicaBench(level);
        Must(bench.Target, Setting(setting, ofAccount));
        await bench.PutAsync(Public);
        Assert.Equal((1u, false), (bench.Replica()!.Size, ObjectAcl.IsPublic(bench.Replica()!)));

        var grants = new GrantList { Items = { new Grant { Group = "AuthenticatedUsers", Permission = "READ" } } };
        bench.Set(bench.Source, new() { Grants = grants });
        await bench.SendAsync();
        Assert.False(ObjectAcl.IsPublic(bench.Replica()!));
        Assert.Empty(await bench.VerifyAsync());
    }

    [Theory]
    [InlineData(3, false)]
    [InlineData(4, true)]
    public async Task Target_should_record_sse_s3_only_at_a_level_that_has_it(uint level, bool isRecorded)
    {
        using var bench = new ReplicaBench(level);

        await bench.PutAsync(row => row.Attributes = new Attributes { SseS3 = true });

        Assert.Equal(isRecorded, bench.Replica()!.Attributes.SseS3);
        Assert.Empty(await bench.VerifyAsync());
    }

    [Theory]
    [InlineData("IgnorePublicAcls", false)]
    [InlineData("IgnorePublicAcls", true)]
    [InlineData(Enforced, false)]
    public async Task Closing_the_source_should_close_its_replicas(string setting, bool ofAccount)
    {
        using var bench = new ReplicaBench();
        await bench.PutAsync(Public);
        Assert.True(ObjectAcl.IsPublic(bench.Replica()!));

        Must(bench.Source, Setting(setting, ofAccount));
        Assert.Equal([FindingKind.FindingBehind], await bench.VerifyAsync());
        await bench.SendAsync();
        Assert.False(ObjectAcl.IsPublic(bench.Replica()!));
        Assert.Empty(await bench.VerifyAsync());
    }

    [Fact]
    public async Task Store_setting_of_the_source_should_close_its_replicas()
    {
        using var bench = new ReplicaBench();
        await bench.PutAsync(Public);
        Assert.True(ObjectAcl.IsPublic(bench.Replica()!));
        Command setting = Setting("IgnorePublicAcls", ofAccount: true);
        (setting.ChangeIdentities.Account, setting.ChangeIdentities.Puts[0].Id) = ("", StoreSettings.Id);

        Must(bench.Source, setting);
        await bench.SendAsync();

        Assert.False(ObjectAcl.IsPublic(bench.Replica()!));
    }

    [Fact]
    public async Task Upgrade_should_close_the_replicas_of_a_source_that_was_closed_before()
    {
        using var bench = new ReplicaBench(3);
        await bench.PutAsync(Public);
        StreamBench.Put(bench.Source, "unsent", Public);
        Must(bench.Source, Setting("IgnorePublicAcls"));
        await bench.SendAsync();
        Assert.False(ObjectAcl.IsPublic(bench.Replica("unsent")!));
        Assert.Equal([FindingKind.FindingChanged], await bench.VerifyAsync());

        bench.Upgrade();
        await bench.SendAsync();
        Assert.False(ObjectAcl.IsPublic(bench.Replica()!));
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 30)]
    public void State_machine_should_admit_a_write_and_a_restore_by_the_rows_of_the_bucket(bool isRestore, long days)
    {
        using var bench = new ReplicaBench();
        Must(bench.Target, Setting(Enforced));
        bench.SetDefault(LockMode.LockGovernance, 30);
        StreamBench.Put(bench.Source, "k", Public);
        var row = new VersionRow(bench.Source.Get("b", "k", data: true).Version) { Owner = "other", Retention = Governance(1) };
        Must(bench.Target, new Command { PutVersion = new PutVersion { Bucket = "b", Version = row, Merge = isRestore } });

        VersionRow admitted = bench.Replica()!;
        Assert.Equal(("me", "", Governance(days)), (admitted.Owner, admitted.Attributes.Acl, admitted.Retention));
    }

    [Fact]
    public void Migration_should_pass_the_public_access_block_but_get_no_default_retention()
    {
        var bucket = new BucketRow { Owner = "me", ObjectLock = true };
        bucket.DefaultRetention = new DefaultRetention { Mode = LockMode.LockCompliance, Days = 1 };
        var row = new VersionRow();
        Public(row);

        Assert.True(new Admission(bucket, new(PublicAccess.Blocked, default), WriteRoute.Migration).Admit(row, 0, 0));
        Assert.Equal(("me", "", null), (row.Owner, row.Attributes.Acl, row.Retention));
    }

    [Fact]
    public async Task Standby_should_mirror_a_void_acl_and_what_its_primary_set_on_a_replica()
    {
        using var pair = new SitePair();
        pair.Upgrade();
        await pair.JoinAsync();
        TestSite east = pair.East;
        east.Make("b", isLocked: true);
        east.Put("b", "public", "text", Public);
        Must(east.Bench, Setting("BlockPublicAcls"));
        Position written = Stamp.Written(Stamp.TicksOf(pair.NowMs), 9);
        var replica = new VersionRow { Key = "k", Position = written, Replica = true, Retention = Governance(9) };
        east.Must(new Command { PutVersion = new PutVersion { Bucket = "b", Version = replica, Merge = true } });
        foreach (UpdateVersion update in (UpdateVersion[])[new() { LegalHold = true }, new() { SetRetention = Governance(20) }])
        {
            await pair.RunAsync();
            east.Must(new Command { UpdateVersion = new UpdateVersion(update) { Bucket = "b", Key = "k" } });
        }

        await pair.RunAsync();
        pair.AssertEqual();
        Assert.True(ObjectAcl.IsPublic(pair.West.Bench.Get("b", "public").Version));
        Assert.Equal(
            new LocalProtection { LegalHold = true, Retention = Governance(20) }, pair.West.Bench.Get("b", "k").Version.Local);
    }

    [Fact]
    public async Task Rejoin_should_bring_a_public_object_private_into_a_bucket_that_was_closed_meanwhile()
    {
        using var pair = new SitePair();
        pair.Upgrade();
        await pair.JoinAsync();
        pair.East.Make("b", isLocked: true);
        await pair.RunAsync();
        pair.Cut();
        pair.East.Put("b", "k", "text", Public);
        await pair.West.Control.PromoteAsync(default);
        Must(pair.West.Bench, Setting("BlockPublicAcls"));
        pair.Cut(false);
        await pair.RunAsync();
        await pair.RejoinAsync();

        pair.AssertEqual();
        Assert.Equal(("text", ""), (pair.West.Text("b", "k"), pair.West.Bench.Get("b", "k").Version.Attributes.Acl));
    }

    [Fact]
    public async Task Audit_should_name_each_change_once_and_what_a_repeated_command_may_have_done()
    {
        using var bench = new ReplicaBench();
        List<string> lines = [];
        var audit = new VersionAudit
        {
            WriteAsync = versions =>
            {
                lines.AddRange(versions.Changes.Select(one => $"{versions.Origin} {one.Action} {one.Key} {one.Detail}".Trim()));
                return Task.CompletedTask;
            },
        };
        string id = StreamBench.Put(bench.Source, "k", row => row.LegalHold = true);
        await SendAsync(repeats: false);
        bench.Set(bench.Source, new() { LegalHold = false, Acl = "public-read" });
        await SendAsync(repeats: false);
        bench.Source.Delete("b", "k", id);
        await SendAsync(repeats: true);

        Assert.Equal(
            [
                "source=b VersionAdded k legalHold=ON", "source=b VersionAclSet k acl=public-read",
                "source=b VersionHoldSet k legalHold=OFF", "source=b VersionErased k",
                "source=b VersionErased k unconfirmed=true",
            ],
            lines);

        async Task SendAsync(bool repeats)
        {
            StreamBench.Read read = bench.Links.Take();
            CommandResult result = bench.Links.Offer(read);
            Command command = Command.Parser.ParseFrom(bench.Target.Log[^1].Data.Span);
            await audit.NoteAsync(command, result, wasRepeated: false);
            await audit.NoteAsync(command, bench.Links.Offer(read), repeats);
            bench.Links.Acknowledge(read, result);
        }
    }
}
