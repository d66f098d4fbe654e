using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Events;
using Predastore.Shards;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin events</c>: the targets that buckets send events to, and what waits for them.</summary>
internal static class EventCommands
{
    public static Command Create(CommandContext context)
    {
        Option<string> name = new("--name") { Description = "The name of the target.", HelpName = "NAME", Required = true };
        Option<bool> force = new("--force") { Description = "Remove the target even if buckets use it, and drop its queued events." };
        Option<int> limit = new("--limit") { Description = "How many events to show, up to 1,000.", HelpName = "N", DefaultValueFactory = _ => 20 };
        Option<string> since = new("--since") { Description = "Also resend the events that were delivered since this time: an age such as 90m or 2h, or a time such as 2027-01-31T12:00Z.", HelpName = "WHEN" };
        Option<ulong> through = new("--through") { Description = "The number of the last event to drop, as shown by 'events waiting'.", HelpName = "N", Required = true };
        Option<string> only = new("--name") { Description = "Resume only this target.", HelpName = "NAME" };
        return new("events", "Manage the targets of bucket event notifications, and their queues.")
        {
            new AdminVerb<NoArguments, TargetList>(EventActions.List) { Read = _ => new NoArguments(), Show = ShowTargets }
                .Create(context),
            EventTargetCommand.Create(context, name),
            Change(EventActions.Remove, force),
            Change(EventActions.Test),
            Verb(EventActions.Waiting, ShowWaiting, name, limit),
            Change(EventActions.Resend, since),
            Change(EventActions.Skip, through),
            new AdminVerb<EventRequest, EventAnswer>(EventActions.Resume)
            {
                Options = [only], Read = flags => new EventRequest(flags.GetValue(only)), Show = (console, answer) => console.WriteLine(answer.Message),
            }.Create(context),
        };

        Command Change(AdminContract<EventRequest, EventAnswer> action, params Option[] more)
            => Verb(action, (console, answer) => console.WriteLine(answer.Message), [name, .. more]);

        Command Verb<T>(AdminContract<EventRequest, T> action, Action<IAnsiConsole, T> show, params Option[] options)
            => new AdminVerb<EventRequest, T>(action)
            {
                Options = options,
                Read = flags => new EventRequest(flags.GetValue(name), flags.GetValue(force), flags.GetValue(limit), TimeOf(flags.GetValue(since), context.Time), flags.GetValue(through)),
                Show = show,
            }.Create(context);
    }

    private static DateTimeOffset? TimeOf(string? text, TimeProvider time)
    {
        if (text is null)
            return null;
        return TimeText.TryParseSince(text, time.GetUtcNow(), out DateTimeOffset moment)
            ? moment
            : throw new StartupException($"--since must be an age such as 90m or 2h, or a time such as 2027-01-31T12:00Z, and not '{text}'", ExitCode.Usage);
    }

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
