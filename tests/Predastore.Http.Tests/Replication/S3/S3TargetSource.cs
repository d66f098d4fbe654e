using System.Text;
using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Replication;
using Predastore.Actors.Replication.S3;
using Predastore.Actors.Transfers;
using Predastore.Http.Tests.Door;

namespace Predastore.Http.Tests.Replication.S3;

/// <summary>A bucket in the real state machine with one stream. It sends and compares only when a test says so.</summary>
internal sealed class S3TargetSource(ModelStore store, string bucket = "source") : IDisposable
{
    private BucketRow _bucket = new();
    private ulong _stream;

    public FakeTimeProvider Time { get; } = new(DateTimeOffset.UtcNow);

    public SendingStore Sender { get; } = new(store);

    public S3Target Target { get; private set; } = null!;

    public long NowMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Bytes that the sender has asked the limit for.</summary>
    public long Paced { get; private set; }

    /// <summary>Runs after each increase of <see cref="Paced"/>, as the wait for the limit.</summary>
    public Func<CancellationToken, Task> Throttle { get; set; } = _ => Task.CompletedTask;

    public TransferDispatcher? Transfers { get; init; }

    /// <summary>What the last comparison has skipped.</summary>
    public List<SkipReason> Skipped { get; } = [];

    public async Task CreateAsync(Versioning versioning = Versioning.Enabled, bool hasLocks = false)
    {
        store.NowMs = () => NowMs;
        await RunAsync(new Command { CreateBucket = new CreateBucket { Name = bucket, Owner = "owner", ObjectLock = hasLocks } });
        if (versioning != Versioning.Off)
            await VersioningAsync(versioning);
        _bucket = (await store.QueryAsync(new Query { GetBucket = new GetBucket { Name = bucket } }, default)).Bucket;
    }

    public Task VersioningAsync(Versioning versioning)
        => RunAsync(new Command { UpdateBucket = new UpdateBucket { Name = bucket, Versioning = versioning } });

    public void Connect(IS3TargetStore other, IReplicationKeyring? keys = null)
        => Target = new S3Target(Sender, other, keys!, Time);

    /// <summary>Makes a new stream, which covers all versions.</summary>
    public async Task LinkAsync(bool deletes, string target = "target", Action<ReplicationFilter>? change = null)
    {
        _bucket = (await store.QueryAsync(new Query { GetBucket = new GetBucket { Name = bucket } }, default)).Bucket;
        var rule = new ReplicationFilter { Markers = true, Existing = true, Deletes = deletes };
        change?.Invoke(rule);
        var allowed = new RemoteAllowance { Account = _bucket.Owner, Pattern = "*" };
        await RunAsync(
            new Command { PutRemote = new RemoteRow { Name = "far", KeyId = "key", Deletes = deletes, Allows = { allowed } } });
        var stream = new BucketLink { Remote = "far", Target = target, Rules = { rule } };
        foreach (BucketLink[] streams in (BucketLink[][])[[], [stream]])
            await RunAsync(new Command
            {
                UpdateBucket = new UpdateBucket { Name = bucket, Links = new BucketLinks { Items = { streams } } },
            });
        _stream =
            (await store.QueryAsync(new Query { ListLinks = new ListLinks { Bucket = bucket } }, default)).Links.Links[0].Id;
    }

    /// <summary>Gives the stream a rule for each prefix, without existing versions. Without a prefix it is disabled.</summary>
    public Task EditAsync(params string[] prefixes)
    {
        var stream = new BucketLink { Remote = "far", Target = "target" };
        stream.Rules.AddRange(
            prefixes.Select(prefix => new ReplicationFilter { Prefix = prefix, Markers = true, Deletes = true }));
        return RunAsync(new Command { UpdateBucket = new() { Name = bucket, Links = new BucketLinks { Items = { stream } } } });
    }

    /// <summary>Writes an object, in parts if there are several texts.</summary>
    public async Task<string> PutAsync(string key, string[] texts, VersionRow? row = null)
    {
        byte[][] parts = [.. texts.Select(Encoding.UTF8.GetBytes)];
        if (parts is [var whole])
        {
            var version = new VersionRow(
                row
                    ?? new VersionRow())
            {
                Key = key,
                Etag = row is { Etag.Length: > 0 } ? row.Etag : ModelS3TargetStore.EtagOf(
                        whole)
            };
            return IdOf(
                await store.PutAsync(
                    await StageAsync(
                        whole), new PutVersion { Bucket = bucket, BucketId = _bucket.Id, Version = version }, default));
        }

        var create = new CreateUpload { Bucket = bucket, BucketId = _bucket.Id, Upload = new UploadRow { Key = key } };
        ByteString id = (await RunAsync(new Command { CreateUpload = create })).Upload.UploadId;
        var complete = new CompleteUpload { Bucket = bucket, Key = key, UploadId = id, PartBytesMin = 1 };
        foreach (byte[] bytes in parts)
        {
            var part = new PartRow { Number = (uint)(complete.Parts.Count * 2) + 1, Etag = ModelS3TargetStore.EtagOf(bytes) };
            var put = new PutPart { Bucket = bucket, BucketId = _bucket.Id, Key = key, UploadId = id, Part = part };
            await store.PutPartAsync(await StageAsync(bytes), put, default);
            complete.Parts.Add(new CompletePart { Number = part.Number, Etag = part.Etag });
        }

        return IdOf(await RunAsync(new Command { CompleteUpload = complete }));

        static string IdOf(CommandResult result)
            => VersionId.Format(result.Version ?? throw new InvalidOperationException($"{result}"));
    }

