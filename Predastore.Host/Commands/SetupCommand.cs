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
            "setup", "Make the cluster file, certificates and keys of a new cluster, with a folder for each host. Without --host it asks for hosts and disks.");
        Option<string[]> hosts = new("--host")
        {
            Description = "The hosts: names or IP addresses that all hosts and clients can reach. Each host runs one node.",
            HelpName = "HOST",
            Arity = ArgumentArity.OneOrMore,
            AllowMultipleArgumentsPerToken = true,
        };
        Option<string[]> disks = new("--disk")
        {
            Description = "The folders for data on each host, one for each disk. Without the flag, each host has one disk, in the node's folder.",
            HelpName = "DIR",
            Arity = ArgumentArity.OneOrMore,
            AllowMultipleArgumentsPerToken = true,
        };
        Option<string> output = new("--out", "-o") { Description = "The new folder. A folder with files in it is refused.", HelpName = "DIR", DefaultValueFactory = _ => "cluster" };
        Option<string?> shards = new("--shards") { Description = "Data and parity shards of each object, like 4+2. Without the flag, s3d chooses them by the number of hosts.", HelpName = "K+M" };
        Option<string> name = new("--name") { Description = "A name for people.", HelpName = "NAME", DefaultValueFactory = _ => "predastore" };
        Option<string> region = new("--region") { Description = "The region that clients sign requests for.", HelpName = "REGION", DefaultValueFactory = _ => "us-east-1" };
        Option<int> port = new("--port") { Description = "The HTTPS port of S3.", HelpName = "PORT", DefaultValueFactory = _ => ClusterPlan.DefaultS3Port };
        Option<string[]> domains = new("--domain")
        {
            Description = "The name of a load balancer or service in front of the hosts. Certificates are then valid for it, and for buckets below it.",
            HelpName = "NAME",
            Arity = ArgumentArity.OneOrMore,
            AllowMultipleArgumentsPerToken = true,
        };
        Option<string?> voter = VoterOption();
        Option<bool> keep = new("--keep") { Description = "Succeed and change nothing if the folder has a cluster already." };
        foreach (Option option in new Option[] { hosts, disks, voter, output, shards, name, region, port, domains, keep })
            command.Options.Add(option);
        command.SetAction((result, cancellation) => CommandLine.GuardAsync(context, async () =>
        {
            string folder = Path.TrimEndingDirectorySeparator(result.GetRequiredValue(output));
            var made = new ClusterFolder(folder);
            if (result.GetValue(keep) && made.IsWhole)
            {
                context.Out.WriteLine($"{made.ConfigFile} exists; nothing is changed");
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
            var growth = new ClusterGrowth { Voter = ClusterPlan.ReadHost(result.GetValue(voter), "--voter") };
            (_, ClusterFile file) = made.Make(plan, growth, context.Time);
            NextSteps.Write(context.Out, plan, file, made, folder);
            return ExitCode.Ok;
        }));
        return command;
    }

    /// <summary>The flag for the third voter of two hosts.</summary>
    public static Option<string?> VoterOption() => new("--voter")
    {
        Description = "A small third host for two. It has the metadata and no disks, so that one of the two may be down.",
        HelpName = "HOST",
    };

    // Asks nothing if --host is there, so that scripts never hang.
    private static async Task<(IReadOnlyList<string> Hosts, IReadOnlyList<string> Disks)> PlacesAsync(
        CommandContext context, string[] hosts, string[] disks, CancellationToken cancel)
    {
        if (hosts.Length > 0)
            return (ClusterPlan.ReadHosts(hosts), ClusterPlan.ReadDisks(disks));
        var questions = new Questions(context.In, context.Out);
        IReadOnlyList<string> asked = await questions.AskAsync(
            "Hosts, separated by spaces (names or addresses that all hosts and clients can reach)", "--host",
            answer => ClusterPlan.ReadHosts([answer]), cancel);
        return (asked, disks.Length > 0 ? ClusterPlan.ReadDisks(disks) : await questions.AskAsync(
            "Folders of the disks on each host, separated by spaces (leave empty for one disk, in /var/lib/predastore)", "--disk",
            answer => ClusterPlan.ReadDisks(answer.Split(' ')), cancel));
    }
}
