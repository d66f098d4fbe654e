using System.CommandLine;
using System.Text.Json;
using Predastore.Actors.Problems;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Setup;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Problems;

namespace Predastore.Host.Commands;

/// <summary><c>s3d status</c>: asks a running cluster how it is, as tables for people or as JSON for programs.</summary>
internal static class StatusCommand
{
    public static Command Create(CommandContext context)
    {
        var command = new Command("status", "Show the health of a cluster: problems first, then a summary of its nodes and disks.");
        var target = new TargetOptions(command);
        Option<bool> json = CommonOptions.Json();
        Option<bool> verbose = new("--verbose", "-v")
        {
            Description = "Also show Raft indexes, connections, versions, clocks, certificates, each disk with its scrub, and background jobs.",
        };
        Option<string?> failIf = new("--fail-if")
        {
            Description = "Exit with code 1 if the cluster is in this state or a worse one, and print the reason to standard error. "
                + "warning: something needs attention. degraded: a node, a disk or a copy is missing. critical: one more failure may stop requests. down: requests fail.",
            HelpName = "STATE",
        };
        failIf.AcceptOnlyFromAmong([.. ClusterHealth.Words.Skip(1)]);
        command.Options.Add(verbose);
        command.Options.Add(json);
        command.Options.Add(failIf);
        command.SetAction((result, cancellation) => CommandLine.GuardAsync(context, async () =>
        {
            StatusTarget whom = target.Read(result, context);
            ClusterStatus status = await new StatusClient(context.Time).GetAsync(whom, cancellation);
            IEnumerable<string> outdated = target.ConfigOf(result, context) is { } config
                ? SetupKeyFiles.Warnings(config, status.MasterKeys)
                : [];
            status = ProblemList.Completed(status, [.. outdated.Select(text => ProblemKinds.KeyMissing.Of("key files", text))]);
            if (result.GetValue(json))
                context.Out.WriteLine(JsonSerializer.Serialize(status, ClusterStatusJson.Default.ClusterStatus));
            else
                StatusSummary.Write(Tables.ConsoleFor(context), status, result.GetValue(verbose));
            if (result.GetValue(failIf) is not { } limit || !ClusterHealth.IsAtLeast(status.Health, limit))
                return ExitCode.Ok;

            // The whole message of a cron job: its standard output often goes nowhere.
            context.Error.WriteLine($"s3d: the cluster is {status.Health}: {string.Join(' ', status.Warnings)}".ReplaceLineEndings(" "));
            return ExitCode.Failed;
        }));
        return command;
    }
}
