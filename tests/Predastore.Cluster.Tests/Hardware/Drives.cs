using System.Diagnostics;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Hardware;

internal enum DriveFault { ReadErrors, WriteErrors, SyncErrors, Shutdown, ReadOnly, Hang, NoSpace, NoInodes }

/// <summary>
/// Loop-mounted file systems in a private mount namespace, numbered from 1. <c>drives.sh</c> thaws and unmounts them when this
/// process ends, however that ends.
/// </summary>
internal sealed class Drives : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly string Sources = Path.Combine(AppContext.BaseDirectory, "Hardware");

    private readonly string _root;
    private readonly string[] _script;
    private readonly Process _holder;

    public Drives(string root, string fileSystem, int count, int mebibytes = 1024)
    {
        _root = root;
        _script = ["env", $"DRIVE_SIZE={mebibytes}M", "bash", Path.Combine(Sources, "drives.sh"), root, fileSystem];
        _holder = Start(["unshare", "--mount", "--propagation", "private", .. _script, "hold", $"{count}"]);
    }

    /// <summary>Runs the program that follows in the namespace of the drives.</summary>
    public string[] Enter => ["nsenter", "--target", $"{_holder.Id}", "--mount"];

    public static Task<bool> CompileAsync(string library)
        => S3dProcess.CanRunAsync(["cc", "-O2", "-shared", "-fPIC", "-o", library, Path.Combine(Sources, "baddrive.c"), "-ldl"]);

    /// <summary>Waits for the mounts. Returns null, or why they failed.</summary>
    public async Task<string?> MountAsync() => await _holder.StandardOutput.ReadLineAsync().WaitAsync(Limit) == "mounted"
        ? null
        : await _holder.StandardError.ReadToEndAsync().WaitAsync(Limit);

    /// <summary>Runs the program that follows on these drives, with the library of <see cref="CompileAsync"/>.</summary>
    public string[] Prefix(string library) => [.. Enter, "env", $"LD_PRELOAD={library}", $"BAD_DRIVES={_root}/images/faults"];

    /// <summary>The data directory on a drive, as the server sees it.</summary>
    public string PathOf(int drive) => Path.Combine(_root, $"d{drive}");

    /// <summary>The same directory, as this process reaches it.</summary>
    public string Reach(int drive) => Reach(PathOf(drive));

    public string Reach(string path) => $"/proc/{_holder.Id}/root{path}";

    public bool HasDirectory(int drive, string name) => Directory.Exists($"{Reach(drive)}/_predastore/{name}");

    /// <summary>True if a drive holds a metadata replica or one of its mirrors.</summary>
    public bool HasJournal(int drive) => Find(drive, "journal").Any();

    /// <summary>The directories with a name on a drive, as this process reaches them.</summary>
    public IEnumerable<string> Find(int drive, string name)
        => Directory.EnumerateDirectories(Reach(drive), name, SearchOption.AllDirectories);

    /// <summary>The files that hold the shards of a drive.</summary>
    public FileInfo[] Segments(int drive)
        => new DirectoryInfo($"{Reach(drive)}/_predastore/disk/segments") is { Exists: true } directory
            ? directory.GetFiles("*.segment")
            : [];

    /// <summary>The kernel's count of the sectors that a drive has read and written, including dirty blocks.</summary>
    public async Task<string> SectorsAsync(int drive)
    {
        await NetworkNamespace.RunAsync(Enter, $"sync -f {PathOf(drive)}");
        string[] mount = File.ReadLines($"/proc/{_holder.Id}/mountinfo").Select(line => line.Split(' '))
            .Last(fields => fields[4] == PathOf(drive));
        string[] counts = (await File.ReadAllTextAsync($"/sys/dev/block/{mount[2]}/stat"))
            .Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return $"{counts[2]}/{counts[6]}";
    }

    /// <summary>The free space of a drive, with all changes so far.</summary>
    public async Task<long> FreeBytesAsync(int drive)
    {
        await NetworkNamespace.RunAsync(Enter, $"sync -f {PathOf(drive)}");
        return new DriveInfo(Reach(drive)).TotalFreeSpace;
    }

    public Task BeginAsync(int drive, DriveFault fault) => RunAsync("begin", $"{drive}", $"{fault}");

    public Task EndAsync(int drive, DriveFault fault) => RunAsync("end", $"{drive}", $"{fault}");

    public Task ReplaceAsync(int drive) => RunAsync("replace", $"{drive}");

    public void Dispose()
    {
        _holder.StandardInput.Close();
        _holder.WaitForExit(Limit);
        _holder.Dispose();
    }

    private static Process Start(string[] command) => Process.Start(new ProcessStartInfo(command[0], command[1..])
    {
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
        RedirectStandardError = true,
    })!;

    private async Task RunAsync(params string[] words)
    {
        using Process process = Start([.. Enter, .. _script, .. words]);
        string error = await process.StandardError.ReadToEndAsync().WaitAsync(Limit);
        await process.WaitForExitAsync().WaitAsync(Limit);
        Assert.True(process.ExitCode == 0, $"drives.sh {string.Join(' ', words)}: {error}");
    }
}
