using Predastore.Shards.Disk;

namespace Predastore.Host.Deployment.Directories;

/// <summary>
/// Skips the periodic check of <see cref="StoreFiles"/> while nothing has changed since it last succeeded, so that idle drives
/// can sleep. Each boot count rewrites the identity of a disk, so the files are also read whenever that has woken the drives.
/// </summary>
/// <param name="directories">Each <c>_predastore</c>.</param>
/// <param name="files">What the check reads.</param>
internal sealed class FileUpkeep(IEnumerable<string> directories, IEnumerable<string> files)
{
    private readonly string[] _paths =
        [.. directories.SelectMany(own => new[] { own, Path.Combine(own, StorePaths.DiskName, IdentityFile.Name) }), .. files];

    private volatile object? _checked;

    /// <param name="inputs">All else that the check depends on, compared by value.</param>
    /// <param name="check">Reads the files, and repairs them.</param>
    public void Run(object inputs, Action check)
    {
        object? now = FileStamp.Of(_paths) is { } stamp ? (stamp, inputs) : null;
        if (now?.Equals(_checked) == true)
            return;
        (_checked, StoreFiles.HasFailed) = (null, false);
        check();
        _checked = StoreFiles.HasFailed ? null : now;
    }
}
