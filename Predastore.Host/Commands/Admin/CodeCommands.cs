using System.CommandLine;
using Predastore.Host.Client;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Codes;
using Predastore.Shards;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin erasure</c>: the erasure coding scheme of the cluster.</summary>
internal static class CodeCommands
{
    public static Command Create(CommandContext context)
        => new("erasure", "Show or change the erasure coding scheme (data and parity shards per object).")
    {
        context.Verb(CodeActions.Show, Show),
        context.Verb(CodeActions.Set, (console, code) =>
        {
            Show(console, code);
            console.WriteLine("Older metadata-only backups become useless, because re-encoding replaces the shards that "
                + "they refer to. Take a new backup when all objects are re-encoded.");
        }),
    };

    private static void Show(IAnsiConsole console, CodeState code)
    {
        console.WriteLine(
            $"New objects get {code.Data}+{code.Parity} shards. "
            + $"They survive the loss of {Plural.Count(code.Parity, "disk")}, "
            + $"or {code.HostsSpared} of {Plural.Count(code.Hosts, "host")}.");
        console.WriteLine(code.ObjectsLeft switch
        {
            null => "The cluster has not yet counted how many objects use this scheme.",
            0 => "All objects use this scheme.",
            long left
                => $"Still to be re-encoded: {Plural.Count(left, "object")} ({StatusTable.Bytes(code.BytesLeft)}). "
                + "'s3d status' shows the estimated end.",
        });
    }
}
