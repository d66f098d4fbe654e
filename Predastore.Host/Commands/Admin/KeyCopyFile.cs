using Predastore.Host.Files;
using Predastore.Host.Status;
using Predastore.Http.Admin;
using Predastore.Http.Admin.SharedSettings;
using Predastore.Shards;
using Predastore.Shards.Disk;

namespace Predastore.Host.Commands.Admin;

/// <summary>
/// A copy of the master key that a command has written. It counts as saved only on a lasting file system, and on another drive
/// than the data and the key. Otherwise the operator must move it, and confirm that.
/// </summary>
/// <param name="Path">The copy.</param>
/// <param name="Originals">The key files of this host.</param>
internal sealed record KeyCopyFile(string Path, string[] Originals)
{
    /// <summary>Returns the keys that are now confirmed; none if the copy does not count.</summary>
    public async Task<SavedKeys> ConfirmAsync(AdminCalls calls, ClusterStatus status, IReadOnlyList<string> ids)
    {
        if (WhyUnsafe(status) is not { } why)
            return await calls.RunAsync(SettingsActions.ConfirmSaved, new SavedKeys(ids));
        calls.Progress.WriteLine($"That file does NOT count as saved yet, because it is {why}. Copy it to another machine, and "
            + $"then run 's3d admin master-key confirm-saved --file {ShellText.Word(Path)}'.");
        return new SavedKeys([]);
    }

    private string? WhyUnsafe(ClusterStatus status)
    {
        var mounts = MountTable.Read();
        if (!mounts.IsPersistent(Path))
            return "on a file system that may not outlast a restart";
        string? shared = DataDrives.Below(Path, status.Storages.Select(disk => (disk.Path, disk.FileSystem)))
            ?? Array.Find(Originals, key => File.Exists(KeyFiles.PathOf(key)) && mounts.ShareDrive(Path, key));
        return shared is null ? null : $"on the same drive as {shared}";
    }
}