    public Task DeleteAsync(string key, string id = "") => RunAsync(new Command
    {
        DeleteVersions = new()
        {
            Bucket = bucket,
            BypassGovernance = true,
            Items = { new DeleteItem { Key = key, VersionId = id } },
        },
    });

    public Task UpdateAsync(string key, string id, UpdateVersion change)
        => RunAsync(
            new Command
            {
                UpdateVersion = new UpdateVersion(
                change)
                { Bucket = bucket, Key = key, VersionId = id, BypassGovernance = true }
            });

    /// <summary>Oldest first.</summary>
    public async Task<List<VersionRow>> VersionsAsync(string key)
    {
        var list = new ListVersions { Bucket = bucket, Prefix = key, AllVersions = true, Limit = 1000 };
        QueryResult page = await store.QueryAsync(new Query { ListVersions = list }, default);
        return [.. page.Entries.Select(entry => entry.Version).Where(row => row.Key == key).Reverse()];
    }

    public async Task<ReplicationView> ViewAsync()
        => (await ReadAsync(new Query { ListBacklog = new ListBacklog { Link = _stream } })).View;

    public async Task<List<BacklogEntry>> FailedAsync()
        => [.. (await ReadAsync(
            new Query { ListBacklog = new ListBacklog { Link = _stream, Failing = true } })).Page.Links.Versions.Select(
            row => row.Backlog)];

    /// <summary>"KEY: NAMES" for each replica that lacks something.</summary>
    public async Task<List<string>> DroppedAsync()
    {
        (ReplicationView view, QueryResult page) = await ReadAsync(
            new Query { ListBacklog = new() { Link = _stream, Degraded = true } });
        Assert.Equal(view.Stream.Degraded, page.Links.Versions.Count);
        return [.. page.Links.Versions.Select(row => $"{row.Backlog.Key}: {string.Join(' ', row.Copy.Dropped)}")];
    }

    /// <summary>Enqueues all versions again.</summary>
    public Task ResendAsync() => ChangeAsync(new ChangeLink { Rescan = true });

    /// <summary>Takes a step of the scan, and sends the oldest rows that wait and that have failed.</summary>
    public async Task PassAsync(uint rows = 256, CancellationToken cancel = default)
    {
        await ChangeAsync(new ChangeLink { Take = true, ScanLimit = rows });
        foreach (bool isFailing in (bool[])[true, false])
        {
            (ReplicationView view, QueryResult page) = await ReadAsync(
                new Query { ListBacklog = new ListBacklog { Link = _stream, Failing = isFailing, Limit = rows } });
            if (page.Links.Versions.Where(row => row.Backlog.First <= view.Stream.Taken).ToList() is { Count: > 0 } taken)
                await ChangeAsync(new ChangeLink { Acknowledged = { (await Target.DeliverAsync(view, taken, cancel)).Rows } });
        }
    }

    /// <summary>Sends until the backlog is empty.</summary>
    public async Task DrainAsync(uint rows = 256)
    {
        for (int pass = 0; (await ViewAsync()).Stream is not { Backlog: 0, Scanning: false }; pass++)
        {
            if (pass == 200)
                Assert.Fail(string.Join('\n', await FailedAsync()));
            await PassAsync(rows);
        }
    }

    /// <summary>Compares all, so that what is missing is enqueued.</summary>
    public async Task<List<Finding>> CompareAsync(bool isDeep, uint rows = 3, bool repairs = false)
    {
        Skipped.Clear();
        List<Finding> findings = [];
        long startedMs = (await ChangeAsync(new ChangeLink { Check = new StreamComparison { Deep = isDeep, Repair = repairs } }))
            .Links.Links[0].Check.StartedMs;
        ByteString after = ByteString.Empty;
        do
        {
            (ReplicationView view, QueryResult page) = await ReadAsync(
                new Query { ListLinked = new ListLinked { Link = _stream, After = after, Limit = rows } });
            ComparisonResult compared = await Target.CompareAsync(
                view, new ReplicatedRange(after, page.NextCursor, page.Links.Versions, isDeep) { Repair = repairs }, default);
            var range = new ComparedRange
            {
                StartedMs = startedMs,
                After = after,
                Until = compared.Until,
                Findings = { compared.Findings },
            };
            await ChangeAsync(new ChangeLink { Compared = range });
            findings.AddRange(compared.Findings);
            Skipped.AddRange(compared.Skipped);
            after = compared.Until;
        }
        while (!after.IsEmpty);
        return findings;
    }

    public void Dispose() => Target?.Dispose();

    private Task<IStagedObject> StageAsync(byte[] bytes)
        => store.StageAsync(_bucket, new MemoryStream(bytes), bytes.Length, default);

    private Task<CommandResult> ChangeAsync(ChangeLink change)
        => Sender.ExecuteAsync(new Command { ChangeLink = new ChangeLink(change) { Link = _stream } }, default);

    private async Task<CommandResult> RunAsync(Command command)
    {
        CommandResult result = await store.ExecuteAsync(command, default);
        Assert.True(result.Code == ResultCode.ResultOk, $"{command}: {result}");
        return result;
    }

    private async Task<(ReplicationView View, QueryResult Page)> ReadAsync(Query query)
    {
        QueryResult page = await store.QueryAsync(query, default);
        ReplicationStreamRow stream = page.Links.Links[0];
        var head =
            new ReplicationHeader { Source = bucket, ClusterId = page.Cluster.ClusterId, ObjectLock = page.Bucket.ObjectLock };
        return (new ReplicationView(
            stream, page.Bucket, page.Links.Remotes[0], head, NowMs)
        {
            ThrottleAsync = (bytes, cancel) =>
            {
                Paced += bytes;
                return Throttle(cancel);
            },
            Transfers = Transfers,
        }, page);
    }
}
