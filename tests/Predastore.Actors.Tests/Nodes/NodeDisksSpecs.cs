using Predastore.Actors.Nodes;
using Predastore.Actors.Tests.Hosting;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Nodes;

[Trait("Tier", "Full")]
public sealed class NodeDisksSpecs : IAsyncLifetime, IDisposable
{
    private static readonly uint[] Ids = [101, 102, 103, 104];

    private readonly TemporaryFolder _temp = new();
    private readonly LoopbackCluster _cluster = new(1);
    private readonly FaultDisk _disk = new(new FileDisk());
    private ClusterNode? _node;

    private ClusterNode Node => _node!;

    public async Task InitializeAsync()
    {
        await RestartAsync();
        await _cluster.Eventually(() => Node.IsReady, () => $"the node is not ready: {Node.Completion.Exception?.Message}");
    }

    public async Task DisposeAsync()
    {
        await Node.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    public void Dispose() => _temp.Dispose();

    [Fact]
    public async Task Node_should_go_on_without_a_disk_that_is_foreign_or_hangs_and_refuse_only_if_none_works()
    {
        var released = new TaskCompletionSource();
        await RestartAsync(() =>
        {
            MakeForeign(102);
            Swap(103, 104);
            _disk.Fault = call => call.Path.StartsWith(Folder(101), StringComparison.Ordinal) && !released.Task.Wait(60_000)
                ? new IOException("it hangs")
                : null;
        });
        await OpenAsync(103, 104);
        Assert.Equal((Folder(104), Folder(103)), (Node.Disks.FolderOf(103), Node.Disks.FolderOf(104)));
        released.SetResult();
        await OpenAsync(101, 103, 104);
        await _cluster.Eventually(() => Node.IsReady, () => "the node is not ready");
        Assert.Contains("belongs to cluster", Node.Disks.Report().Single(disk => disk.Id == 102).Failure);

        await RestartAsync(() => Array.ForEach(Ids, MakeForeign));
        Exception refused = await Assert.ThrowsAsync<NodeRefusedException>(
            () => Node.Completion.WaitAsync(LoopbackCluster.Patience));
        Assert.StartsWith("none of its disks works", refused.Message);
    }

    [Fact]
    public async Task Running_node_should_take_a_new_entry_and_an_empty_folder_only_on_request()
    {
        DiskPath[] paths = [.. Ids.Append(105u).Select(id => new DiskPath(id, Folder(id)))];
        Assert.True(Node.DiskChanges.Take(paths));
        await OpenAsync(101, 102, 103, 104, 105);
        Assert.False(Node.DiskChanges.Take(paths[1..]));
        Assert.Contains("in service", await Node.DiskChanges.RenewAsync(1, 101, default));

        Directory.Move(Folder(101), Folder(999));
        await _cluster.Eventually(() => Node.Disks.HasFailed(101), () => "the disk has not failed");
        Directory.CreateDirectory(Path.Combine(Folder(101), "index"));
        Assert.Contains("no identity file", await Node.DiskChanges.RenewAsync(1, 101, default));
        Assert.False(File.Exists(Path.Combine(Folder(101), IdentityFile.Name)));

        Directory.Delete(Folder(101), recursive: true);
        Assert.Null(await Node.DiskChanges.RenewAsync(1, 101, default));
        Assert.NotEqual(IdentityFile.TryRead(_disk, Folder(999))!.DiskUuid, IdentityFile.TryRead(_disk, Folder(101))!.DiskUuid);
    }

    [Fact]
    public async Task Disk_that_vanishes_while_it_is_opened_should_not_be_replaced_by_a_new_directory()
    {
        await RestartAsync(() => _disk.Fault = call =>
        {
            if (call.Path == Path.Combine(Folder(101), "segments") && !Path.Exists(Folder(999)))
                Directory.Move(Folder(101), Folder(999));
            return null;
        });
        await _cluster.Eventually(
            () => Path.Exists(Folder(999)) && (Path.Exists(Folder(101))
                || Node.Disks.Report().Any(disk => disk.Failure.Contains("while the node was running"))),
            () => string.Join('\n', Node.Disks.Report()));
        Assert.False(Path.Exists(Folder(101)));

        _disk.Fault = null;
        Directory.Move(Folder(999), Folder(101));
        await OpenAsync(Ids);
    }

    private string Folder(uint id) => Path.Combine(_temp.Path, $"disk-{id}");

    private void Swap(uint one, uint other)
    {
        Directory.Move(Folder(one), Folder(0));
        Directory.Move(Folder(other), Folder(one));
        Directory.Move(Folder(0), Folder(other));
    }

    private void MakeForeign(uint id)
        => IdentityFile.Write(_disk, Folder(id), IdentityFile.TryRead(_disk, Folder(id))! with { ClusterId = Guid.NewGuid() });

    private Task OpenAsync(params uint[] ids) => _cluster.Eventually(
        () => Node.Disks.Stores().Select(disk => disk.Id).Order().SequenceEqual(ids), ()
            => string.Join('\n', Node.Disks.Report()));

    private async Task RestartAsync(Action? meanwhile = null)
    {
        if (_node is not null)
            await _node.DisposeAsync();
        meanwhile?.Invoke();
        ClusterNodeSettings settings = ClusterNodeSpecs.SettingsOf(_cluster, _temp.Path, Ids);
        _node = await ClusterNode.StartAsync(
            settings with
            {
                Disk = _disk,
                System = settings.System with { Trust = null, Timing = Actors.Hosting.TimingProfile.Alone }
            },
            _cluster.Logs, default);
    }
}
