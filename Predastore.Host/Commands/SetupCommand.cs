using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Setup;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands;

/// <summary><c>s3d setup</c>: makes everything that the hosts of a new cluster need, and says what to do with it.</summary>
internal static class SetupCommand
{
    public static Command Create(CommandContext context)
    {
        var command = new Command(
            "setup", "Generate the files of a cluster that runs from a cluster file. A new store needs none: start it with "
                + "'s3d server'. The command writes the cluster file, CA, certificates, master key and access key, with a "
                + "directory for each host, and prints the next steps. "
                + "Nothing is overwritten. Without --host, it prompts for hosts and disks.");
        Option<string[]> hosts = new("--host")
        {
            Description = "The hosts: names or IP addresses that all hosts and clients can reach. Each host runs one node.",
            HelpName = "HOST",
            Arity = ArgumentArity.OneOrMore,
            AllowMultipleArgumentsPerToken = true,
        };
        Option<string[]> disks = new("--disk")
        {
            Description = "The data directories, one per disk and the same on all hosts. Default: one disk per host, in the node's directory.",
            HelpName = "DIR",
            Arity = ArgumentArity.OneOrMore,
            AllowMultipleArgumentsPerToken = true,
        };
        Option<string> output = new("--out", "-o") { Description = "The directory to create. It must not contain files.", HelpName = "DIR", DefaultValueFactory = _ => "cluster" };
        Option<string?> shards = new("--shards") { Description = "The erasure coding scheme: data and parity shards per object, like 4+2. Default: the recommended scheme for the number of hosts.", HelpName = "K+M" };
        Option<string> name = new("--name") { Description = "The display name of the cluster.", HelpName = "NAME", DefaultValueFactory = _ => "predastore" };
        Option<string> region = new("--region") { Description = "The region that clients sign requests for.", HelpName = "REGION", DefaultValueFactory = _ => "us-east-1" };
        Option<int> port = new("--port") { Description = "The HTTPS port of S3.", HelpName = "PORT", DefaultValueFactory = _ => ClusterPlan.DefaultS3Port };
        Option<string[]> domains = new("--domain")
        {
            Description = "The name of a load balancer or service in front of the hosts. Certificates are then valid for it, and for its subdomains (virtual-hosted buckets).",
            HelpName = "NAME",
            Arity = ArgumentArity.OneOrMore,
            AllowMultipleArgumentsPerToken = true,
        };
        Option<string?> voter = VoterOption();
        Option<bool> keep = new("--keep") { Description = "Succeed without changes if the directory already has a cluster. For containers that run setup at every start." };
        foreach (Option option in new Option[] { hosts, disks, voter, output, shards, name, region, port, domains, keep })
            command.Options.Add(option);
        command.SetAction((result, cancellation) => CommandLine.GuardAsync(context, async () =>
        {
            string folder = Path.TrimEndingDirectorySeparator(result.GetRequiredValue(output));
            var made = new ClusterFolder(folder);
            if (result.GetValue(keep) && made.IsWhole)
            {
                context.Out.WriteLine($"{made.ConfigFile} exists; nothing was changed");
                return ExitCode.Ok;
            }

            made.RequireEmpty();
            (IReadOnlyList<string> onHosts, IReadOnlyList<string> onDisks) = await PlacesAsync(
                context, result.GetValue(hosts) ?? [], result.GetValue(disks) ?? [], cancellation);
            ClusterLayout layout = ClusterLayout.For(onHosts.Count, Math.Max(1, onDisks.Count));
            if (result.GetValue(shards) is { } wanted && ClusterPlan.ReadShards(wanted) is var (data, parity))
                layout = layout with { Data = data, Parity = parity };
            var plan = new ClusterPlan
            {
                Hosts = onHosts,
                Disks = onDisks,
                Layout = layout,
                Name = result.GetRequiredValue(name),
                Region = result.GetRequiredValue(region),
                S3Port = result.GetValue(port),
                Domains = result.GetValue(domains) ?? [],
            };
            var growth = new ClusterGrowth { Voter = HostsAndDisks.ReadHost(result.GetValue(voter), "--witness") };
            (_, ClusterFile file) = made.Make(plan, growth, context.Time);
            NextSteps.Write(context.Out, plan, file, made, folder);
            return ExitCode.Ok;
        }));
        return command;
    }

    /// <summary>The flag for the third voter of two hosts.</summary>
    public static Option<string?> VoterOption() => new("--witness", "--voter")
    {
        Description = "A small third host for a two-host cluster. It holds a metadata replica and no disks, so that the quorum survives the loss of either host.",
        HelpName = "HOST",
    };

    // Asks nothing if --host is there, so that scripts never hang.
    private static async Task<(IReadOnlyList<string> Hosts, IReadOnlyList<string> Disks)> PlacesAsync(
        CommandContext context, string[] hosts, string[] disks, CancellationToken cancel)
    {
        if (hosts.Length > 0)
            return (HostsAndDisks.ReadHosts(hosts), HostsAndDisks.ReadDisks(disks));
        var questions = new Questions(context.In, context.Out);
        IReadOnlyList<string> asked = await questions.AskAsync(
            "Hosts, separated by spaces (names or addresses that all hosts and clients can reach)", "--host",
            answer => HostsAndDisks.ReadHosts([answer]), cancel);
        return (asked, disks.Length > 0 ? HostsAndDisks.ReadDisks(disks) : await questions.AskAsync(
            "Data directories on each host, one per disk, separated by spaces (leave empty for one disk, in /var/lib/predastore)", "--disk",
            answer => HostsAndDisks.ReadDisks(answer.Split(' ')), cancel));
    }
}
