using System.Net;
using Akka.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;
using Predastore.Shards.Transport;
using Predastore.Testing;

namespace Predastore.Benchmarks.Scale.Disks;

/// <summary>One real node in this process, without a gate and without ports, on a file system that the caller may wrap.</summary>
internal sealed class LoneNode(ClusterNode node) : IAsyncDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    public ClusterNode Node => node;

    public static string FolderOf(string root, uint disk) => Path.Combine(root, $"disk-{disk}");

    /// <summary>Starts the node, and does not wait until it is ready. Its disks have the numbers from 1.</summary>
    public static async Task<LoneNode> StartAsync(string root, IDisk disk, int data, int parity, int disks)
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

    public ValueTask DisposeAsync() => node.DisposeAsync();
}
