using System.Text;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Actors.Tests.Sites;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>Two state machines with the real sender, receiver and comparison between them. The test says when they run.</summary>
internal sealed class RulePair : IReplicationPeer, IDisposable
{
    public const string Bucket = "b", Copy = "copy";

    private readonly FakeTimeProvider _time = new(DateTimeOffset.FromUnixTimeMilliseconds(Bench.Start));
    private readonly Versioning _versioning;
    private readonly InlineStore _source, _target;

    public RulePair(Versioning versioning = Versioning.Enabled, uint level = 4)
    {
        (_versioning, _source, _target) = (versioning, new InlineStore(Source, _time), new InlineStore(Target, _time));
        foreach (Bench bench in (Bench[])[Source, Target])
        {
            Must(bench, new Command { RaiseLevel = new RaiseLevel { Level = 2 } });
            Must(bench, new Command { RaiseLevel = new RaiseLevel { Level = 3, Origin = bench == Source ? 10u : 20 } });
            Must(bench, new Command { CountUsage = new CountUsage { Limit = 10 } });
        }

        if (level > 3)
            Upgrade();
        Make(Bucket);
        Target.Bucket(Copy, versioning, objectLock: versioning == Versioning.Enabled);
        Must(Target, new Command { PutLinkKey = Key });
        var remote = new RemoteRow(StreamBench.Remote()) { Address = "https://dr", Allows = { Any } };
        Must(Source, new Command { PutRemote = remote });
    }

    public static RemoteAllowance Any => new() { Account = "me", Pattern = "*" };

    public Bench Source { get; } = new();

    public Bench Target { get; } = new();

    public ReplicationKeyRow Key { get; } = new() { Id = StreamBench.KeyId, Name = "a", Buckets = { "*" }, Deletes = true };

    /// <summary>The text of each request that the target has received.</summary>
    public List<string> Requests { get; } = [];

    public static ReplicationFilter Rule(string prefix = "", params Pair[] tags)
        => new() { Prefix = prefix, Tags = { tags }, Markers = tags.Length == 0, Deletes = true };

    public static Pair Tag(string name) => new() { Name = name, Value = "1" };

    /// <summary>Each version of a bucket, with all that a replica shares with it.</summary>
    public static string[] Listing(Bench bench, string bucket) =>
    [
        .. bench.Ask(new Query { ListVersions = new ListVersions { Bucket = bucket, AllVersions = true, Limit = 1000 } }).Entries
            .Select(entry => bench.Get(bucket, entry.Version.Key, VersionId.Format(entry.Version)).Version ?? entry.Version)
            .Select(row => $"{row.Key} {VersionId.Format(row)} {row.Etag} {row.Tags} {row.LegalHold} {row.Retention}"),
    ];

    public void Upgrade()
    {
        foreach (Bench bench in (Bench[])[Source, Target])
            Must(bench, new Command { RaiseLevel = new RaiseLevel { Level = 4 } });
    }

    public void Make(string bucket) => Source.Bucket(bucket, _versioning, objectLock: _versioning == Versioning.Enabled);

    public CommandResult Run(Bench bench, Command command)
    {
        _time.Advance(TimeSpan.FromMilliseconds(1));
        return (bench == Source ? _source : _target).Run(command);
    }

    public CommandResult Must(Bench bench, Command command)
    {
        CommandResult result = Run(bench, command);
        Assert.True(result.Code == ResultCode.ResultOk, $"{command.OpCase}: {result.Code} {result.Message}");
        return result;
    }

    /// <param name="rules">Empty if all are disabled; null to delete the configuration.</param>
    /// <param name="bucket">The source.</param>
    /// <param name="remote">Through which it goes.</param>
    public CommandResult TrySet(ReplicationFilter[]? rules, string bucket = Bucket, string remote = "dr")
    {
        var links = new BucketLinks();
        if (rules is not null)
            links.Items.Add(new BucketLink { Remote = remote, Target = Copy, Rules = { rules } });
        return Run(Source, new Command { UpdateBucket = new UpdateBucket { Name = bucket, Links = links } });
    }

    public void Set(params ReplicationFilter[]? rules) => Assert.Equal(ResultCode.ResultOk, TrySet(rules).Code);

