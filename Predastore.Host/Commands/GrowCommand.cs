using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Setup;
using Predastore.Host.Standalone;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands;

/// <summary>
/// <c>s3d grow</c>: adds hosts to the folder of a cluster, or makes that folder for a store of <c>s3d server</c>.
/// </summary>
internal sealed class GrowCommand(CommandContext context)
{
    private const int ServerPort = 9000;

    private readonly Option<string[]> _hosts = Words("--host", "HOST", "The new hosts. Each runs one node.");

    private readonly Option<string[]> _disks = Words(
        "--disk", "DIR", "The folders for data on each new host. Without the flag, they are those of the last host.");

    private readonly Option<string?> _voter = SetupCommand.VoterOption();

    private readonly Option<string?> _shards = new("--shards")
    {
        Description = "The new code, like 4+2. Without the flag, a cluster with the recommended code gets that for its new size.",
        HelpName = "K+M",
    };

    private readonly Option<string> _output = new("--out", "-o")
    {
        Description = "The folder of the cluster.",
        HelpName = "DIR",
        DefaultValueFactory = _ => "cluster",
    };

    private readonly Option<string[]> _server = Words(
        "--server", "DIR", "The folders of an 's3d server' on this machine. It becomes the first host of a new cluster.");

    private readonly Option<string?> _name = new("--as")
    {
        Description = "With --server: the name or address under which the other hosts reach this machine.",
        HelpName = "HOST",
    };

    private readonly Option<int?> _plain = new("--plain-port")
    {
        Description = $"With --server: the port where clients go on with plain HTTP, or 0 for none. The default is {ServerPort}.",
        HelpName = "PORT",
    };

    private readonly Option<string[]> _masters = new("--encryption-key-file")
    {
        Description = "With --server: its master key, if that is not beside the data.",
        HelpName = "FILE",
    };

    public Command Create()
    {
        var command = new Command(
            "grow", "Add hosts to the folder of a cluster, and refresh the files of all hosts. Without flags it only refreshes.")
        {
            _hosts, _disks, _voter, _shards, _output, _server, _name, _plain, _masters, GrowFinishCommand.Create(context),
        };
        command.SetAction((result, _) => CommandLine.GuardAsync(context, () => Task.FromResult(Run(result))));
        return command;
    }

    private static Option<string[]> Words(string name, string value, string description) => new(name)
    {
        Description = description,
        HelpName = value,
        Arity = ArgumentArity.OneOrMore,
        AllowMultipleArgumentsPerToken = true,
    };

    private static StartupException Wrong(string message) => new(message, ExitCode.Usage);

    private ExitCode Run(ParseResult result)
    {
        var folder = new ClusterFolder(Path.TrimEndingDirectorySeparator(result.GetRequiredValue(_output)));
        var growth = new ClusterGrowth
        {
            Hosts = result.GetValue(_hosts) is [_, ..] hosts ? ClusterPlan.ReadHosts(hosts) : [],
            Disks = ClusterPlan.ReadDisks(result.GetValue(_disks) ?? []),
            Voter = ClusterPlan.ReadHost(result.GetValue(_voter), "--voter"),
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
            throw Wrong($"{stray.Name} belongs to --server; name the folders of the store, or leave it out");
        if (!folder.IsWhole)
            throw Wrong(
                $"{folder.ConfigFile} does not exist; name the folder of 's3d setup' with --out, or a store with --server");
        folder.Grow(growth, context.Time).Write(context.Out, folder);
        return ExitCode.Ok;
    }

    private ClusterPlan PlanOf(ParseResult result, string[] store)
    {
        string host = ClusterPlan.ReadHost(result.GetValue(_name), "--as")
            ?? throw Wrong("--server needs --as HOST: the name or address under which the other hosts reach this machine");
        var flags =
            new ServerFlags { Folders = store, Node = new NodeFlags { EncryptionKeyFiles = result.GetValue(_masters) ?? [] } };
        int plain = result.GetValue(_plain) ?? ServerPort;
        return StoreHandover.PlanOf(host, ServerSettings.Read(flags, context), plain == 0 ? null : plain);
    }
}
