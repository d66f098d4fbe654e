using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Features.Backups;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Backups;
using Predastore.Shards;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin backup status</c>, <c>resume</c> and <c>accept</c>: scheduled backups.</summary>
internal static class ScheduleCommands
{
    public static IEnumerable<Command> Create(CommandContext context) =>
    [
        new BackupScheduleCommand().Create(context),
        context.Verb(BackupActions.Status, Show, verb => verb with
        {
            Exit = schedule => BackupFeature.WarningsOf(schedule).Any() ? ExitCode.Failed : ExitCode.Ok,
        }),
        context.Verb(BackupActions.Resume, Show),
        context.Verb(BackupActions.Accept, (console, schedule) => console.WriteLine(
            $"Accepted the repository at {schedule.Repository}. 's3d admin backup status' shows the next backup.")),
    ];

    public static void Show(IAnsiConsole console, BackupSchedule schedule)
    {
        if (schedule.Repository is null)
        {
            console.WriteLine("No backups are scheduled. Schedule them with 's3d admin backup schedule'.");
            return;
        }

        console.WriteLine($"Scheduled backups go to {schedule.Repository}.");
        console.WriteLine(
            schedule.LastGood is { } good
                ? $"The last good backup is from {TimeText.Format(good)}."
                : "There is no good backup yet.");
        if (schedule.NewerManual is { } manual)
            console.WriteLine($"The repository has a newer snapshot from {TimeText.Format(manual)}.");
        if (schedule is { State: BackupSchedule.On or BackupSchedule.Overdue, Due: { } due })
            console.WriteLine($"The next backup is due at {TimeText.FormatMinute(due)}.");
        foreach (string warning in BackupFeature.WarningsOf(schedule))
            console.MarkupLineInterpolated($"[yellow]! {warning}[/]");
    }
}
