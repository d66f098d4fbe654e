using Predastore.Host.Config;

namespace Predastore.Host.Backups;

/// <summary>
/// A backup copies the data that its metadata snapshot refers to, and clients may delete that data meanwhile. So the nodes hold
/// back garbage collection for the whole backup. The hold is a lease, which expires if the backup dies.
/// </summary>
internal static class BackupLease
{
    private static readonly TimeSpan RenewInterval = TimeSpan.FromSeconds(20);

    /// <summary>Acquires, renews or releases a hold. Returns the reason if that failed, and otherwise null.</summary>
    public delegate Task<string?> Hold(Guid id, bool release, CancellationToken cancel);

    public static async Task<T> RunAsync<T>(
        Hold hold, Func<CancellationToken, Task<T>> backup, Action<string> warn, TimeProvider time, CancellationToken cancel)
    {
        // The hold starts before the snapshot, or data that the snapshot refers to could be collected in between.
        var id = Guid.NewGuid();
        if (await hold(id, release: false, cancel) is { } why)
            throw new StartupException($"no node can start a backup ({why})", ExitCode.Unreachable);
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
                    warn($"cannot renew the backup's hold on garbage collection ({fault}); retrying");
                held = fault is null;
            }
        }

        // A refusal must neither stop the renewals nor fail a backup that has finished.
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
