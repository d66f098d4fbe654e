using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>
/// Two state machines with a stream from the bucket <c>b</c> of one to that of the other. The test plays the sender.
/// </summary>
internal sealed class StreamBench : IDisposable
{
    public const string KeyId = "LINK-00000000000000000001";

    public StreamBench(
        Versioning versioning = Versioning.Enabled, bool locks = false, bool deletes = true, ReplicationFilter? rule = null)
    {
        Raise(Source, 1);
        Raise(Target, 2);
        Bucket = Source.Bucket(versioning: versioning, objectLock: locks);
        Target.Bucket(versioning: versioning, objectLock: locks);
        Target.Execute(
            new Command { PutLinkKey = new ReplicationKeyRow { Id = KeyId, Name = "a", Buckets = { "b*" }, Deletes = deletes } });
        Source.Execute(new Command { PutRemote = Remote() });
        Assert.Equal(ResultCode.ResultOk, SetRules(rule ?? new ReplicationFilter { Markers = true, Deletes = true }).Code);
    }

    public Bench Source { get; } = new();

    public Bench Target { get; } = new();

    public BucketRow Bucket { get; }

    public ReplicationStreamRow Link => Source.Ask(new Query { ListLinks = new ListLinks { Ended = true } }).Links.Links[0];

    public InboundStreamRow Inbound => Target.Ask(new Query { ListLinkKeys = new ListLinkKeys() }).Links.InboundStreams.Single();

    public static RemoteRow Remote()
        => new()
        {
            Name = "dr",
            KeyId = KeyId,
            Deletes = true,
            Allows = { new RemoteAllowance { Account = "me", Pattern = "b*" } }
        };

    /// <summary>Writes a version whose bytes stand in its row.</summary>
    public static string Put(Bench bench, string key, Action<VersionRow>? change = null)
    {
        var row = new VersionRow
        {
            Key = key,
            Etag = "e",
            Owner = "me",
            Inline = new InlineData { Size = 1, Sealed = ByteString.CopyFrom(1) }
        };
        change?.Invoke(row);
        CommandResult put = bench.Execute(new Command { PutVersion = new PutVersion { Bucket = "b", Version = row } });
        Assert.Equal(ResultCode.ResultOk, put.Code);
        return VersionId.Format(put.Version);
    }

    public static void Update(Bench bench, string key, string id, UpdateVersion update)
    {
        (update.Bucket, update.Key, update.VersionId) = ("b", key, id);
        Assert.Equal(ResultCode.ResultOk, bench.Execute(new Command { UpdateVersion = update }).Code);
    }

    public static ResultCode Expire(Bench bench, string key, string id = "")
    {
        var delete = new DeleteVersions { Bucket = "b", Origin = new EventOrigin { Cause = EventCause.Lifecycle } };
        delete.Items.Add(new DeleteItem { Key = key, VersionId = id });
        return bench.Execute(new Command { DeleteVersions = delete }).Deletes[0].Code;
    }

    public CommandResult SetRules(params ReplicationFilter[] rules)
    {
        var links = new BucketLinks();
        links.Items.AddRange(rules.Length == 0 ? [] : [new BucketLink { Remote = "dr", Target = "b", Rules = { rules } }]);
        return Source.Execute(new Command { UpdateBucket = new UpdateBucket { Name = "b", Links = links } });
    }

    public CommandResult Change(ChangeLink change)
        => Source.Execute(new Command { ChangeLink = new ChangeLink(change) { Link = Link.Id } });

    /// <summary>Takes all backlog entries, and reads those that wait or those that fail.</summary>
    public Read Take(bool failing = false)
    {
        Change(new ChangeLink { Take = true });
        QueryResult page = Source.Ask(new Query { ListBacklog = new ListBacklog { Link = Link.Id, Failing = failing } });
        ReplicationView view = ReplicationView.Of(page, page.Links.Links[0], page.Bucket, Source.NowMs);
        (view.Head.KeyId, view.Head.LowWaterMark) = (KeyId, view.Head.ReadIndex);
        return new Read(view, [.. page.Links.Versions]);
    }

    public CommandResult Offer(Read read)
    {
        var offer = new LinkOffer { Head = read.View.Head };
        offer.Items.AddRange(
            read.Rows.Select(row =>
                new OfferedVersion { Key = row.Backlog.Key, Removed = row.Backlog.Removed, Version = row.Version }));
        return Target.Execute(new Command { MergeOffer = offer });
    }

    public void Acknowledge(Read read, CommandResult answer)
    {
        PeerMark peer = Target.Ask(new Query { ListLinked = new ListLinked { Head = read.View.Head } }).Links.Peer;
        IEnumerable<AcknowledgedEntry> rows = read.Rows.Zip(
            answer.Links.Outcomes, (row, outcome) => read.View.Acknowledge(row, outcome.Error));
        Change(new ChangeLink { Peer = peer, Acknowledged = { rows } });
    }

    /// <summary>One whole delivery.</summary>
    public MergeOutcome[] Send(bool failing = false)
    {
        Read read = Take(failing);
        CommandResult answer = Offer(read);
        Assert.Equal(ResultCode.ResultOk, answer.Code);
        Acknowledge(read, answer);
        return [.. answer.Links.Outcomes];
    }

    public void Dispose()
    {
        Source.Dispose();
        Target.Dispose();
    }

    private static void Raise(Bench bench, uint origin)
    {
        bench.Execute(new Command { RaiseLevel = new RaiseLevel { Level = 2 } });
        bench.Execute(new Command { RaiseLevel = new RaiseLevel { Level = 3, Origin = origin } });
        bench.Execute(new Command { CountUsage = new CountUsage { Limit = 10 } });
    }

    internal sealed record Read(ReplicationView View, BacklogVersion[] Rows);
}
