using System.CommandLine;
using Predastore.Actors.Nodes;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Setup;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Codes;
using Predastore.Http.Admin.Nodes;
using Predastore.Http.Admin.Replicas;
using Predastore.Http.Admin.Storages;

namespace Predastore.Host.Commands;

/// <summary>
/// <c>s3d grow finish</c>: adds the metadata replica and the disks of every new node, then sets the erasure coding scheme.
/// </summary>
internal sealed class GrowFinishCommand(CommandContext context, StatusTarget target, TimeSpan limit, CancellationToken cancel)
{
    private const double DefaultTimeoutSeconds = 600;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly AdminClient _client = new(context.Time);
    private readonly long _started = context.Time.GetTimestamp();

    private bool HasTime => context.Time.GetElapsedTime(_started) < limit;

    public static Command Create(CommandContext context)
    {
        Option<string?> shards = new("--shards")
        {
            Description = "Afterwards, re-encode all objects with this erasure coding scheme.",
            HelpName = "K+M",
        };
        Option<bool> fewer = CommonOptions.AllowReducedRedundancy("Use the new scheme even if it tolerates fewer failures.");
        Option<double> timeout = new("--timeout")
        {
            Description = "How many seconds to wait for the nodes.",
            HelpName = "SECONDS",
            DefaultValueFactory = _ => DefaultTimeoutSeconds,
            CustomParser = DurationOption.Seconds<double>,
        };
        var command = new Command("finish", "Add the new nodes of a cluster file to the metadata quorum and to the ring.")
        {
            shards, fewer, timeout,
        };
        var flags = new TargetOptions(command);
        command.SetAction((result, cancel) => CommandLine.GuardAsync(context, async () =>
        {
            ClusterFile file = ClusterFile.Load(
                flags.ConfigOf(result, context)
                    ?? throw new StartupException("give the cluster file with --config", ExitCode.Usage));
            CodeChange? code = result.GetValue(shards) is { } text && ClusterPlan.ReadShards(text) is var (data, parity)
                ? new CodeChange(data, parity, result.GetValue(fewer))
                : null;
            if (result.GetValue(timeout) is not (> 0 and < 86_400))
                throw new StartupException("--timeout must be between 0 and 86400 seconds", ExitCode.Usage);
            if (code is null && result.GetValue(fewer))
                throw new StartupException($"{fewer.Name} needs --shards", ExitCode.Usage);
            if (code is not null && code.Data + code.Parity > file.Storages.Count)
            {
                throw new StartupException(
                    $"{code.Data}+{code.Parity} needs {code.Data + code.Parity} disks, and the cluster file has "
                    + $"{file.Storages.Count}: choose another scheme. Nothing was changed.", ExitCode.Refused);
            }

            TimeSpan limit = TimeSpan.FromSeconds(result.GetValue(timeout));
            return await new GrowFinishCommand(context, flags.Read(result, context), limit, cancel).RunAsync(file, code);
        }));
        return command;
    }

    private async Task<ExitCode> RunAsync(ClusterFile file, CodeChange? code)
    {
        ReplicaList replicas = await AskAsync(ReplicaActions.List, new NoArguments());
        StorageList ring = await AskAsync(StorageActions.List, new NoArguments());
        foreach (uint node in file.Nodes.Where(IsNew))
        {
            NodeChange change;
            while (!(change = await AskAsync(NodeActions.Add, new NodeTarget(node))).Done && HasTime)
                await Task.Delay(Pause, context.Time, cancel);
            if (!change.Done)
                throw new StartupException(change.Message, ExitCode.Refused);
            context.Out.WriteLine($"Node {node} on {file.HostOf(node)} is part of the cluster.");
        }

        if (code is not null)
        {
            await SetCodeAsync(code);
            context.Out.WriteLine(
                $"New objects use the erasure coding scheme {code.Data}+{code.Parity}. Existing objects are being re-encoded.");
        }

        context.Out.WriteLine(
            "All nodes of the file are in the cluster. 's3d status' shows the progress of rebalancing and re-encoding.");
        return ExitCode.Ok;

        bool IsNew(uint node) => LacksVote(node) || file.StoragesOf(node).Any(disk => NeedsAdding(disk.Id));

        bool LacksVote(uint node) => file.DbOf(node) is not null
            && !replicas.Replicas.Any(one => one.Node == node && one.Member == ReplicaMembers.Voter);

        // A disk that the operator drains, or has removed, stays out.
        bool NeedsAdding(uint disk) => ring.Storages.FirstOrDefault(listed => listed.Id == disk) is not { HostInFile: null } known
            || (!known.InRing && known.State is not (DiskStates.Draining or DiskStates.Removed));
    }

    private async Task SetCodeAsync(CodeChange code)
    {
        try
        {
            await _client.RunAsync(target, CodeActions.Set, code, AdminClient.ActionTimeout, cancel);
        }
        catch (StartupException refused) when (refused.ExitCode == ExitCode.Refused)
        {
            throw new StartupException($"{refused.Message} The nodes have joined.", ExitCode.Refused);
        }
    }

    // The nodes have just been started, and the others may not have read their new file yet.
    private async Task<TResponse> AskAsync<TRequest, TResponse>(AdminContract<TRequest, TResponse> action, TRequest request)
    {
        for (string lastReason = ""; ; await Task.Delay(Pause, context.Time, cancel))
        {
            try
            {
                return await _client.RunAsync(target, action, request, AdminClient.ActionTimeout, cancel);
            }
            catch (StartupException early) when (early.ExitCode is ExitCode.Unreachable or ExitCode.Refused && HasTime)
            {
                if (early.Message != lastReason)
                    context.Out.WriteLine($"Waiting: {lastReason = early.Message}");
            }
        }
    }
}
