using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Setup;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands;

/// <summary>
/// <c>s3d grow</c>: adds hosts to the setup directory of a cluster, or creates that directory for a store of <c>s3d server</c>.
/// </summary>
internal sealed class GrowCommand(CommandContext context)
{
    private readonly Option<string[]> _hosts = ListOption("--host", "HOST", "The new hosts. Each runs one node.");

    private readonly Option<string[]> _disks = ListOption(
        "--disk", "DIR", "The data directories on each new host, one per disk. Default: the same as on the last host.");

    private readonly Option<string?> _voter = SetupCommand.VoterOption();

    private readonly Option<string?> _shards = new("--shards")
    {
        Description = "The new erasure coding scheme, like 4+2. "
            + "Default: the recommended scheme for the new host count, unless the cluster uses a custom one.",
        HelpName = "K+M",
    };

    private readonly Option<string> _output = new("--out", "-o")
    {
        Description = "The directory that 's3d setup' created.",
        HelpName = "DIR",
        DefaultValueFactory = _ => "cluster",
    };

    private readonly Option<string[]> _server = ListOption(
        "--server", "DIR", "The data directories of an 's3d server' on this machine, which becomes the first host of a cluster.");

    private readonly Option<string?> _name = new("--as")
    {
        Description = "With --server: the name or address at which the other hosts reach this machine.",
        HelpName = "HOST",
    };

    private readonly Option<int?> _plain = new("--plain-port")
    {
        Description = "With --server: the port that keeps serving plain HTTP, or 0 for none. "
            + "Default: the server's port, or none if it serves HTTPS.",
        HelpName = "PORT",
    };

    private readonly Option<string[]> _masters = new("--encryption-key-file")
    {
        Description = "With --server: the server's master key file, if it is not stored with the data.",
        HelpName = "FILE",
    };

    public Command Create()
    {
        var command = new Command(
            "grow", "Add hosts to the directory of 's3d setup', and regenerate the files of all hosts. "
                + "Without options, only regenerate the files. A host without such files joins with 's3d server --join'.")
        {
            _hosts, _disks, _voter, _shards, _output, _server, _name, _plain, _masters, GrowFinishCommand.Create(context),
        };
        command.SetAction((result, _) => CommandLine.GuardAsync(context, () => Task.FromResult(Run(result))));
        return command;
    }

    private static Option<string[]> ListOption(string name, string value, string description) => new(name)
    {
        Description = description,
        HelpName = value,
        Arity = ArgumentArity.OneOrMore,
        AllowMultipleArgumentsPerToken = true,
    };

    private static StartupException UsageError(string message) => new(message, ExitCode.Usage);

    private ExitCode Run(ParseResult result)
    {
        var folder = new ClusterFolder(Path.TrimEndingDirectorySeparator(result.GetRequiredValue(_output)));
        var growth = new ClusterGrowth
        {
            Hosts = result.GetValue(_hosts) is [_, ..] hosts ? HostsAndDisks.ReadHosts(hosts) : [],
            Disks = HostsAndDisks.ReadDisks(result.GetValue(_disks) ?? []),
            Voter = HostsAndDisks.ReadHost(result.GetValue(_voter), "--witness"),
            Shards = result.GetValue(_shards) is { } shards ? ClusterPlan.ReadShards(shards) : null,
        };
        if (result.GetValue(_server) is [_, ..] store)
        {
            ClusterPlan plan = PlanOf(result, store);
            (ClusterFile before, ClusterFile after) = folder.Make(plan, growth, context.Time);
            new GrowthSteps(before, after, after.Nodes) { Server = plan.Server }.Write(context.Out, folder);
            return ExitCode.Ok;
        }

        if (Array.Find<Option>([_name, _plain, _masters], option => result.GetResult(option) is { Implicit: false }) is { } stray)
            throw UsageError($"{stray.Name} requires --server DIR...; add --server, or remove {stray.Name}");
        if (!folder.IsWhole)
            throw UsageError(
                $"{folder.ConfigFile} does not exist; give the directory of 's3d setup' with --out, or use --server");
        folder.Grow(growth, context.Time).Write(context.Out, folder);
        return ExitCode.Ok;
    }

    private ClusterPlan PlanOf(ParseResult result, string[] store)
    {
        string host = HostsAndDisks.ReadHost(result.GetValue(_name), "--as")
            ?? throw UsageError("--server needs --as HOST: the name or address at which other hosts reach this machine");
        Given? keys = result.GetValue(_masters) is [_, ..] files ? new Given(_masters.Name, "") { Repeats = files } : null;
        var settings = ServerSettings.Read(
            store, row => row == NodeSetting.MasterKeyFiles ? keys : null, [], [], ServerVariables.WithFile(context));
        int? plain = result.GetValue(_plain) ?? StoreHandover.PlainPortOf(settings);
        return StoreHandover.PlanOf(host, settings, plain == 0 ? null : plain);
    }
}
