using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using Akka.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Actors.Objects;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;
using Predastore.Shards.Transport;
using Predastore.Testing;

namespace Predastore.Benchmarks.Scale.Disks;

/// <summary>One real node in this process, without a gate and without ports, on a file system that the caller may wrap.</summary>
internal sealed class LoneNode(ClusterNode node) : IAsyncDisposable
{
    private const string BucketName = "bench";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private BucketRow? _bucket;

    public ClusterNode Node => node;

    public static string FolderOf(string root, uint disk) => Path.Combine(root, $"disk-{disk}");

    /// <summary>Starts the node, and does not wait until it is ready. Its disks have the numbers from 1.</summary>
    public static async Task<LoneNode> StartAsync(string root, IDisk disk, int data, int parity, int disks, string hocon = "")
    {
        string key = Path.Combine(root, "master.key");
        if (!File.Exists(key))
            MasterKeyFile.Create(key);
        uint[] ids = [.. Enumerable.Range(1, disks).Select(id => (uint)id)];
        var settings = new ClusterNodeSettings
        {
            System = new NodeSettings
            {
                Node = 1,
                Nodes = new Dictionary<uint, ControlAddress> { [1] = new("127.0.0.1", 1) },
                DbNodes = [1],
                StorageNodes = ids.ToDictionary(id => id, _ => 1u),
                Trust = null,
                Timing = TimingProfile.Alone,
                Overrides = ConfigurationFactory.ParseString(hocon),
            },
            Disk = disk,
            StorageFolders = ids.ToDictionary(id => id, id => FolderOf(root, id)),
            ReplicaFolder = Path.Combine(root, "db"),
            MasterKeyFiles = [key],
            RingMembers = [.. ids.Select(id => new Shards.Placement.RingMember(id, 1, "host", "", 1))],
            DataShards = data,
            ParityShards = parity,
            DataHost = "127.0.0.1",
            DataEndpoint = new IPEndPoint(IPAddress.Loopback, 0),
            Transport = TransportPreference.Tls,
            Peers = new Dictionary<uint, Peer>(),
            FileDigest = new byte[32],
            Region = "here",
        };
        return new LoneNode(await ClusterNode.StartAsync(settings, NullLoggerFactory.Instance, default));
    }

    /// <exception cref="TimeoutException">It does not happen.</exception>
    public async Task UntilAsync(Func<bool> happened, string what)
    {
        for (long began = Environment.TickCount64; !happened(); await Task.Delay(10))
        {
            if (node.Completion.IsFaulted || Environment.TickCount64 - began > Limit.TotalMilliseconds)
                throw new TimeoutException($"the node did not get there: {what}", node.Completion.Exception);
        }
    }

    public Task ReadyAsync() => UntilAsync(() => node.IsReady, "it is ready");

    public long ShardsOn(uint disk) => node.Disks.Stores().Single(open => open.Id == disk).Store.Stats().Shards;

    public async Task PutAsync(string key, int bytes)
    {
        _bucket ??= (await RunAsync(new Command { CreateBucket = new CreateBucket { Name = BucketName, Owner = "1" } })).Bucket;
        await using IStagedObject staged = await node.Store.StageAsync(
            _bucket, new MemoryStream(Noise.Bytes(bytes)), bytes, default);
        var put = new PutVersion { Bucket = BucketName, BucketId = _bucket.Id, Version = new VersionRow { Key = key } };
        Require(await node.Store.PutAsync(staged, put, default));
    }

    /// <summary>Returns how many bytes came.</summary>
    public async Task<long> GetAsync(string key)
    {
        await using IObjectReader reader = await node.Store.OpenAsync(
            new GetVersion { Bucket = BucketName, Key = key, WithData = true }, default);
        await reader.StartAsync(0, (long)reader.Version.Version.Size, default);
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
        await reader.CopyToAsync(pipe.Writer, default);
        await pipe.Writer.CompleteAsync();
        ReadOnlySequence<byte> all = (await pipe.Reader.ReadAsync()).Buffer;
        long length = all.Length;
        await pipe.Reader.CompleteAsync();
        return length;
    }

    public async Task TurnRewindOffAsync()
    {
        await UntilAsync(() => node.Store.FeatureLevel >= Feature.Rewind, "it has its feature level");
        await RunAsync(new Command { ChangeRewind = new() { Set = new() { Setting = new() } } });
    }

    public Task DeleteAsync(string key)
        => RunAsync(new Command { DeleteVersions = new() { Bucket = BucketName, Items = { new DeleteItem { Key = key } } } });

    public ValueTask DisposeAsync() => node.DisposeAsync();

    private static CommandResult Require(CommandResult result)
        => result.Code == ResultCode.ResultOk ? result : throw new InvalidOperationException($"{result.Code}: {result.Message}");

    private async Task<CommandResult> RunAsync(Command command) => Require(await node.Store.ExecuteAsync(command, default));
}
