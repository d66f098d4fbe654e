using System.CommandLine;
using System.Text.Json;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Migration;

namespace Predastore.Host.Commands.Admin.Migration;

/// <summary><c>s3d admin migrate finish</c>. The cluster finishes the migration even if nobody waits for it.</summary>
internal static class MigrationFinishCommand
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500), ProgressInterval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan SourceOutageMax = TimeSpan.FromMinutes(1), ClusterOutageMax = TimeSpan.FromMinutes(10);

    public static Command Create(CommandContext context)
    {
        WaitOptions wait = new(
            "Wait until the migration has finished, and print the report. The exit code is 6 if it cannot finish.");
        return wait.Command(
            context, "finish", MigrationActions.Finish, (waits, seconds) => async (cluster, isJson, finish, _, cancel) =>
        {
            var client = new AdminClient(context.Time);
            var choice = new MigrationChoice(finish.Remote, finish.Buckets);
            MigrationStatus status = await client.RunAsync(
                cluster, MigrationActions.Finish, finish, MigrationCommands.ChangeTimeout, cancel);
            if (!waits)
                return Print(MigrationActions.Finish, status, MigrationLines.Status);
            string? failure = await WaitAsync(() => AskAsync(MigrationActions.Status, choice), status, seconds, context, cancel);
            var first = new ReportRequest(choice.Remote, choice.Buckets);
            MigrationReport report = await MigrationActions.Report.CompleteAsync(
                await AskAsync(MigrationActions.Report, first), first, page => AskAsync(MigrationActions.Report, page));
            Print(MigrationActions.Report, report, MigrationLines.Report);
            if (failure is null && !isJson)
            {
                context.Out.WriteLine(report.Buckets.Any(bucket => bucket.Reclaim is not null)
                    ? "Earlier backups may lack these objects, and the source no longer has them. Make a new backup."
                    : "Earlier backups may lack these objects. Keep the source until a new backup is complete.");
            }

            return failure is null ? ExitCode.Ok : throw new StartupException(failure, ExitCode.Refused);

            Task<TAnswer> AskAsync<T, TAnswer>(AdminContract<T, TAnswer> action, T request)
                => client.RunAsync(cluster, action, request, AdminClient.ActionTimeout, cancel);

            ExitCode Print<T, TAnswer>(AdminContract<T, TAnswer> action, TAnswer answer, Action<CommandContext, TAnswer> show)
            {
                if (isJson)
                    context.Out.WriteLine(JsonSerializer.Serialize(answer, action.Answer));
                else
                    show(context, answer);
                return ExitCode.Ok;
            }
        });
    }

    /// <returns>Null once all migrations that were running at the start are done, else the reason why not.</returns>
    internal static async Task<string?> WaitAsync(
        Func<Task<MigrationStatus>> ask, MigrationStatus status, uint? seconds, CommandContext context, CancellationToken cancel)
    {
        TimeProvider time = context.Time;
        HashSet<string> ours = [.. status.Buckets.Where(bucket => bucket.Phase != MigrationPhases.Cancelled)
            .Select(bucket => bucket.Bucket)];
        if (ours.Count == 0)
            return "the migration was cancelled, so it cannot finish; start a new one with 's3d admin migrate start'";
        long start = time.GetTimestamp(), lastResponse = start, lastUsable = start, lastProgress = start;
        while (true)
        {
            MigratedBucket[] open =
                [.. status.Buckets.Where(bucket => ours.Contains(bucket.Bucket) && bucket.Phase != MigrationPhases.Done)];
            if (open.Length == 0)
                return null;
            if (open.FirstOrDefault(bucket => bucket.Phase == MigrationPhases.Cancelled) is { } cancelled)
                return $"the migration of {cancelled.Bucket} was cancelled";
            if (open.FirstOrDefault(bucket => bucket.Paused) is { } paused)
                return $"the migration of {paused.Bucket} cannot finish. {paused.Error?.TrimEnd('.')}";
            if (open.All(bucket => bucket.Stuck))
                return WhyStuck(open);
            if (open.All(bucket => bucket.Stuck || bucket.Reclaim is { Stopped: true }))
                return "the deletion at the source is stopped; continue it with 's3d admin migrate reclaim'";
            if (status.Space is { Problem: { } full } space && (status.Drives is not null || space.Room == 0))
                return $"the migration cannot finish. {full.TrimEnd('.')}";
            string? error = open.All(bucket => bucket.Stuck || (bucket.Error ?? bucket.Reclaim?.Waits) is not null)
                ? open.Max(bucket => bucket.Error ?? bucket.Reclaim?.Waits)
                : null;
            if (error is null || error.StartsWith(Actors.Metadata.MigrationRow.StoringFailed, StringComparison.Ordinal))
                lastUsable = lastResponse;
            if (time.GetElapsedTime(lastUsable, lastResponse) >= SourceOutageMax)
                return $"the migration cannot finish now. {error} It resumes automatically when the source is back";
            if (time.GetElapsedTime(start).TotalSeconds >= seconds)
            {
                return $"the migration did not finish within {seconds} s, and continues. "
                    + $"{MigrationLines.Progress(status)} {error}".TrimEnd();
            }

            if (time.GetElapsedTime(lastProgress) >= ProgressInterval)
            {
                context.Error.WriteLine($"{MigrationLines.Progress(status)} {error}".TrimEnd());
                lastProgress = time.GetTimestamp();
            }

            await Task.Delay(PollInterval, time, cancel);
            try
            {
                (status, lastResponse) = (await ask(), time.GetTimestamp());
            }
            catch (StartupException outage)
                when (outage.IsOutage && time.GetElapsedTime(lastResponse) < ClusterOutageMax)
            {
                // The migration survives a restart of the nodes, so the wait does too.
            }
        }
    }

    private static string WhyStuck(MigratedBucket[] open)
    {
        long failing = open.Sum(bucket => bucket.Failing), kept = open.Sum(bucket => bucket.Reclaim?.Kept ?? 0);
        long mismatches = open.Sum(bucket => bucket.Reclaim is null ? bucket.Verified?.Mismatches ?? 0 : 0);
        string?[] reasons =
        [
            failing == 0 ? null : $"{failing:N0} of the versions cannot be read from the source. The report says why. "
                + "Fix the source, or skip them with --drop-unreadable",
            mismatches == 0 ? null : $"the verification found mismatches ({mismatches:N0}). The report lists them. "
                + "Repair them and run this command again, or add --accept-mismatches",
            kept == 0 ? null : $"keys could not be deleted at the source ({kept:N0}). The report says why. "
                + "Run this command again later, or leave them there with --accept-mismatches",
        ];
        return $"the migration cannot finish, because {string.Join(". Also, ", reasons.OfType<string>())}";
    }
}
