using Predastore.Actors.Nodes.Wire;
using Predastore.Actors.Stores;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Nodes;

/// <content>Each disk is opened by tries of its own, so a disk that fails or hangs delays no other.</content>
internal sealed partial class NodeDisks
{
    // Between two tries to open a disk anew.
    private static readonly TimeSpan ReopenInterval = TimeSpan.FromSeconds(15);

    // Between two tries to start its actors.
    private static readonly TimeSpan RestartInterval = TimeSpan.FromSeconds(1);

    // Between two looks for a disk that is not there.
    private static readonly TimeSpan AbsentInterval = TimeSpan.FromSeconds(2);

    // How long a node that has one disk open waits for the others before it says that it is ready.
    private static readonly TimeSpan StragglersMax = TimeSpan.FromSeconds(10);

    private (DiskFinder Finder, Guid Id, Registrar Registrar)? _cluster;

    /// <summary>
    /// Registers each disk with the cluster and opens it. The node goes on without those that fail, and takes them later.
    /// </summary>
    /// <exception cref="NodeRefusedException">No disk works, or the cluster refuses an empty one.</exception>
    public async Task OpenAsync(Guid clusterId, Registrar registrar)
    {
        Dictionary<uint, Task<Exception?>> firsts;
        lock (_opened)
        {
            _cluster = (opener.FinderOf(clusterId), clusterId, registrar);
            firsts = Ids.Order().ToDictionary(id => id, id => Begin(TriesOf(id)));
        }

        await foreach (Task<Exception?> first in Task.WhenEach(firsts.Values).WithCancellation(stopping).ConfigureAwait(false))
        {
            if (await first.ConfigureAwait(false) is null)
                break;
        }

        await Task.WhenAny(Task.WhenAll(firsts.Values).WaitAsync(StragglersMax, stopping)).ConfigureAwait(false);
        stopping.ThrowIfCancellationRequested();
        Exception[] errors = [.. firsts.Values.Select(first => first.IsCompleted ? first.Result : null).OfType<Exception>()];
        if (errors.OfType<NodeRefusedException>().FirstOrDefault() is { } refused)
            throw refused;
        if (errors is [{ } error, ..] && errors.Length == firsts.Count)
            throw new NodeRefusedException(
                errors.Length == 1 ? error.Message : $"none of its disks works. {error.Message}", error);
        lock (_opened)
        {
            foreach (uint id in firsts.Keys.Where(id => !_opened.ContainsKey(id) && !HasFailed(id)))
                Fail(TriesOf(id), "it has not opened yet: the disk hangs, or its index is being rebuilt or moved");
        }
    }

    /// <inheritdoc cref="DiskChanges.Take"/>
    public bool Add(IReadOnlyCollection<DiskPath> paths)
    {
        lock (_opened)
        {
            // The roles of a node are fixed when it starts.
            if (opener.Paths.Count == 0)
                return paths.Count == 0;
            foreach (DiskPath path in paths.Where(
                path => opener.Paths.Values.All(old => old.Id != path.Id && old.Folder != path.Folder)))
            {
                DiskTries tries = _tries[path.Id] = new DiskTries(path.Id, TimeProvider.System) { IsAdded = true };
                opener.Paths.Replace(opener.Paths.Append(new(path.Id, path)));
                Log.DiskAdded(log, path.Id, path.Folder);
                if (_cluster is not null)
                    _ = Begin(tries);
                RunJobOf(path.Id);
            }

            return opener.Paths.Values.ToHashSet().SetEquals(paths);
        }
    }

    public RenewReply Renew(RenewRequest request)
    {
        uint id = request.StorageId;
        if (!opener.Paths.ContainsKey(id))
            return new RenewReply { Failure = "its node does not have it. Start that node with the disk" };
        lock (_opened)
        {
            bool serves = _opened.GetValueOrDefault(id) is { Store.Vanished: null };
            DiskTries tries = TriesOf(id);
            if (request.Begins && !serves)
                tries.Renew();
            return new RenewReply
            {
                Serves = serves && !HasFailed(id),
                Renewing = tries.IsRenewing,
                Failure = FailureOf(id) ?? "it has not opened yet"
            };
        }
    }

    // Returns what the first try has met, or null once the disk serves.
    private Task<Exception?> Begin(DiskTries tries)
    {
        var first = new TaskCompletionSource<Exception?>(TaskCreationOptions.RunContinuationsAsynchronously);
        service.Expect(tries.StorageId);
        if (opener.IsNew(tries.StorageId))
            tries.Renew();
        RunAside(() => BringBackAsync(tries, renews => JoinAsync(tries, renews, gone: null), first));
        return first.Task;
    }

