using System.CommandLine;
using Predastore.Host.Backups;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Backups;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin backup status</c>, <c>resume</c> and <c>accept</c>: scheduled backups.</summary>
internal static class ScheduleCommands
{
    public static IEnumerable<Command> Create(CommandContext context) =>
    [
        new AdminVerb<NoArguments, BackupSchedule>(BackupActions.Status)
        {
            Read = _ => new NoArguments(), Show = Show,
            Exit = schedule => BackupWatch.WarningOf(schedule) is null ? ExitCode.Ok : ExitCode.Failed,
        }.Create(context),
        new AdminVerb<NoArguments,
            BackupSchedule>(BackupActions.Resume) { Read = _ => new NoArguments(), Show = Show }.Create(context),
        new AdminVerb<NoArguments, BackupSchedule>(BackupActions.Accept)
        {
            Read = _ => new NoArguments(),
            Show = (console, schedule) => console.WriteLine(
                $"The schedule uses what is at {schedule.Repository} now. 's3d admin backup status' shows its next backup."),
        }.Create(context),
    ];

    private static void Show(IAnsiConsole console, BackupSchedule schedule)
    {
        if (schedule.Repository is null)
        {
            console.WriteLine("The cluster makes no backups by itself. Add [backup] to the cluster file, and restart the nodes.");
            return;
        }

        console.WriteLine($"The cluster backs itself up to {schedule.Repository}.");
        console.WriteLine(
            schedule.LastGood is { } good
                ? $"The last good backup is of {good:yyyy-MM-dd HH:mm:ss} UTC."
                : "It has no good backup yet.");
        if (schedule.State is BackupSchedule.On or BackupSchedule.Overdue)
            console.WriteLine($"The next one is due at {schedule.Due:yyyy-MM-dd HH:mm} UTC.");
        if (BackupWatch.WarningOf(schedule) is { } warning)
            console.MarkupLineInterpolated($"[yellow]! {warning}[/]");
    }
}
