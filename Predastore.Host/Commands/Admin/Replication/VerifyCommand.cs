using System.CommandLine;
using System.Text.Json;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Replication;
using static Predastore.Http.Admin.Replication.ReplicationText;
using static Predastore.Shards.Plural;

namespace Predastore.Host.Commands.Admin.Replication;

/// <summary><c>s3d admin replication verify</c>. The comparison runs even if nobody waits for it.</summary>
internal static class VerifyCommand
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500), ProgressInterval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RemoteOutageMax = TimeSpan.FromMinutes(1), ClusterOutageMax = TimeSpan.FromMinutes(10);

    public static Command Create(CommandContext context)
    {
        WaitOptions wait = new(
            "Wait for the result. The exit code is 1 if differences remain, a version has failed or no version "
            + "of a non-empty bucket was compared, and 6 if the comparison cannot finish.");
        return wait.Command(
            context, "verify", ReplicationActions.Verify, (waits, seconds) => async (cluster, isJson, check, _, cancel) =>
        {
            var choice = new ReplicationChoice(check.Bucket, check.Remote);
            var client = new AdminClient(context.Time);
            ReplicationReport report = await CompareAsync(check.Repair);
            bool hasFailed = waits && report.Outgoing.Any(IsIncomplete);
            if (waits && check.Repair && report.Outgoing.Sum(one => one.Compared?.Mended) is > 0 and long sent)
            {
                // Only a second comparison proves a repair.
                context.Error.WriteLine($"Repairing {Count(sent, "version")}. A second comparison checks the result.");
                await DrainAsync(StatusAsync, report, seconds, context.Time, cancel);
                report = await CompareAsync(repairs: false);
                hasFailed = report.Outgoing.Any(one => IsIncomplete(one) || one.Compared is { Mended: > 0 });
            }

            if (isJson)
                context.Out.WriteLine(JsonSerializer.Serialize(report, ReplicationActions.Status.Answer));
            else
                ReplicationLines.Status(context.Out, report);
            return hasFailed ? ExitCode.Failed : ExitCode.Ok;

            Task<ReplicationReport> StatusAsync()
                => client.RunAsync(cluster, ReplicationActions.Status, choice, AdminClient.ActionTimeout, cancel);

            async Task<ReplicationReport> CompareAsync(bool repairs)
            {
                ReplicationReport begun = await client.RunAsync(
                    cluster, ReplicationActions.Verify, check with { Repair = repairs },
                    ReplicationCommands.ChangeTimeout, cancel);
                return waits ? await WaitAsync(StatusAsync, begun, seconds, context, cancel) : begun;
            }
        });
    }

    private static bool IsIncomplete(OutgoingReplication one)
        => one.Failed > 0 || one.Compared is { Left: > 0 } or { Unverified: > 0 };

    /// <returns>The first report in which no comparison runs.</returns>
    /// <exception cref="StartupException">The comparison cannot finish now.</exception>
    internal static async Task<ReplicationReport> WaitAsync(
        Func<Task<ReplicationReport>> ask, ReplicationReport report, uint? seconds, CommandContext context,
        CancellationToken cancel)
    {
        TimeProvider time = context.Time;
        DateTimeOffset start = time.GetUtcNow(), lastResponse = start, lastUsable = start, lastProgress = start;
        while (report.Outgoing.Where(one => one.Comparing is not null).ToArray() is [_, ..] open)
        {
            // An entry may cover several buckets, and those that are not paused may still be compared.
            if (open.All(one => one.Paused >= one.Comparing!.Buckets))
                throw Stopped("replication is paused. It continues after 's3d admin replication resume'");
            if (open.Any(one => one.Paused + one.Blocked < one.Comparing!.Buckets))
                lastUsable = lastResponse;
            else if (lastResponse - lastUsable >= RemoteOutageMax
                && open.First(one => one.Blocked > 0) is { Error: { } error } blocked)
                throw Stopped($"{blocked.Remote} cannot be used ({Reason(error).TrimEnd('.')}). It resumes automatically");

            string progress = $"{Count(open.Sum(one => one.Comparing!.Versions), "version")} compared so far";
            if ((time.GetUtcNow() - start).TotalSeconds >= seconds)
                throw Stopped($"it takes more than {seconds} s. It continues, with {progress}");
            if (time.GetUtcNow() - lastProgress >= ProgressInterval)
            {
                lastProgress = time.GetUtcNow();
                context.Error.WriteLine($"The comparison is running, with {progress}.");
            }

            await Task.Delay(PollInterval, time, cancel);
            try
            {
                (report, lastResponse) = (await ask(), time.GetUtcNow());
            }
            catch (StartupException outage)
                when (outage.IsOutage && time.GetUtcNow() - lastResponse < ClusterOutageMax)
            {
                // The comparison survives a restart of the nodes, so the wait does too.
            }
        }

        return report;

        static StartupException Stopped(string why) => new($"the comparison did not finish, because {why}", ExitCode.Refused);
    }

    // Waits until the repairs that the comparison enqueued are sent, or cannot be sent.
    private static async Task DrainAsync(
        Func<Task<ReplicationReport>> ask, ReplicationReport report, uint? seconds, TimeProvider time, CancellationToken cancel)
    {
        DateTimeOffset start = time.GetUtcNow();
        while (report.Outgoing.Any(one => one is { State: "sending" or "listing", Compared: { Mended: > 0, Ended: { } ended } }
            && !(one.CompleteUntil >= ended)))
        {
            if ((time.GetUtcNow() - start).TotalSeconds >= seconds)
                throw new StartupException($"the repairs were not sent within {seconds} s, and continue", ExitCode.Refused);
            await Task.Delay(PollInterval, time, cancel);
            report = await ask();
        }
    }
}
