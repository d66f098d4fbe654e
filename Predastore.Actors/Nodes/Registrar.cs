using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Actors.Raft.Core;
using Predastore.Shards;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Nodes;

/// <summary>Tells the cluster of this node's program, replica and disks, and asks until it has an answer. Thread-safe.</summary>
internal sealed class Registrar(
    ClusterNodeSettings settings, IDisk disk, ObjectLayer objects, IMetadata others, RollbackGuard rollbacks, ILogger log)
{
    /// <summary>Time for one attempt.</summary>
    public static readonly TimeSpan Attempt = TimeSpan.FromSeconds(1.5);

    /// <summary>Time between two attempts.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private readonly byte[] _process = Entropy.NewGuid().ToByteArray();
    private readonly TimeProvider _time = objects.Maintenance.Time;

    public Task RegisterAsync(RaftReplica replica, ReplicaIdentity identity, CancellationToken cancel)
        => RegisterAsync(identity.Id, identity.Boots, replica.Nonce, replica.Group.Status.LogClaim, cancel);

    public Task RegisterAsync(
        ReplicaId replica, ulong boots, byte[] nonce, (ulong Opened, ulong Held) log, CancellationToken cancel) => RegisterAsync(
        new Command
        {
            RegisterReplica = new RegisterReplica
            {
                Node = replica.Node,
                Incarnation = replica.Incarnation,
                Boots = boots,
                Nonce = ByteString.CopyFrom(nonce),
                Opened = log.Opened,
                Held = log.Held,
            },
        },
        $"the metadata replica in {settings.ReplicaFolder}",
        cancel);

    /// <inheritdoc cref="RollbackGuard.AdmitAsync"/>
    public Task JoinAsync(DiskIdentity identity, string folder, bool empty, bool replaces, CancellationToken cancel)
        => rollbacks.AdmitAsync(this, identity, folder, () => RegisterAsync(identity, folder, empty, replaces, cancel), cancel);

    public async Task<StorageRow> RegisterAsync(
        DiskIdentity identity, string folder, bool empty, bool replaces, CancellationToken cancel)
    {
        CommandResult result = await RegisterAsync(
            new Command
            {
                RegisterStorage = new RegisterStorage
                {
                    Id = identity.Number,
                    Node = settings.System.Node,
                    DiskUuid = ByteString.CopyFrom(identity.DiskUuid.ToByteArray(bigEndian: true)),
                    Empty = empty,
                    Replaces = replaces,
                    Boots = identity.Boots,
                    Nonce = ByteString.CopyFrom(_process),
                    Space = objects.Store.FeatureLevel >= Feature.DiskSpace && disk.Space(folder) is var space
                        ? new SpaceRow { BytesTotal = (ulong)space.TotalBytes, BytesFree = (ulong)space.FreeBytes }
                        : null,
                },
            },
            $"disk {identity.Number} ({folder})",
            refusal => DiskRefusalAdvice.For(refusal, folder),
            cancel).ConfigureAwait(false);
        if (empty && (result.Storage.FormerUuids.Count > 0 || result.Storage.State == StorageState.StorageHealing))
            Log.DiskReplaced(log, identity.Number, folder);
        if (result.Message.Length == 0)
            return result.Storage;

        // Continue the count of an older copy from the recorded one.
        Log.OlderDisk(log, result.Message);
        IdentityFile.Write(disk, folder, identity with { Boots = result.Storage.Boots });
        return result.Storage;
    }

    public bool IsRemoved(uint storageId)
        => objects.Cluster.Current?.Storages.GetValueOrDefault(storageId)?.State == StorageState.StorageRemoved;

    /// <summary>Null if no disk was ever registered under a storage id.</summary>
    public async Task<StorageRow?> FindDiskAsync(uint storageId, CancellationToken cancel)
        => (await ReadClusterAsync(cancel).ConfigureAwait(false)).Storages.FirstOrDefault(row => row.Id == storageId);

    /// <summary>The rows of the cluster, once it exists.</summary>
    public async Task<QueryResult> ReadClusterAsync(CancellationToken cancel)
    {
        for (int attempt = 0; ; attempt++)
        {
            try
            {
                QueryResult answer = await objects.Metadata.QueryAsync(new Query { GetCluster = new GetCluster() }, Attempt, cancel)
                    .ConfigureAwait(false);
                if (ClusterView.From(answer) is not null)
                    return answer;
            }
            catch (StoreException)
            {
                // No replica answers yet.
            }

            await Task.Delay(StartupPolling.Pause(attempt, Pause), _time, cancel).ConfigureAwait(false);
        }
    }

    /// <exception cref="NodeRefusedException">The cluster does not accept the command.</exception>
    public Task<CommandResult> RegisterAsync(Command command, string what, CancellationToken cancel)
        => RegisterAsync(command, what, _ => "", cancel);

    private async Task<CommandResult> RegisterAsync(
        Command command, string what, Func<string, string> adviceFor, CancellationToken cancel)
    {
        SayRange(command);
        command.WithLevelAndTime(_time);
        for (int attempt = 0; ; attempt++)
        {
            // If the folder is an old copy, the group ignores this replica, so it never applies the command that refuses it. Ask other nodes as well.
            IMetadata door = attempt % 2 == 0 ? objects.Metadata : others;
            try
            {
                CommandResult result = await door.ProposeAsync(command, Attempt, cancel).ConfigureAwait(false);
                return result.Code switch
                {
                    ResultCode.ResultOk => result,
                    ResultCode.ResultRefused => throw new NodeRefusedException(
                        $"the cluster refuses {what}: {result.Message}{adviceFor(result.Message)}"),
                    _ => throw new NodeRefusedException($"the cluster did not accept {what} ({result.Code}): {result.Message}"),
                };
            }
            catch (StoreException)
            {
                // Repeat these commands until there is an answer. It is harmless to apply them twice.
            }

            await Task.Delay(StartupPolling.Pause(attempt, Pause), _time, cancel).ConfigureAwait(false);
        }
    }

    // The cluster refuses a program that cannot serve its level, by what the program says here.
    private static void SayRange(Command command)
    {
        if (command.InitCluster is { } init)
            (init.Version, init.LevelMin, init.LevelMax) = (FeatureLevels.Version, FeatureLevels.Min, FeatureLevels.Max);
        if (command.RegisterStorage is { } storage)
            (storage.Version, storage.LevelMin, storage.LevelMax) = (FeatureLevels.Version, FeatureLevels.Min, FeatureLevels.Max);
    }
}
