using Predastore.Host.Config;
using Predastore.Http.Admin.Backups;

namespace Predastore.Host.Features.Backups;

/// <summary>
/// A backup copies the data that its metadata snapshot refers to, and clients may delete that data meanwhile. So the nodes keep
/// that data for the whole backup. The hold is a lease, which expires if the backup dies.
/// </summary>
/// <param name="send">Acquires, renews or releases a hold. Returns the reason if that failed, and otherwise null.</param>
/// <param name="warn">Is told of a failed renewal.</param>
/// <param name="time">The clock of the renewals.</param>
internal sealed class BackupLease(Func<BackupHold, CancellationToken, Task<string?>> send, Action<string> warn, TimeProvider time)
{
    private static readonly TimeSpan RenewInterval = TimeSpan.FromSeconds(20);

    private volatile BackupHold? _hold;

    public async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> backup, CancellationToken cancel)
    {
        await AcquireAsync(cancel);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Task holding = RenewAsync(ending.Token);
        try
        {
            return await backup(ending.Token);
        }
        finally
        {
            await ending.CancelAsync();
            await holding.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await TryAsync(_hold! with { Release = true }, CancellationToken.None);
            _hold = null;
        }
    }

    /// <summary>Call it before each snapshot. A backup that starts over needs a new hold: the old one is too narrow.</summary>
    public async Task WidenAsync(CancellationToken cancel)
    {
        if (_hold is not { SnapshotIndex: not null } narrowed)
            return;
        await TryAsync(narrowed with { Release = true }, cancel);
        await AcquireAsync(cancel);
    }

    /// <summary>Lets the nodes collect data that is newer than the snapshot.</summary>
    public Task NarrowAsync(ulong snapshotIndex, CancellationToken cancel)
        => _hold is { } hold ? TryAsync(_hold = hold with { SnapshotIndex = snapshotIndex }, cancel) : Task.CompletedTask;

    // The hold starts before the snapshot, or data that the snapshot refers to could be collected in between.
    private async Task AcquireAsync(CancellationToken cancel)
    {
        if (await send(_hold = new BackupHold(Guid.NewGuid(), Release: false), cancel) is { } why)
            throw new StartupException($"no node can start a backup ({why})", ExitCode.Unreachable);
    }

    private async Task RenewAsync(CancellationToken cancel)
    {
        using var timer = new PeriodicTimer(RenewInterval, time);
        for (bool held = true; await timer.WaitForNextTickAsync(cancel);)
        {
            string? fault = await TryAsync(_hold!, cancel);
            if (held && fault is not null)
                warn($"cannot renew the backup's hold on garbage collection ({fault}); retrying");
            held = fault is null;
        }
    }

    // A refusal must neither stop the renewals nor fail a backup that has finished.
    private async Task<string?> TryAsync(BackupHold hold, CancellationToken cancel)
    {
        try
        {
            return await send(hold, cancel);
        }
        catch (StartupException refused)
        {
            return refused.Message;
        }
    }
}
