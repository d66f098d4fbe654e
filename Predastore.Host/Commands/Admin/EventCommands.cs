using System.CommandLine;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Events;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin events</c>: the targets that buckets send events to, and what waits for them.</summary>
internal static class EventCommands
{
    public static Command Create(CommandContext context)
        => new("events", "Manage the targets of bucket event notifications, and their queues.")
        {
            context.Verb(EventActions.List, ShowTargets),
            context.Verb(EventActions.Set, Show),
            context.Verb(EventActions.Remove, Show),
            context.Verb(EventActions.Test, Show),
            context.Verb(EventActions.Waiting, ShowWaiting),
            context.Verb(EventActions.Resend, Show),
            context.Verb(EventActions.Skip, Show),
            context.Verb(EventActions.Resume, Show),
        };

    private static void Show(IAnsiConsole console, EventAnswer answer) => console.WriteLine(answer.Message);

    private static void ShowTargets(IAnsiConsole console, TargetList list)
    {
        if (list.Targets.Count == 0)
        {
            console.WriteLine("There are no event targets. Add one with 's3d admin events set'.");
            return;
        }

        Table table = Tables.New("Target", "Address", "Topic", "Waiting", "Since", "Sent", "Dropped");
        foreach (TargetStatus one in list.Targets)
            Tables.Row(table, one.Target.Name!, one.Target.Address!, one.Target.Topic ?? "", $"{one.Waiting:N0}", $"{one.Oldest:u}", $"{one.Sent:N0}", $"{one.Dropped:N0}");
        console.Write(table);
        console.WriteLine($"Notification rules refer to a target by an ARN that ends in its name: {list.Targets[0].Arn}");
        foreach (TargetStatus one in list.Targets.Where(one => one.LastError is not null))
        {
            string text = one.Paused ? $"{one.Target.Name} is paused after a restore: run 's3d admin events resume'." : $"The last delivery to {one.Target.Name} failed: {one.LastError}";
            console.MarkupLineInterpolated($"[yellow]! {text}[/]");
        }
    }

    // Users choose keys, and a key must not steer the operator's terminal.
    private static void ShowWaiting(IAnsiConsole console, WaitingEvents waiting)
    {
        Table table = Tables.New("Number", "Time", "Event", "Bucket").AddColumn("Key");
        foreach (WaitingEvent one in waiting.Events)
            Tables.Row(table, $"{one.Number}", $"{one.Time:u}", one.Name, one.Bucket, string.Concat(one.Key.Select(letter => char.IsControl(letter) ? '?' : letter)));
        console.Write(waiting.Events.Count > 0 ? table : new Text("No events are waiting.\n"));
    }
}
