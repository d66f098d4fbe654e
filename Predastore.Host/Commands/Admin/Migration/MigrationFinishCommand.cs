using System.CommandLine;
using System.Text.Json;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Migration;

namespace Predastore.Host.Commands.Admin.Migration;

/// <summary><c>s3d admin move finish</c>. The cluster ends the move also if nobody waits for it.</summary>
internal static class MigrationFinishCommand
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500), Telling = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PatienceWithStore = TimeSpan.FromMinutes(1), PatienceWithCluster = TimeSpan.FromMinutes(10);

    public static Command Create(CommandContext context)
    {
        var which = new MigrationFlags();
        Option<bool> wait = MigrationFlags.Switch("--wait", "Wait for the end, and print the report. Fail if the move cannot end.");
        Option<bool> drop = new("--drop-unreadable") { Description = "Give up the versions that the old store does not send." };
        Option<bool> accept = MigrationFlags.Switch("--accept-mismatches", "End although the verification reports mismatches.");
        Option<uint?> timeout = new("--timeout") { Description = "With --wait: fail after this time.", HelpName = "SECONDS" };
        Option<bool> json = new("--json") { Description = "Print the answer as JSON." };
        var command = new Command("finish", MigrationActions.Finish.Description)
        {
            which.Remote, which.Buckets, wait, drop, accept, timeout, json,
        };
        var target = new TargetOptions();
        target.AddTo(command);
        command.SetAction((flags, cancel) => CommandLine.GuardAsync(context, async () =>
        {
            if (flags.GetValue(timeout) is not null && !flags.GetValue(wait))
                throw new StartupException("--timeout is for --wait; add that, or leave it out", ExitCode.Usage);
            StatusTarget whom = target.Read(flags, context);
            var client = new AdminClient(context.Time);
            var choice = new MigrationChoice(flags.GetValue(which.Remote), flags.GetValue(which.Buckets));
            var finish = new MigrationFinish(choice.Remote, choice.Buckets, flags.GetValue(drop))
            {
                AcceptMismatches = flags.GetValue(accept),
            };
            MigrationStatus status = await client.RunAsync(whom, MigrationActions.Finish, finish, MigrationCommands.ChangeTimeout, cancel);
            if (!flags.GetValue(wait))
                return Print(MigrationActions.Finish, status, MigrationLines.Status);
            string? failure = await WaitAsync(
                () => AskAsync(MigrationActions.Status, choice), status, flags.GetValue(timeout), context, cancel);
            MigrationReport report = await MigrationCommands.WholeReportAsync(
                page => AskAsync(MigrationActions.Report, page), new ReportRequest(choice.Remote, choice.Buckets));
            Print(MigrationActions.Report, report, MigrationLines.Report);
            if (failure is null && !flags.GetValue(json))
                context.Out.WriteLine("Earlier backups may lack these objects. Keep the source until a new backup is complete.");
            return failure is null ? ExitCode.Ok : throw new StartupException(failure, ExitCode.Refused);

            Task<TAnswer> AskAsync<T, TAnswer>(AdminContract<T, TAnswer> action, T request)
                => client.RunAsync(whom, action, request, AdminClient.ActionTimeout, cancel);

            ExitCode Print<T, TAnswer>(AdminContract<T, TAnswer> action, TAnswer answer, Action<CommandContext, TAnswer> show)
            {
                if (flags.GetValue(json))
                    context.Out.WriteLine(JsonSerializer.Serialize(answer, action.Answer));
                else
                    show(context, answer);
                return ExitCode.Ok;
            }
        }));
        return command;
    }

    /// <returns>Null if all moves that ran at first are done, else why they are not.</returns>
    internal static async Task<string?> WaitAsync(
        Func<Task<MigrationStatus>> ask, MigrationStatus status, uint? seconds, CommandContext context, CancellationToken cancel)
    {
        TimeProvider time = context.Time;
        HashSet<string> ours = [.. status.Buckets.Where(bucket => bucket.Phase != "cancelled").Select(bucket => bucket.Bucket)];
        if (ours.Count == 0)
            return "the move was cancelled, so it cannot finish; 's3d admin move start' begins another";
        long began = time.GetTimestamp(), answered = began, usable = began, told = began;
        while (true)
        {
            MigratedBucket[] open = [.. status.Buckets.Where(bucket => ours.Contains(bucket.Bucket) && bucket.Phase != "done")];
            if (open.Length == 0)
                return null;
            if (open.FirstOrDefault(bucket => bucket.Phase == "cancelled") is { } cancelled)
                return $"somebody has cancelled the move of {cancelled.Bucket}";
            if (open.All(bucket => bucket.Stuck))
                return WhyStuck(open);
            string? error = open.All(bucket => bucket.Stuck || bucket.Error is not null)
                ? open.Max(bucket => bucket.Error)
                : null;
            usable = error is null ? answered : usable;
            if (time.GetElapsedTime(usable, answered) >= PatienceWithStore)
                return $"the move cannot end now. {error} The move goes on by itself when the old store is back";
            if (time.GetElapsedTime(began).TotalSeconds >= seconds)
                return $"the move has not ended within {seconds} s, and goes on. {MigrationLines.Progress(status)} {error}".TrimEnd();
            if (time.GetElapsedTime(told) >= Telling)
            {
                context.Error.WriteLine($"{MigrationLines.Progress(status)} {error}".TrimEnd());
                told = time.GetTimestamp();
            }

            await Task.Delay(Pause, time, cancel);
            try
            {
                (status, answered) = (await ask(), time.GetTimestamp());
            }
            catch (StartupException away)
                when (away.ExitCode == ExitCode.Unreachable && time.GetElapsedTime(answered) < PatienceWithCluster)
            {
                // The move survives a restart of the nodes, so the wait does too.
            }
        }
    }

    private static string WhyStuck(MigratedBucket[] open)
    {
        long failing = open.Sum(bucket => bucket.Failing), mismatches = open.Sum(bucket => bucket.Verified?.Mismatches ?? 0);
        string unreadable = $"the old store does not send {failing:N0} of the versions. The report says why. "
            + "Mend that, or give them up with --drop-unreadable";
        string different = $"the verification has found mismatches ({mismatches:N0}). The report names them. "
            + "Repair them and run this command again, or add --accept-mismatches";
        return "the move cannot end, because "
            + (mismatches == 0 ? unreadable : failing == 0 ? different : $"{unreadable}. Also, {different}");
    }
}
