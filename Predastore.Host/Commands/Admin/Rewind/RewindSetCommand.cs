using System.CommandLine;
using Predastore.Host.Commands.Admin.Identities;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Rewind;
using Predastore.Shards;

namespace Predastore.Host.Commands.Admin.Rewind;

/// <summary><c>s3d admin rewind set</c>. It asks before any change that cannot be taken back at once.</summary>
internal static class RewindSetCommand
{
    public static Command Create(CommandContext context)
    {
        Option<string?> keep = IdentityVerb.Optional("--keep", "The window, like 24h or 7d. 0 turns rewind off.", "TIME");
        Option<bool> locks = CommonOptions.Switch("--lock", "Protect the history from eviction, purging and the root key.");
        Option<bool> unlocks = CommonOptions.Switch("--unlock", "End the lock. This takes effect after one whole window.");
        Option<bool> yes = CommonOptions.Yes();
        return RewindRun.Command(context, RewindActions.Set, [keep, locks, unlocks, yes], (run, change, flags) =>
        {
            bool? locked = (flags.GetValue(locks), flags.GetValue(unlocks)) switch
            {
                (true, true) => throw new StartupException("give either --lock or --unlock", ExitCode.Usage),
                (false, false) => null,
                (var isLock, _) => isLock,
            };
            return SetAsync(
                run, change with { KeepSeconds = SecondsOf(flags.GetValue(keep)), Locked = locked }, flags.GetValue(yes));
        });
    }

    // A bare number is refused: --keep 7, meant as days, would erase the history.
    private static long? SecondsOf(string? text) => text switch
    {
        null => null,
        "0" or "off" => 0,
        _ when DurationText.TryParse(text, out TimeSpan window) && window.Ticks % TimeSpan.TicksPerSecond == 0
            => (long)window.TotalSeconds,
        _ => throw new StartupException(
            $"--keep {text} is not a window; give it with a unit, like 90s, 24h or 7d, or 0 for off", ExitCode.Usage),
    };

    private static async Task SetAsync(RewindRun run, RewindChange change, bool isConfirmed)
    {
        if (change.Default != change is { Bucket: null, BucketId: null })
            throw new StartupException("give either --bucket or --default", ExitCode.Usage);
        RewindStatus before = await run.AskAsync(RewindActions.Status, new(change.Bucket, change.BucketId));
        RewindBucketStatus? bucket = change.Default ? null : before.Buckets[0];
        RewindWindow current = bucket?.Window ?? before.Default, next;
        try
        {
            next = change.ApplyTo(current, before.Default);
        }
        catch (AdminException wrong)
        {
            throw new StartupException(wrong.Message, ExitCode.Usage);
        }

        if (Risks(current, next, change).ToList() is { Count: > 0 } risks)
        {
            string subject = bucket is null ? "all buckets that follow the default" : $"bucket {bucket.Name}";
            await run.ConfirmAsync([$"The window of {subject} changes from {current} to {next}.", .. risks], isConfirmed);
        }

        RewindStatus after = await run.AskAsync(RewindActions.Set, change with { BucketId = bucket?.Id });
        run.Print(RewindActions.Set, await run.AllPagesAsync(after, new RewindStatusRequest()), RewindLines.Status);
    }

    private static IEnumerable<string> Risks(RewindWindow current, RewindWindow next, RewindChange change)
    {
        bool shortens = next.KeepSeconds < current.KeepSeconds;
        if (shortens)
            yield return $"{(next.KeepSeconds == 0 ? "All" : "Older")} history is permanently erased, including deleted buckets.";
        if (change.OverrideLock)
            yield return "The lock is overridden, so the change takes effect at once." + (next.Locked ? "" : " If the disks "
                + "are short of space, history is then evicted, including the originals of overwritten objects. "
                + "Restore first: a restore needs no override, and works on full disks.");
        else if (current.Locked && (shortens || !next.Locked))
            yield return "Because of the lock, the change takes effect only after one whole window."
                + (change.Default ? " New buckets get the new default at once." : "");
        if (next.Locked && (!current.Locked || next.KeepSeconds > current.KeepSeconds))
        {
            yield return "A locked history cannot be purged and is never evicted, so uploads fail if it fills the disks. "
                + "Unlocking takes one whole window.";
        }
    }
}
