using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Security.Cryptography;
using Akka.Actor;
using Akka.Streams;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;
using Predastore.Testing;

namespace Predastore.Benchmarks.Fill;

/// <summary>
/// <c>fill FOLDER FROM TO</c>: adds <see cref="ManyObjects"/> to a stopped test cluster. The real code seals, codes and stores
/// them, but without HTTP, network and Raft log, which take most of the time of a small PUT.
/// </summary>
internal static class FillProgram
{
    private const int Writers = 1024, ObjectsOfReport = 20_000;

    public static async Task<int> RunAsync(string[] args)
    {
        string[] nodes = Directory.GetDirectories(args[0], "node-*");
        var databases = new RocksKvFactory();
        using var metadata = new StoppedReplicas(databases, nodes.Select(node => Path.Combine(node, "db")));
        using var disks = new StoppedDisks(databases, nodes.SelectMany(node => Directory.GetDirectories(node, "storage-*")));
        using var keys = new KeyCache(MasterKeys.Load(Path.Combine(args[0], "master.key")));
        using var system = ActorSystem.Create("fill", "akka.loglevel = WARNING");

        ClusterView cluster = ClusterView.From(metadata.Ask(new Query { GetCluster = new GetCluster() }))!;
        var (view, sessions) = (new ClusterViewHolder { Current = cluster }, new SessionHolder());
        using var proposer = new Proposer(metadata, sessions, TimeProvider.System);
        var reports = new SessionReports(
            new SessionSettings(1, SessionKind.SessionGate, metadata, sessions, () => cluster.Epoch));
        var store = new ObjectStore(new ObjectStoreParts(
            metadata, proposer, sessions, view, keys,
            new ObjectUploader(disks, sessions, view, keys, _ => true, () => system.Materializer(), new UploadLimits()),
            new ReadContext(disks, metadata, keys, new HedgeDelay(), () => cluster.ClusterId, _ => { })));
        BucketRow bucket = metadata.Ask(new Query { GetBucket = new GetBucket { Name = ManyObjects.Bucket } }).Bucket;

        // In the order of the keys, RocksDB has little to compact.
        (int from, int to) = (int.Parse(args[1], CultureInfo.InvariantCulture), int.Parse(args[2], CultureInfo.InvariantCulture));
        await ReportAsync();
        foreach (int[] numbers in Enumerable.Range(from, to - from).OrderBy(ManyObjects.RankOf).Chunk(ObjectsOfReport))
        {
            await Parallel.ForEachAsync(
                numbers, new ParallelOptions { MaxDegreeOfParallelism = Writers },
                (number, _) => PutAsync(store, bucket, number));
            await ReportAsync();
        }

        SessionRow own = metadata.Ask(new Query { GetCluster = new GetCluster() }).Sessions
            .Single(session => session.Id == sessions.Require().Id);
        var close = new CloseSession { Session = own.Id, ExpectedRenewals = own.Renewals };
        await metadata.ProposeAsync(new Command { CloseSession = close }, default, default);
        return 0;

        async Task ReportAsync()
        {
            (Command command, WriteSession? session) = reports.Next();
            reports.Take(session, await metadata.ProposeAsync(command, default, default));
        }
    }

    [SuppressMessage("Security", "CA5351", Justification = "An ETag is an MD5")]
    private static async ValueTask PutAsync(ObjectStore store, BucketRow bucket, int number)
    {
        byte[] body = ManyObjects.BodyOf(number);
        await using IStagedObject staged = await store.StageAsync(bucket, new MemoryStream(body), body.Length, default);
        var version = new VersionRow
        {
            Key = ManyObjects.KeyOf(number),
            Owner = bucket.Owner,
            Etag = Convert.ToHexStringLower(MD5.HashData(body)),
        };
        CommandResult result = await store.PutAsync(
            staged, new PutVersion { Bucket = bucket.Name, BucketId = bucket.Id, Version = version }, default);
        if (result.Code != ResultCode.ResultOk)
            throw new InvalidOperationException($"{version.Key} was refused: {result.Code} {result.Message}");
    }
}
