using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Actors.Tests.Sites;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>A <see cref="StreamBench"/> with Object Lock, whose versions go through the real sender and receiver.</summary>
internal sealed class ReplicaBench : IReplicationPeer, IDisposable
{
    public const long Day = 86_400_000;

    private readonly FakeTimeProvider _time = new(DateTimeOffset.FromUnixTimeMilliseconds(Bench.Start));
    private readonly InlineStore _target;
    private readonly PeerTarget _sender;

    public ReplicaBench(uint level = Feature.Admission)
    {
        var source = new InlineStore(Source, _time);
        _target = new InlineStore(Target, _time) { FeatureLevel = Feature.Links };
        _sender = new PeerTarget(source, this, source);
        if (level == Feature.Admission)
            Upgrade();
    }

    public StreamBench Links { get; } = new(locks: true);

    public Bench Source => Links.Source;

    public Bench Target => Links.Target;

    public static Retention Governance(long days)
        => new() { Mode = LockMode.LockGovernance, UntilMs = Bench.Start + (days * Day) };

    public static Retention Compliance(long days) => new(Governance(days)) { Mode = LockMode.LockCompliance };

    public static void Public(VersionRow row) => row.Attributes = new Attributes { Acl = "public-read" };

    /// <summary>Turns on a flag of the public access block of the bucket or its account, or BucketOwnerEnforced.</summary>
    public static Command Setting(string name, bool ofAccount = false, string bucket = "b")
    {
        (string document, string text) = name == nameof(ObjectOwnership.BucketOwnerEnforced)
            ? ("ownershipControls",
                $"<OwnershipControls><Rule><ObjectOwnership>{name}</ObjectOwnership></Rule></OwnershipControls>")
            : (PublicAccess.Document, $"<PublicAccessBlockConfiguration><{name}>true</{name}></PublicAccessBlockConfiguration>");
        var settings = new IdentityRow { Kind = IdentityType.IdentitySettings, Id = "me", Folded = "me" };
        settings.Documents[document] = ByteString.CopyFromUtf8(text);
        return ofAccount
            ? new Command { ChangeIdentities = new ChangeIdentities { Account = "me", Puts = { settings } } }
            : new Command { UpdateBucket = new UpdateBucket { Name = bucket, PutDocuments = { settings.Documents } } };
    }

    public static void Must(Bench bench, Command command) => Assert.Equal(ResultCode.ResultOk, bench.Execute(command).Code);

    public void Upgrade()
    {
        foreach (Bench bench in (Bench[])[Source, Target])
            Must(bench, new Command { RaiseLevel = new RaiseLevel { Level = Feature.Admission } });
        _target.FeatureLevel = Feature.Admission;
    }

    public void SetDefault(LockMode mode, uint days) => Must(Target, new Command
    {
        UpdateBucket = new() { Name = "b", SetDefaultRetention = true, DefaultRetention = new() { Mode = mode, Days = days } },
    });

    /// <summary>Changes the key <c>k</c>, later than every change before.</summary>
    public void Set(Bench bench, UpdateVersion update)
    {
        _time.Advance(TimeSpan.FromSeconds(1));
        Source.NowMs = Target.NowMs = _time.GetUtcNow().ToUnixTimeMilliseconds();
        update.BypassGovernance = true;
        StreamBench.Update(bench, "k", "", update);
    }

    public VersionRow? Replica(string key = "k") => Target.Get("b", key).Version;

    /// <summary>Writes the key <c>k</c> and sends it.</summary>
    public async Task<string> PutAsync(Action<VersionRow>? change = null)
    {
        string id = StreamBench.Put(Source, "k", change);
        await SendAsync();
        return id;
    }

    /// <summary>Sends the whole backlog. Nothing may fail or stay in it.</summary>
    public async Task SendAsync()
    {
        Links.Change(new ChangeLink { ScanLimit = 100 });
        StreamBench.Read read = Links.Take();
        DeliveryResult sent = await _sender.DeliverAsync(read.View, read.Rows, default);
        Links.Change(new ChangeLink { Peer = sent.Peer, Acknowledged = { sent.Rows } });
        Assert.Equal((0, false), (Links.Link.Backlog, Links.Link.Scanning));
    }

    public async Task<FindingKind[]> VerifyAsync()
    {
        QueryResult page = Source.Ask(new Query { ListLinked = new ListLinked { Link = Links.Link.Id, Limit = 100 } });
        var compare =
            new ReplicationCompare { Head = ReplicationView.Of(page, page.Links.Links[0], page.Bucket, Source.NowMs).Head };
        VersionRow[] versions = [.. page.Links.Versions.Select(one => one.Version)];
        var byHash =
            new ReplicationRequest { Compare = new ReplicationCompare(compare) { Hash = RangeComparer.HashOf(versions) } };
        if ((await CallAsync(byHash, null, default)).Same)
            return [];
        compare.Items.AddRange(versions.Select(row => new OfferedVersion { Version = row }));
        ReplicationResponse response = await CallAsync(new ReplicationRequest { Compare = compare }, null, default);
        return [.. response.Findings.Select(one => one.Kind)];
    }

    public Task<ReplicationResponse> CallAsync(ReplicationRequest request, Stream? body, CancellationToken cancel)
        => new ReplicationReceiver(_target, _target, _time).HandleAsync(
            Target.Ask(new Query { ListLinkKeys = new ListLinkKeys() }).Links.Keys[0], request.Clone(), Stream.Null, cancel);

    public void Dispose() => Links.Dispose();
}
