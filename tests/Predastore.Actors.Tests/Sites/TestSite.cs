using System.Text;
using Google.Protobuf;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Actors.Sites;
using Predastore.Actors.Tests.Golden;
using Predastore.Actors.Tests.Metadata;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Tests.Sites;

/// <summary>One site: a real state machine with a master key of its own. Nothing happens unless a test asks for it.</summary>
internal sealed class TestSite : IReplicationPeer, IDisposable
{
    private readonly SitePair _pair;
    private IReplicationTarget? _target;

    public TestSite(SitePair pair, string name, byte seed)
    {
        (_pair, Name, Masters) = (pair, name, new MasterKeys(new MasterKey(Enumerable.Repeat(seed, 32).ToArray())));
        Store = new InlineStore(Bench, pair.Time);
        Command init = Bench.Init();
        (init.InitCluster.ClusterId, init.InitCluster.Region) = (Bench.Bytes(name), "r");
        Must(init);
        Must(new Command { RaiseLevel = new RaiseLevel { Level = 2 } });
        Must(new Command { RaiseLevel = new RaiseLevel { Level = 3, Origin = seed } });
        Parts = new SiteContext(Store, Masters, Store, remote => new Line(pair, remote), pair.Time)
        {
            Administrator = "root",
            Facts = () => Facts,
            Restrict = (change, _) =>
            {
                Rejoined.Add(change.Setting);
                return Task.FromResult("");
            },
        };
        (Sender, Control) = (new SiteSender(Parts), new SiteControl(Parts));
    }

    public string Name { get; }

    public Bench Bench { get; } = new(initialise: false);

    public MasterKeys Masters { get; }

    public InlineStore Store { get; }

    public SiteContext Parts { get; }

    /// <summary>The settings whose restrictions a gateway would have applied.</summary>
    public List<Setting> Rejoined { get; } = [];

    public SiteSender Sender { get; }

    public SiteControl Control { get; }

    public Dictionary<string, string> Facts { get; } = new() { ["region"] = "r", ["account root"] = "canonical" };

    public SiteView View
        => SiteView.Of(Bench.Ask(new Query { GetSite = new GetSite { Progress = true, Needs = true } }), _pair.NowMs);

    public SiteRole Role => View.Row.Role;

    public ReplicationKeyRow Key => Bench.Ask(new Query { ListLinkKeys = new ListLinkKeys() }).Links.Keys.Single();

    public string[] Buckets
        => [.. new Query { ListBuckets = new() { Brief = true } }.Pages(Bench.Ask)
            .SelectMany(page => page!.Buckets).Select(row => row.Name)];

    public CommandResult Must(Command command)
    {
        CommandResult result = Store.Run(command);
        Assert.True(result.Code == ResultCode.ResultOk, $"{command.OpCase}: {result.Code} {result.Message}");
        return result;
    }

    public BucketRow Make(string bucket, bool isLocked = false)
        => Must(new Command { CreateBucket = new CreateBucket { Name = bucket, Owner = "me", ObjectLock = isLocked } }).Bucket;

    public BucketRow? Bucket(string name) => Bench.Ask(new Query { GetBucket = new GetBucket { Name = name } }).Bucket;

    public CommandResult TryPut(string bucket, string key, string text, Action<VersionRow>? change = null)
    {
        var row = new VersionRow { Key = key, Etag = "e", Owner = "me", Inline = InlineStore.Of(Encoding.UTF8.GetBytes(text)) };
        change?.Invoke(row);
        return Store.Run(new Command { PutVersion = new PutVersion { Bucket = bucket, Version = row } });
    }

    public string Put(string bucket, string key, string text, Action<VersionRow>? change = null)
        => VersionId.Format(TryPut(bucket, key, text, change).Version);

    public void Delete(string bucket, string key, string id = "")
        => Must(new Command
        {
            DeleteVersions = new()
            {
                Bucket = bucket,
                Items = { new DeleteItem { Key = key, VersionId = id } }
            }
        });

    public string? Text(string bucket, string key, string id = "")
        => Bench.Get(bucket, key, id, data: true).Version?.Inline?.Sealed.ToStringUtf8();

    public Command KeyCommand(string id, string? secret, Action<IdentityRow>? change = null)
    {
        ulong expected = Bench.Ask(new Query { FindIdentities = new FindIdentities { Account = "me" } }).IdentitiesChanged;
        var identities = new ChangeIdentities { Account = "me", Expected = expected };
        var row = new IdentityRow { Kind = IdentityType.IdentityKey, Id = id, Folded = id, Secret = Wrap(secret ?? "none") };
        change?.Invoke(row);
        if (secret is null)
            identities.Deletes.Add(new IdentityName { Kind = row.Kind, Id = id });
        else
            identities.Puts.Add(row);

        return new Command { ChangeIdentities = identities };
    }

    /// <summary>Without a secret it deletes the key.</summary>
    public void SetKey(string id, string? secret, Action<IdentityRow>? change = null) => Must(KeyCommand(id, secret, change));

