using System.ComponentModel;
using System.Diagnostics;
using System.Text.RegularExpressions;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Chaos;

/// <summary>
/// strace on a running process, which lets one system call fail with EIO as if the disk had failed. Its own log says how often and on
/// which file: a test in which nothing failed proves nothing.
/// </summary>
public sealed partial class FailingCalls : IDisposable
{
    private const string Injected = "(INJECTED)";

    private static readonly TimeSpan AttachLimit = TimeSpan.FromSeconds(30);

    private readonly Process _strace;
    private readonly string _log;

    private FailingCalls(Process strace, string log) => (_strace, _log) = (strace, log);

    /// <summary>Skips the test where strace is not there or may not attach.</summary>
    /// <param name="pid">The process; its threads and those to come are meant.</param>
    /// <param name="call">Name of the system call.</param>
    /// <param name="log">Where strace writes.</param>
    /// <param name="files">The only files on which it fails; none means all.</param>
    /// <param name="fault">What happens to the call, in the words of strace.</param>
    public static async Task<FailingCalls> AttachAsync(
        int pid, string call, string log, IEnumerable<string> files, string fault = "error=EIO")
    {
        Process? strace = null;
        try
        {
            strace = Process.Start(new ProcessStartInfo(
                "strace",
                ["-f", "-q", "-y", "-p", $"{pid}", "-e", $"trace={call}", "-e", $"inject={call}:{fault}", "-o", log,
                    .. files.SelectMany(file => new[] { "-P", file })])
            {
                RedirectStandardError = true,
            });
        }
        catch (Win32Exception e)
        {
            Skip.If(true, $"failing system calls need strace: {e.Message}");
        }

        await Wait.UntilAsync(() => strace!.HasExited || IsTraced(pid), AttachLimit, "strace attached to the node");
        Skip.If(strace!.HasExited, "strace may not attach here");
        return new FailingCalls(strace, log);
    }

    /// <summary>Lets the process go; afterwards the log is whole.</summary>
    public async Task DetachAsync()
    {
        if (!_strace.HasExited)
            Signals.Send(_strace.Id, Signals.Terminate);
        using var limit = new CancellationTokenSource(AttachLimit);
        await _strace.WaitForExitAsync(limit.Token);
    }

    /// <summary>The file of every call that was made to fail, in their order; empty for one whose file strace did not name.</summary>
    public IReadOnlyList<string> Files()
    {
        List<string> files = [];
        var begun = new Dictionary<string, string>();
        if (!File.Exists(_log))
            return files;
        using var reader = new StreamReader(new FileStream(_log, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        while (reader.ReadLine() is { } line)
        {
            string thread = line.Split(' ', 2)[0];
            string file = FileOf().Match(line) is { Success: true } named ? named.Groups[1].Value : begun.GetValueOrDefault(thread, "");
            // A call that another thread's interrupts stands in two lines, and only the first one names the file.
            if (line.Contains("<unfinished", StringComparison.Ordinal))
                begun[thread] = file;
            else if (line.Contains(Injected, StringComparison.Ordinal))
                files.Add(file);
        }

        return files;
    }

    public void Dispose()
    {
        if (!_strace.HasExited)
            _strace.Kill();
        _strace.Dispose();
    }

    // strace attaches to one thread after the other, and a call of a thread that it has not reached yet would succeed.
    private static bool IsTraced(int pid)
    {
        try
        {
            return Directory.GetDirectories($"/proc/{pid}/task")
                .All(thread => !File.ReadLines($"{thread}/status").Contains("TracerPid:\t0"));
        }
        catch (IOException)
        {
            // A thread ended meanwhile.
            return false;
        }
    }

    [GeneratedRegex(@"\w+\(\d+<(.*?)>")]
    private static partial Regex FileOf();
}
