using Predastore.Host.Config;

namespace Predastore.Host.Backups;

/// <summary>Keeps deleted data on the disks while a backup runs.</summary>
internal static class BackupLease
{
    private static readonly TimeSpan RenewInterval = TimeSpan.FromSeconds(20);

    /// <summary>Begins, renews or ends a hold, and returns why it failed.</summary>
    public delegate Task<string?> Hold(Guid id, bool release, CancellationToken cancel);

    public static async Task<T> RunAsync<T>(
        Hold hold, Func<CancellationToken, Task<T>> backup, Action<string> warn, TimeProvider time, CancellationToken cancel)
    {
        // The hold begins before the snapshot, or data that the snapshot names could go in between.
        var id = Guid.NewGuid();
        if (await hold(id, release: false, cancel) is { } why)
            throw new StartupException($"no node can begin a backup ({why})", ExitCode.Unreachable);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Task holding = RenewAsync();
        try
        {
            return await backup(ending.Token);
        }
        finally
        {
            await ending.CancelAsync();
            await holding.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await TryAsync(release: true, CancellationToken.None);
        }

        async Task RenewAsync()
        {
            using var timer = new PeriodicTimer(RenewInterval, time);
            for (bool held = true; await timer.WaitForNextTickAsync(ending.Token);)
            {
                string? fault = await TryAsync(release: false, ending.Token);
                if (held && fault is not null)
                    warn($"no node keeps deleted data for the backup now ({fault}); s3d goes on asking");
                held = fault is null;
            }
        }

        // A refusal must end neither the renewals nor a backup that is finished.
        async Task<string?> TryAsync(bool release, CancellationToken token)
        {
            try
            {
                return await hold(id, release, token);
            }
            catch (StartupException refused)
            {
                return refused.Message;
            }
        }
    }
}
