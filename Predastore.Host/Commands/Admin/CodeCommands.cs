using System.CommandLine;
using Predastore.Host.Client;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Codes;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin code</c>: the erasure code of the cluster.</summary>
internal static class CodeCommands
{
    public static Command Create(CommandContext context)
        => new("code", "Show and change how many data and parity shards objects have.")
    {
        new AdminVerb<NoArguments, CodeState>(CodeActions.Show) { Read = _ => new NoArguments(), Show = Show }.Create(context),
        Set().Create(context),
    };

    private static AdminVerb<CodeChange, CodeState> Set()
    {
        Option<int> data = new("--data") { Description = "The data shards of an object.", HelpName = "K", Required = true };
        Option<int> parity = new("--parity") { Description = "The parity shards of an object.", HelpName = "M", Required = true };
        Option<bool> fewer = new("--fewer") { Description = "Change the code even if objects then survive fewer losses." };
        return new(CodeActions.Set)
        {
            Options = [data, parity, fewer],
            Read = result => new CodeChange(result.GetValue(data), result.GetValue(parity), result.GetValue(fewer)),
            Show = (console, code) =>
            {
                Show(console, code);
                console.WriteLine("Older metadata-only backups become useless, because re-encoding replaces the shards that "
                    + "they refer to. Make a new backup when all objects are re-encoded.");
            },
        };
    }

    private static void Show(IAnsiConsole console, CodeState code)
    {
        console.WriteLine(
            $"New objects get {code.Data}+{code.Parity} shards. They can lose {RedundancyLines.Count(code.Parity, "disk")}, "
            + $"or {code.HostsSpared} of {RedundancyLines.Count(code.Hosts, "host")}.");
        console.WriteLine(code.ObjectsLeft switch
        {
            null => "The cluster has not counted the codes of its objects yet.",
            0 => "All objects have this code.",
            long left
                => $"The cluster still rewrites {RedundancyLines.Count(left, "object")} ({StatusTable.Bytes(code.BytesLeft)}). "
                + "'s3d status' shows when that will end.",
        });
    }
}
