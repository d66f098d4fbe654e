using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Storages;

namespace Predastore.Host.Client;

/// <summary>Finds the number of a node or a disk for a command. It asks the cluster only for a name, and at most once.</summary>
internal sealed class NameLookup(StatusTarget target, TimeProvider time, CancellationToken cancel)
{
    private ClusterStatus? _status;
    private StorageList? _disks;

    /// <exception cref="StartupException">The name fits no node or several, or the cluster does not respond.</exception>
    public async Task<uint> NodeAsync(NumberOrName given)
    {
        if (given.Number is { } number)
            return number;
        _status ??= await ListAsync(given, new StatusClient(time).GetAsync(target, cancel));
        return given.NodeAmong(_status.Nodes.Select(node => new Named(node.Node, node.Name)));
    }

    /// <exception cref="StartupException">The name fits no disk or several, or the cluster does not respond.</exception>
    public async Task<uint> DiskAsync(NumberOrName given)
    {
        if (given.Number is { } number)
            return number;
        _disks ??= await ListAsync(
            given, new AdminClient(time).RunAsync(target, StorageActions.List, new(), AdminClient.ActionTimeout, cancel));
        if (_disks.Storages.Any(disk => disk.Name is null))
        {
            throw new StartupException($"{given.Option}: the node is too old to know the names of disks; give the ID that "
                + "'s3d admin disk list' shows", ExitCode.Usage);
        }

        // A new disk may have the directory of a removed one.
        return given.DiskAmong(
            _disks.Storages.Where(disk => disk.State != DiskStates.Removed).Select(disk => new Named(disk.Id, disk.Name!)));
    }

    private static async Task<T> ListAsync<T>(NumberOrName given, Task<T> list)
    {
        try
        {
            return await list;
        }
        catch (StartupException error)
        {
            throw new StartupException($"cannot look up the name of {given.Option}: {error.Message}", error.ExitCode);
        }
    }
}