    public string? SecretOf(string id)
    {
        var find = new FindIdentities { Names = { new IdentityName { Kind = IdentityType.IdentityKey, Id = id } } };
        IdentityRow row = Bench.Ask(new Query { FindIdentities = find }).Identities[0];
        return row.Id.Length == 0 ? null : Encoding.UTF8.GetString(Masters.Unwrap(KeyPurpose.StoredSecret, row.Secret.Span));
    }

    public ByteString Wrap(string secret)
        => ByteString.CopyFrom(Masters.Wrap(KeyPurpose.StoredSecret, Encoding.UTF8.GetBytes(secret)));

    /// <summary>One round of the site's job.</summary>
    public async Task RoundAsync()
    {
        try
        {
            await Sender.Job.Round(new JobRound(CancellationToken.None));
        }
        catch (Exception error) when (Sender.Job.Tolerates(error))
        {
            // The next round tries again.
        }
    }

    /// <summary>Does what the sender of links does, once, for the links of the site. It can retry what has failed.</summary>
    public async Task SendObjectsAsync(bool failing = false)
    {
        foreach (
            ReplicationStreamRow link in Links()
                .Where(one => one is { Site: true, Paused: false } and ({ Backlog: > 0 } or { Scanning: true })))
        {
            Must(new Command { ChangeLink = new ChangeLink { Link = link.Id, Take = true, ScanLimit = 1000 } });
            var list = new ListBacklog { Link = link.Id, Limit = ReplicationLimits.ItemsMax, Failing = failing };
            QueryResult page = Bench.Ask(new Query { ListBacklog = list });
            ReplicationView view = ReplicationView.Of(page, page.Links.Links[0], page.Bucket, _pair.NowMs);
            try
            {
                DeliveryResult sent = await TargetOf(view.Remote).DeliverAsync(view, page.Links.Versions, CancellationToken.None);
                Task confirmed = sent.ConfirmAsync(CancellationToken.None);
                _pair.Time.Advance(TimeSpan.FromSeconds(confirmed.IsCompleted ? 0 : 1));
                await confirmed;
                Must(new Command
                {
                    ChangeLink = new ChangeLink { Link = link.Id, Acknowledged = { sent.Rows }, Peer = sent.Peer },
                });
            }
            catch (ReplicationException)
            {
                // The rows stay due.
            }
        }

        foreach (ReplicationStreamRow link in Links().Where(one => one is { Site: true, Check: not null }))
        {
            var rows = new ReplicationMetadata(new ReplicationSender(Store, TargetOf, _pair.Time), link.Id);
            Task step = ComparisonWorker.StepAsync(rows, link.Check, _pair.Time, CancellationToken.None);
            if (await Record.ExceptionAsync(() => step) is not ReplicationException)
                await step;
        }
    }

    /// <summary>Checks that the log gives the same rows in one batch. With GOLDEN_LOGS=FOLDER it is written there.</summary>
    public void WriteGoldenLog(string prefix)
    {
        using var replay = new Bench(initialise: false);
        replay.Store.Apply(Bench.Log);
        Assert.Equal(GoldenLog.HashOf(Bench.Store), GoldenLog.HashOf(replay.Store));
        if (Environment.GetEnvironmentVariable("GOLDEN_LOGS") is { } folder)
            new GoldenLog(GoldenLog.HashOf(replay.Store), Bench.Log).Write(Path.Combine(folder, $"{prefix}-{Name}.log.gz"));
    }

    public IList<ReplicationStreamRow> Links() => Bench.Ask(new Query { ListLinks = new ListLinks() }).Links.Links;

    /// <summary>What the replication endpoint does, with the key of the site.</summary>
    public Task<ReplicationResponse> CallAsync(ReplicationRequest request, Stream? body, CancellationToken cancel)
    {
        if (Bench.Ask(new Query { ListLinkKeys = new ListLinkKeys() }).Links.Keys.SingleOrDefault() is not { } key)
            throw new ReplicationException(ReplicationFaultKind.Denied, "The key is revoked.");

        return request.Site is { } call
            ? new SiteReceiver(Parts).HandleAsync(key, call, cancel)
            : new ReplicationReceiver(Store, Store).HandleAsync(key, request, body ?? Stream.Null, cancel);
    }

    public void Dispose()
    {
        Bench.Dispose();
        Masters.Dispose();
    }

    private IReplicationTarget TargetOf(RemoteRow remote)
        => _target ??= Sender.WithSettingsFirst(new HistoryCheckedTarget(Store, remote, Parts.Open(remote), Store, _pair.Time));

    private sealed class Line(SitePair pair, RemoteRow remote) : IReplicationPeer
    {
        public async Task<ReplicationResponse> CallAsync(ReplicationRequest request, Stream? body, CancellationToken cancel)
        {
            await pair.Stall.WaitAsync(cancel);
            TestSite to = remote.Address == pair.East.Name ? pair.East : pair.West;
            ReplicationResponse? answer = pair.Carries(request) ? await to.CallAsync(request.Clone(), body, cancel) : null;
            return answer is not null && pair.Answers(request)
                ? answer.Clone()
                : throw new ReplicationException(ReplicationFaultKind.Unreachable, "No answer.");
        }
    }
}
