using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Golden;
using static Predastore.Actors.Tests.Metadata.ReplicaBench;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>A source never weakens what the target set on a replica, and still lifts what it set itself.</summary>
public sealed class ReplicaProtectionSpecs
{
    [Theory]
    [InlineData(3, false)]
    [InlineData(4, false)]
    [InlineData(3, true)]
    public async Task Legal_hold_of_the_target_should_survive_release_and_deletion_at_the_source(uint level, bool upgrades)
    {
        using var bench = new ReplicaBench(level);
        string id = await bench.PutAsync(row => row.LegalHold = true);
        bench.Set(bench.Target, new() { LegalHold = true });
        if (upgrades)
            bench.Upgrade();
        bench.Set(bench.Source, new() { LegalHold = false });
        await bench.SendAsync();
        Assert.True(bench.Replica()!.LegalHold);
        Assert.Empty(await bench.VerifyAsync());

        bench.Source.Delete("b", "k", id);
        await bench.SendAsync();
        Assert.Equal((true, 1), (bench.Replica()?.LegalHold, bench.Links.Link.Kept));
    }

    [Theory]
    [InlineData(3, false, true)]
    [InlineData(3, true, false)]
    [InlineData(3, true, true)]
    [InlineData(4, false, false)]
    [InlineData(4, false, true)]
    public async Task Retention_of_the_target_should_survive_a_bypass_at_the_source(uint level, bool upgrades, bool isDefault)
    {
        using var bench = new ReplicaBench(level);
        if (isDefault)
            bench.SetDefault(LockMode.LockGovernance, 365);
        string id = await bench.PutAsync(row => row.Retention = Governance(9));
        if (!isDefault)
            bench.Set(bench.Target, new() { SetRetention = Governance(365) });
        if (upgrades)
            bench.Upgrade();
        bench.Set(bench.Source, new() { SetRetention = Governance(1) });
        await bench.SendAsync();
        Assert.Empty(await bench.VerifyAsync());

        Assert.Equal(ResultCode.ResultOk, bench.Source.Delete("b", "k", id, bypass: true).Code);
        await bench.SendAsync();
        Assert.Equal(Governance(365), bench.Replica()?.Retention);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    public async Task Replica_should_get_the_later_date_and_the_stricter_mode(uint level)
    {
        using var bench = new ReplicaBench(level);
        bench.SetDefault(LockMode.LockCompliance, 30);
        StreamBench.Put(bench.Source, "short", row => row.Retention = Governance(1));
        await bench.PutAsync(row => row.Retention = Governance(60));

        Assert.Equal((Compliance(30), Compliance(60)), (bench.Replica("short")!.Retention, bench.Replica()!.Retention));
        Assert.Empty(await bench.VerifyAsync());
    }

    [Theory]
    [InlineData(3, false)]
    [InlineData(4, false)]
    [InlineData(3, true)]
    public async Task Replica_that_the_target_made_private_should_stay_private(uint level, bool upgrades)
    {
        using var bench = new ReplicaBench(level);
        await bench.PutAsync(Public);
        bench.Set(bench.Target, new() { Acl = "" });
        if (upgrades)
            bench.Upgrade();
        bench.Set(bench.Source, new() { Acl = "public-read-write" });
        await bench.SendAsync();

        Assert.Equal("", bench.Replica()!.Attributes.Acl);
        Assert.Empty(await bench.VerifyAsync());
    }

    [Fact]
    public async Task Source_should_lift_a_hold_that_it_set_before_the_upgrade()
    {
        using var bench = new ReplicaBench(3);
        string id = await bench.PutAsync();
        bench.Set(bench.Source, new() { LegalHold = true });
        await bench.SendAsync();
        bench.Upgrade();
        bench.Set(bench.Source, new() { LegalHold = false });
        bench.Source.Delete("b", "k", id);
        await bench.SendAsync();

        Assert.Null(bench.Replica());
    }

    [Fact]
    public async Task Verify_should_report_a_replica_that_the_target_weakened_and_a_resend_should_lock_it_again()
    {
        using var bench = new ReplicaBench();
        await bench.PutAsync(row => (row.LegalHold, row.Retention) = (true, Governance(9)));
        bench.Set(bench.Target, new() { LegalHold = false, SetRetention = Governance(1) });
        Assert.Equal([FindingKind.FindingChanged], await bench.VerifyAsync());

        bench.Links.Change(new ChangeLink { Rescan = true });
        await bench.SendAsync();
        Assert.Equal((true, Governance(9)), (bench.Replica()!.LegalHold, bench.Replica()!.Retention));
        Assert.Empty(await bench.VerifyAsync());

        bench.Set(bench.Source, new() { SetRetention = Governance(20) });
        Assert.Equal([FindingKind.FindingBehind], await bench.VerifyAsync());
    }

    [Fact]
    public async Task Source_should_not_say_what_the_target_set()
    {
        using var bench = new ReplicaBench();
        StreamBench.Put(bench.Source, "k");
        StreamBench.Read read = bench.Links.Take();
        read.Rows[0].Version.Local = new LocalProtection { Acl = true };
        bench.Links.Offer(read);
        bench.Set(bench.Source, new() { Acl = "public-read" });
        await bench.SendAsync();

        Assert.Equal("public-read", bench.Replica()!.Attributes.Acl);
    }

    /// <summary>With <c>GOLDEN_LOGS</c> it writes the golden logs of admission.</summary>
    [Fact]
    public async Task Replica_should_show_the_stronger_of_both_ends_after_any_sequence_of_changes()
    {
        for (int seed = 0; seed < 40; seed++)
        {
            using var bench = new ReplicaBench();
            await ChangeAtRandomAsync(bench, seed);
            if (seed != 1 || Environment.GetEnvironmentVariable("GOLDEN_LOGS") is not { } folder)
                continue;
            foreach ((string name, Bench end) in new[] { ("source", bench.Source), ("target", bench.Target) })
                new GoldenLog(GoldenLog.HashOf(end.Store), end.Log).Write(Path.Combine(folder, $"admission-{name}.log.gz"));
        }
    }

    private static async Task ChangeAtRandomAsync(ReplicaBench bench, int seed)
    {
        var random = new Random(seed);
        var own = new VersionRow();
        if (seed % 2 == 1)
        {
            bench.SetDefault(LockMode.LockGovernance, 5);
            own.Retention = Governance(5);
        }

        string id = await bench.PutAsync(Public);
        for (int step = 0; step < 30; step++)
        {
            UpdateVersion update = random.Next(3) switch
            {
                0 => new() { LegalHold = random.Next(2) == 0 },
                1 => new() { SetRetention = random.Next(4) == 0 ? new Retention() : Governance(random.Next(1, 10)) },
                _ => new() { Acl = random.Next(2) == 0 ? "" : "public-read" },
            };
            if (random.Next(4) == 0)
            {
                // The target makes nothing public here.
                if (update.HasAcl)
                    (update.Acl, own.Attributes) = ("", new Attributes());
                bench.Set(bench.Target, update);
                own.LegalHold = update.HasLegalHold ? update.LegalHold : own.LegalHold;
                own.Retention = update.SetRetention ?? own.Retention;
                continue;
            }

            bench.Set(bench.Source, update);
            if (random.Next(3) == 0)
                continue;
            await bench.SendAsync();
            (VersionRow source, VersionRow replica) = (bench.Source.Get("b", "k").Version, bench.Replica()!);
            Assert.Equal(
                (seed, step, source.LegalHold || own.LegalHold, Math.Max(UntilOf(source), UntilOf(own)),
                    ObjectAcl.IsPublic(source) && own.Attributes is null),
                (seed, step, replica.LegalHold, UntilOf(replica), ObjectAcl.IsPublic(replica)));
            Assert.Empty(await bench.VerifyAsync());
        }

        StreamBench.Put(bench.Source, "refused", Public);
        StreamBench.Put(bench.Source, "closed", Public);
        await bench.SendAsync();
        Must(bench.Target, Setting("BlockPublicAcls", ofAccount: true));
        StreamBench.Put(bench.Source, "refused", Public);
        await bench.SendAsync();
        Must(bench.Source, Setting("IgnorePublicAcls"));
        bench.Set(bench.Source, new() { LegalHold = false });
        bench.Source.Delete("b", "k", id, bypass: true);
        await bench.SendAsync();
        Assert.Equal((seed, own.LegalHold || UntilOf(own) > 0), (seed, bench.Replica() is not null));

        static long UntilOf(VersionRow row) => row.Retention?.UntilMs ?? 0;
    }
}