    // Meanwhile readers compute the shards of this disk from parity. Shards that the rebuilt index does not find are healed
    // afterwards.
    private async Task ReopenAsync(uint storageId, StoreTrouble trouble)
    {
        OpenDisk? disk;
        lock (_opened)
        {
            if (!_opened.Remove(storageId, out disk))
                return;
        }

        DiskTries tries = TriesOf(storageId);
        if (trouble.Vanished)
            Fail(tries, Vanished(trouble.Why, storageId));
        service.Withdraw(storageId);
        try
        {
            Task closing = CloseOwnAsync();
            await Task.WhenAny(closing.WaitAsync(DiskDeadlines.Hung, stopping)).ConfigureAwait(false);
            if (!closing.IsCompleted && !stopping.IsCancellationRequested)
                Fail(tries, $"it cannot be closed, because the drive that was at {disk.Folder} hangs. {OpenDisk.WhileCallsHang}");
            await closing.ConfigureAwait(false);
        }
        catch (Exception error) when (!stopping.IsCancellationRequested)
        {
            Fail(tries, $"it could not be closed: {error.Message}");
        }

        scrubs.Forget(storageId);
        await BringBackAsync(tries, async renews =>
        {
            string? gone = trouble.Vanished ? trouble.Why : await opener.WhyGoneAsync(disk.Folder).ConfigureAwait(false);
            return gone is null
                ? await disk.Queue.Call(() => opener.OpenAnew(disk, trouble)).ConfigureAwait(false)
                : await JoinAsync(tries, renews, gone).ConfigureAwait(false);
        }).ConfigureAwait(false);

        async Task CloseOwnAsync()
        {
            await disk.StopAsync(stopping).ConfigureAwait(false);
            await disk.Queue.Call(disk.Store.Dispose).ConfigureAwait(false);
        }
    }

    private async Task<OpenDisk> JoinAsync(DiskTries tries, bool renews, string? gone)
    {
        opener.Drives.Recall(tries.StorageId);
        if (opener.WhyFenced(tries.StorageId) is { } fence)
            throw new DiskAbsentException(fence);
        (DiskFinder finder, Guid clusterId, Registrar registrar) = _cluster!.Value;
        finder.Release(tries.StorageId);
        DiskPath path = await finder.ClaimAsync(tries.StorageId, stopping).ConfigureAwait(false);
        try
        {
            // A disk may also vanish before its store has opened.
            gone ??= await opener.WhyGoneAsync(path.Folder).ConfigureAwait(false);
            string? vanished = gone is null ? null : Vanished(gone, tries.StorageId);
            if (!renews
                && await opener.WhyAbsentAsync(tries, path, vanished, registrar, stopping).ConfigureAwait(false) is { } why)
                throw new DiskAbsentException(why);
            return await opener.JoinAsync(clusterId, tries.StorageId, path, renews, registrar, stopping).ConfigureAwait(false);
        }
        catch
        {
            finder.Release(tries.StorageId);
            throw;
        }
    }

    private static string Vanished(string why, uint storageId)
        => $"{why}, so the disk disappeared while the node was running: mount it again. "
            + "If it is lost, mount an empty one in its place, "
            + $"or run 's3d admin disk renew --id {storageId}' to use the directory as it is";

    // Tries to open a disk until that succeeds, and then starts its actors.
    private async Task BringBackAsync(
        DiskTries tries, Func<bool, Task<OpenDisk>> open, TaskCompletionSource<Exception?>? first = null)
    {
        while (true)
        {
            stopping.ThrowIfCancellationRequested();
            try
            {
                Take(tries, await open(tries.Begin()).ConfigureAwait(false));
                break;
            }
            catch (Exception error) when (!stopping.IsCancellationRequested)
            {
                // Readers may still have the old index open, or the disk may still be away.
                Fail(tries, error.Message);
                tries.End(serves: false);
                first?.TrySetResult(error);
                await tries.PauseAsync(error is DiskAbsentException ? AbsentInterval : ReopenInterval, stopping)
                    .ConfigureAwait(false);
            }
        }

        while (!TryStartActors(tries.StorageId))
            await Task.Delay(RestartInterval, stopping).ConfigureAwait(false);
        first?.TrySetResult(null);
    }

    private void Take(DiskTries tries, OpenDisk disk)
    {
        lock (_opened)
        {
            if (!stopping.IsCancellationRequested)
            {
                _opened[tries.StorageId] = disk;
                if (tries.Failure is not null)
                    Log.InService(log, tries.StorageId, disk.Folder);
                (tries.Failure, tries.LastFolder) = (null, disk.Folder);
                tries.End(serves: true);
                return;
            }
        }

        // The node may have closed its disks already.
        disk.Store.Dispose();
        throw new OperationCanceledException(stopping);
    }

    private void Fail(DiskTries tries, string why)
    {
        service.Withdraw(tries.StorageId);
        if (tries.Failure != why)
            Log.OutOfService(log, tries.StorageId, why);
        tries.Failure = why;
    }

    private bool TryStartActors(uint storageId)
    {
        try
        {
            StartActors();
            return true;
        }
        catch (Exception error)
        {
            // Either the system is ending, and the next one starts all disks. Or the previous actor has ended, and its name is
            // not free yet.
            Log.NotReopened(log, storageId, error.Message);
            return false;
        }
    }
}
