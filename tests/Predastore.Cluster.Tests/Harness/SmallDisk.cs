using Predastore.Testing;

namespace Predastore.Cluster.Tests.Harness;

/// <summary>A file system of its own and of a size that a test chooses: a tmpfs, gone with all that is on it when it is disposed.</summary>
public sealed class SmallDisk : IDisposable
{
    private const string BallastName = "ballast";
    private const int PieceBytes = 64 << 10;

    // Unmounted if the test host ends without disposing: what is left mounted holds memory until the machine restarts.
    private static readonly HashSet<SmallDisk> Mounted = [];

    private readonly string _path;

    static SmallDisk() => AppDomain.CurrentDomain.ProcessExit += (_, _) =>
    {
        foreach (SmallDisk left in Left())
            left.Dispose();
    };

    private SmallDisk(string path) => _path = path;

    private string Ballast => Path.Combine(_path, BallastName);

    /// <summary>Why nobody may mount here; null where it is allowed.</summary>
    public static string? WhyNot()
    {
        string path = Directory.CreateTempSubdirectory("predastore-mount-").FullName;
        try
        {
            Mount(path, 1 << 20).Dispose();
            return null;
        }
        catch (IOException e)
        {
            return e.Message;
        }
        finally
        {
            Directory.Delete(path);
        }
    }

    /// <summary>A command prefix that mounts only for that process. Skips the test where nobody may mount.</summary>
    public static async Task<string[]> OfOneProcessAsync(string path, long bytes)
    {
        Directory.CreateDirectory(path);
        string script = $"mount -t tmpfs -o size={bytes} tmpfs \"$0\" && exec \"$@\"";
        string[] prefix = ["unshare", "--user", "--map-root-user", "--mount", "sh", "-c", script, path];
        Skip.IfNot(await S3dProcess.CanRunAsync([.. prefix, "true"]), "this machine lets nobody mount in a namespace");
        return prefix;
    }

    /// <summary>Mounts at a folder, which is made. 0 inodes means the default of tmpfs.</summary>
    /// <exception cref="IOException">It was refused.</exception>
    public static SmallDisk Mount(string path, long bytes, int inodes = 0)
        => Mount(path, "-t", "tmpfs", "-o", $"size={bytes},mode=0700" + (inodes > 0 ? $",nr_inodes={inodes}" : ""), "tmpfs");

    /// <summary>
    /// Mounts this file system at a second folder. It can be unmounted there and mounted again, and keeps its files.
    /// </summary>
    public SmallDisk MountAt(string path) => Mount(path, "--bind", _path);

    /// <summary>Takes what is free to the last block, as a foreign program does that knows no reserve.</summary>
    public void FillUp()
    {
        using var file = new FileStream(Ballast, FileMode.Append, FileAccess.Write, FileShare.None, 0);
        byte[] piece = new byte[PieceBytes];
        try
        {
            while (true)
                file.Write(piece);
        }
        catch (IOException)
        {
            // Full.
        }
    }

    /// <summary>Takes what is free, but for some bytes.</summary>
    public void FillUp(long leftBytes) => File.OpenHandle(
        Ballast, FileMode.Create, FileAccess.Write, preallocationSize: new DriveInfo(_path).AvailableFreeSpace - leftBytes).Dispose();

    /// <summary>Gives back what <see cref="FillUp()"/> took.</summary>
    public void Free() => File.Delete(Ballast);

    public void Dispose()
    {
        lock (Mounted)
            if (!Mounted.Remove(this))
                return;
        // Lazily: what a process that is being killed still has open must not keep it.
        if (Run("umount", "-l", _path) is { } why)
            throw new IOException(why);
    }

    private static SmallDisk Mount(string path, params string[] what)
    {
        Directory.CreateDirectory(path);
        if (Run("mount", [.. what, path]) is { } why)
            throw new IOException(why);
        var disk = new SmallDisk(path);
        lock (Mounted)
            Mounted.Add(disk);
        return disk;
    }

    private static SmallDisk[] Left()
    {
        lock (Mounted)
            return [.. Mounted];
    }

    /// <returns>What went wrong; null if it ended with 0.</returns>
    private static string? Run(string program, params string[] args)
        => ExternalProgram.RunAsync([program, .. args]).Result is { Code: not 0 } run ? $"{program}: {run.Error.Trim()}" : null;
}
