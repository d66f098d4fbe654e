using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Store;

/// <content>The start of the cluster, and the rise of its feature level.</content>
internal sealed partial class ClusterSimulation
{
    private void Bootstrap() => _ = BootstrapAsync();

    private async Task BootstrapAsync()
    {
        SimProcess first = Hosts[0].Process!;
        await RegisterAsync(first, InitCommand());
        foreach (SimHost host in Hosts)
        {
            foreach (uint id in host.StorageIds)
            {
                await RegisterDiskAsync(first, id);
            }
        }

        while (Hosts.Any(h => h.Process is not { Sessions.Current: not null, MaintenanceSessions.Current: not null, Cluster.Current: not null }))
            await Clock.DelayAsync(50);
        foreach (string bucket in Buckets)
            await first.Store.ExecuteAsync(new Command { CreateBucket = new CreateBucket { Name = bucket, Owner = "o" } }, CancellationToken.None);
        if (Settings.Moves)
            await PrepareMoveAsync(first);
        _ready = true;
    }

    /// <summary>Tells the cluster of an empty or returning disk; ends when it has taken it, or the process has died.</summary>
    public Task RegisterDiskAsync(SimProcess process, uint id)
    {
        SimHost host = HostOf(id);
        return RegisterAsync(process, new Command
        {
            RegisterStorage = new RegisterStorage
            {
                Id = id,
                Node = host.Node,
                DiskUuid = ByteString.CopyFrom(host.Uuids[id].ToByteArray(bigEndian: true)),
                Empty = host.Disks[id].Files().Count == 0,
                Replaces = host.NewDisks.Contains(id),
                LevelMin = FeatureLevels.Min,
                LevelMax = FeatureLevels.Max,
            },
        });
    }

    private async Task RegisterAsync(SimProcess process, Command command)
    {
        command.FeatureLevel = CommandLevel.Of(command);
        for (CommandResult? result = null; result is null && process.Acts;)
        {
            try
            {
                result = await process.Metadata.ProposeAsync(command, TimeSpan.FromSeconds(5), CancellationToken.None);
            }
            catch (StoreException)
            {
                await Clock.DelayAsync(100);
                continue;
            }

            // A node with a returning disk is started again and again, until the feature level lets the disk in.
            if (result.Code == ResultCode.ResultRefused && command.RegisterStorage is not null)
            {
                result = null;
                await Task.Delay(TimeSpan.FromSeconds(2), process.Time);
            }
            else if (process.Acts && result.Code != ResultCode.ResultOk)
            {
                Fail(new InvariantException($"{command.OpCase} answered {result.Code} {result.Message}"));
            }
        }
    }

    // In the middle of everything: some replicas apply it from the log, and others get it with a snapshot.
    private async Task RaiseLevelAsync(int afterMs, uint first = 2)
    {
        try
        {
            await Clock.DelayAsync(afterMs);
            for (uint level = first; level <= FeatureLevels.Max; await Clock.DelayAsync(100))
            {
                if (Hosts.Select(h => h.Process).OfType<SimProcess>().FirstOrDefault() is not { } process)
                    continue;
                Task<CommandResult> raised = RaiseAsync(process, level);
                if (await Task.WhenAny(raised, process.Died.Task, Clock.DelayAsync(ClientMsMax)) != raised || (await raised).Code != ResultCode.ResultOk)
                    continue;
                Note($"the cluster has feature level {level}");
                level++;
            }
        }
        catch (Exception error)
        {
            Fail(error);
        }
    }

    // What has no feature level must not reach the log: an old replica would halt on it, or store what its gate ignores.
    private async Task RequireNoLevelAsync(SimProcess gate, string bucket)
    {
        var update = new UpdateBucket { Name = bucket, PutDocuments = { ["unlisted"] = Google.Protobuf.ByteString.Empty } };
        foreach (Command command in (Command[])[new(), new() { UpdateBucket = update }])
        {
            try
            {
                await gate.Store.ExecuteAsync(command, CancellationToken.None);
            }
            catch (ArgumentException)
            {
                continue;
            }

            Fail(new InvariantException($"a command that nobody listed was proposed with feature level {command.FeatureLevel}"));
        }
    }

    private async Task<CommandResult> RaiseAsync(SimProcess process, uint level)
    {
        var command = new Command { FeatureLevel = level, RaiseLevel = new RaiseLevel { Level = level, Origin = StampClock.NewOrigin() } };
        command.RaiseLevel.Compresses = Settings.Compresses && level == Feature.Compression && Settings.Keys % 2 == 0;
        try
        {
            return await process.Metadata.ProposeAsync(command, TimeSpan.FromSeconds(5), CancellationToken.None);
        }
        catch (StoreException)
        {
            return new CommandResult { Code = ResultCode.ResultUnsupported };
        }
    }
}
