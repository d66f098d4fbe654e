using System.CommandLine;

namespace Predastore.Host.Commands.Help;

/// <summary>The subcommands that serve one task.</summary>
internal sealed record CommandGroup(string Title, IReadOnlyList<Command> Commands);

/// <summary>Groups long lists of commands by task, for <c>--help</c> and the CLI reference.</summary>
internal static class CommandGroups
{
    /// <summary>The title for commands that the table lacks. They come before the last group, which has the older ones.</summary>
    public const string Unplaced = "Other commands";

    // To place a command, add its name to a line. Lines and names are shown in this order.
    private static readonly Dictionary<string, (string Title, string Names)[]> Table = new()
    {
        ["s3d"] =
        [
            ("Run a store", "server token wait root-secret"),
            ("Monitor and manage it", "status bucket admin support"),
            ("Recover", "recover restore site"),
            ("This program", "profile completion version help"),
            ("Older commands, for cluster files", "setup grow certs keygen check"),
        ],
        ["s3d admin"] =
        [
            ("Monitor", "problem alert history usage trace audit"),
            ("Users and access", "user group key policy access bucket-policy public-access session account provider ldap"),
            ("Buckets", "quota limit compression events encryption-key"),
            ("Hosts, disks and settings", "node disk erasure settings master-key upgrade"),
            ("Back up and repair", "backup rewind fsck damage recovery"),
            ("Migrate and replicate", "remote migrate import replication site"),
            ("Older commands, for steps that the cluster now takes by itself", "replica"),
        ],
        ["s3d restore"] =
        [
            ("Commands", "object master-key"),
            ("Older commands, which 's3d recover' replaces", "server node metadata from-disks list-copies cluster-file"),
        ],
    };

    /// <summary>The visible subcommands of the command at a path. A short list is one group.</summary>
    public static IEnumerable<CommandGroup> Of(Command command, string path)
    {
        Command[] children = [.. HelpText.Children(command)];
        if (!Table.TryGetValue(path, out (string Title, string Names)[]? rows))
            return children is [] ? [] : [new("Commands", children)];
        List<CommandGroup> groups = [.. rows.Select(row => new CommandGroup(
            row.Title, [.. row.Names.Split(' ').SelectMany(name => children.Where(child => child.Name == name))]))];
        groups.Insert(groups.Count - 1, new(Unplaced, [.. children.Except(groups.SelectMany(group => group.Commands))]));
        return groups.Where(group => group.Commands.Count > 0);
    }
}