    public CommandResult Share(string bucket, bool revoke = false) => Run(
        Source, new Command { ShareTarget = new ShareTarget { Bucket = bucket, Remote = "dr", Target = Copy, Revoke = revoke } });

    /// <summary>The text is the bytes and the ETag. The bucket <see cref="Copy"/> is that of the target.</summary>
    public string Put(string key, string text = "x", string bucket = Bucket, params Pair[] tags)
    {
        var row = new VersionRow { Key = key, Etag = text, Owner = "me", Tags = { tags } };
        row.Inline = InlineStore.Of(Encoding.UTF8.GetBytes(text));
        var put = new Command { PutVersion = new PutVersion { Bucket = bucket, Version = row } };
        return VersionId.Format(Must(BenchOf(bucket), put).Version);
    }

    public void Update(string key, string id, UpdateVersion update, string bucket = Bucket) => Must(
        BenchOf(bucket),
        new Command { UpdateVersion = new UpdateVersion(update) { Bucket = bucket, Key = key, VersionId = id } });

    public void Delete(string key, string id = "", string bucket = Bucket)
    {
        var delete = new DeleteVersions { Bucket = bucket, Items = { new DeleteItem { Key = key, VersionId = id } } };
        Assert.Equal(ResultCode.ResultOk, Must(BenchOf(bucket), new Command { DeleteVersions = delete }).Deletes[0].Code);
    }

    public ReplicationStreamRow Link(string bucket = Bucket)
        => Source.Ask(new Query { ListLinks = new ListLinks { Bucket = bucket } }).Links.Links.Single();

    public ReplicationView View(string bucket = Bucket) => Read(bucket).View;

    /// <summary>Sends until the status would say "current".</summary>
    public async Task SendAsync(string bucket = Bucket)
    {
        for (int pass = 0; Link(bucket) is not { Backlog: 0, Scanning: false } and var link; pass++)
        {
            Assert.True(pass < 200 && link.Failing == 0, $"{link}");
            await SendOnceAsync(bucket);
        }
    }

    public async Task SendOnceAsync(string bucket = Bucket)
    {
        ulong link = Link(bucket).Id;
        Must(Source, new Command { ChangeLink = new ChangeLink { Link = link, Take = true, ScanLimit = 2 } });
        (ReplicationView view, QueryResult page) = Read(bucket);
        DeliveryResult sent = await new PeerTarget(_source, this, _source).DeliverAsync(view, page.Links.Versions, default);
        Must(Source, new Command { ChangeLink = new() { Link = link, Acknowledged = { sent.Rows }, Peer = sent.Peer } });
    }

    public async Task<(StreamComparison Check, Finding[] Findings)> VerifyAsync(bool repair = false)
    {
        ulong id = Link().Id;
        Must(Source, new Command { ChangeLink = new ChangeLink { Link = id, Check = new StreamComparison { Repair = repair } } });
        var rows =
            new ReplicationMetadata(new ReplicationSender(_source, _ => new PeerTarget(_source, this, _source), _time), id);
        await ComparisonWorker.StepAsync(rows, Link().Check, _time, default);
        Assert.Null(Link().Check);
        return (Link().Checked, [.. Source.Ask(new Query { ListFindings = new ListFindings { Link = id } }).Links.Findings]);
    }

    public Task<ReplicationResponse> CallAsync(ReplicationRequest request, Stream? body, CancellationToken cancel)
    {
        Requests.Add(request.ToString());
        return new ReplicationReceiver(_target, _target).HandleAsync(Key, request.Clone(), body ?? Stream.Null, cancel);
    }

    public void Dispose()
    {
        Source.Dispose();
        Target.Dispose();
    }

    private Bench BenchOf(string bucket) => bucket == Copy ? Target : Source;

    private (ReplicationView View, QueryResult Page) Read(string bucket)
    {
        QueryResult page =
            Source.Ask(new Query { ListBacklog = new() { Link = Link(bucket).Id, Limit = ReplicationLimits.ItemsMax } });
        return (ReplicationView.Of(page, page.Links.Links[0], page.Bucket, _time.GetUtcNow().ToUnixTimeMilliseconds()), page);
    }
}
