namespace Predastore.Shards.Disk;

/// <summary>Recognises file systems that ignore <c>chmod</c>, such as exFAT, CIFS and the Windows drives of WSL.</summary>
public static class UnixModes
{
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>
    /// True if a file is open to group or others, and cannot be made private: a new file beside it shows the same mode after
    /// <c>chmod 600</c>. False if that cannot be tried.
    /// </summary>
    public static bool AreIgnoredFor(string path)
    {
        if (OperatingSystem.IsWindows())
            return false;
        try
        {
            string target = File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? Path.GetFullPath(path);
            UnixFileMode mode = File.GetUnixFileMode(target);
            if ((mode & ~(Private | UnixFileMode.UserExecute)) == 0)
                return false;
            string name = Path.Combine(Path.GetDirectoryName(target)!, $".probe-{Guid.NewGuid():N}");
            using var probe = new FileStream(name, new FileStreamOptions
            {
                Mode = FileMode.CreateNew,
                Access = FileAccess.Write,
                UnixCreateMode = Private,
                Options = FileOptions.DeleteOnClose,
            });
            TryMakePrivate(name);
            return File.GetUnixFileMode(name) == mode;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Runs <c>chmod 600</c>. False if it is refused.</summary>
    public static bool TryMakePrivate(string path)
    {
        try
        {
            if (!OperatingSystem.IsWindows())
                File.SetUnixFileMode(path, Private);
            return true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
