using System.Diagnostics;
using System.Text;
using Predastore.Testing;
using Predastore.Testing.Disk;

namespace Predastore.Cluster.Tests.Harness;

/// <summary>
/// One running <c>s3d</c>: the program that the caller names, else the one that <c>S3D_PROGRAM</c> names, else the one that was built
/// beside the tests. What it writes goes to a file and, at its end, is kept for failures.
/// </summary>
public sealed class S3dProcess : IDisposable
{
    private const int TailLinesMax = 60;

    /// <summary>The native executable, or an <c>s3d.dll</c>.</summary>
    internal static readonly string Program =
        Environment.GetEnvironmentVariable("S3D_PROGRAM") is { Length: > 0 } program ? program : Path.Combine(AppContext.BaseDirectory, "s3d.dll");

    private static readonly TimeSpan ExitTimeout = WaitLimit.Seconds(60);

    // Killed if the test host ends without disposing: an orphan would keep ports and folders of later runs.
    private static readonly HashSet<S3dProcess> Running = [];

    private readonly Process _process;
    private readonly StreamWriter? _log;
    private readonly LogCheck? _check;
    private readonly Queue<string> _tail = new();
    private readonly StringBuilder? _output;
    private readonly Lock _gate = new();
    private int _openStreams = 2;

    static S3dProcess() => AppDomain.CurrentDomain.ProcessExit += (_, _) =>
    {
        lock (Running)
            foreach (S3dProcess left in Running)
                left.TryKill();
    };

    private S3dProcess(
        IEnumerable<string> args, string? logFile, IReadOnlyDictionary<string, string>? environment, bool keepOutput,
        LogCheck check, IReadOnlyList<string>? prefix, string? program)
    {
        // The defects of an older release cannot be fixed.
        _check = program is null ? check : null;
        _log = logFile is null ? null : new StreamWriter(logFile, append: true) { AutoFlush = true };
        _output = keepOutput ? new StringBuilder() : null;
        string[] command = [.. prefix ?? [], .. CommandOf(program ?? Program), .. args];
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            RedirectStandardInput = true,
            UseShellExecute = false,
        };
        // Variables of whoever runs the tests must not reach into them.
        start.Environment.Remove("ENCRYPTION_KEY_FILE");
        start.Environment.Remove("S3D_HOCON");
        start.Environment["DOTNET_gcServer"] = "0";
        foreach ((string name, string value) in environment ?? new Dictionary<string, string>())
            start.Environment[name] = value;
        _process = new Process { StartInfo = start };
        _process.OutputDataReceived += (_, line) => Keep(line.Data, isOutput: true);
        _process.ErrorDataReceived += (_, line) => Keep(line.Data, isOutput: false);
        _process.Start();
        lock (Running)
            Running.Add(this);
        _process.StandardInput.Close();
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>What a shell script types to run <see cref="Program"/>.</summary>
    internal static string ShellCommand => string.Join(' ', CommandOf(Program).Select(word => $"'{word}'"));

    internal static bool IsNative => CommandOf(Program).Length == 1;

    public int Pid => _process.Id;

    /// <summary>True once it has ended and <see cref="Tail"/> has its last lines.</summary>
    public bool HasExited => _process.HasExited && Volatile.Read(ref _openStreams) == 0;

    public int ExitCode => _process.ExitCode;

    /// <summary>An older release may also abort (134): it can corrupt its heap when a connection ends.</summary>
    public bool EndedInOrder => ExitCode == 0 || (ExitCode == 134 && _check is null);

    /// <summary>True once the test has killed, stopped or frozen it.</summary>
    public bool WasInterrupted { get; private set; }

    /// <summary>The last lines it wrote.</summary>
    public string Tail
    {
        get
        {
            lock (_gate)
                return string.Join(Environment.NewLine, _tail);
        }
    }

    /// <summary>Bytes of memory it has resident now.</summary>
    public long ResidentBytes
    {
        get
        {
            _process.Refresh();
            return _process.WorkingSet64;
        }
    }

    /// <summary>Most bytes of memory it had resident since it started.</summary>
    public long ResidentBytesMax
    {
        get
        {
            _process.Refresh();
            return _process.PeakWorkingSet64;
        }
    }

    /// <summary>The CPU time that it has used so far.</summary>
    public TimeSpan CpuTime
    {
        get
        {
            _process.Refresh();
            return _process.TotalProcessorTime;
        }
    }

    /// <summary>Files, sockets and other descriptors that it has open now. Linux only.</summary>
    public int OpenDescriptors => Directory.GetFileSystemEntries($"/proc/{Pid}/fd").Length;

    /// <summary>Starts a node and leaves it running.</summary>
    public static S3dProcess Start(
        LogCheck check, IEnumerable<string> args, string logFile, IReadOnlyDictionary<string, string> environment,
        string? program = null, IReadOnlyList<string>? prefix = null)
        => new(args, logFile, environment, keepOutput: false, check, prefix, program);

    /// <summary>Runs a command to its end.</summary>
    /// <param name="args">The command line.</param>
    /// <param name="environment">Variables beside those of the tests.</param>
    /// <param name="prefix">A program that runs the command, with its own arguments.</param>
    /// <param name="program">Another program than that of the tests.</param>
    /// <exception cref="TimeoutException">It did not end; it was killed.</exception>
    public static async Task<CommandResult> RunAsync(
        IEnumerable<string> args, IReadOnlyDictionary<string, string>? environment = null, IReadOnlyList<string>? prefix = null, string? program = null)
    {
        var check = new LogCheck();
        using var process = new S3dProcess(args, null, environment, keepOutput: true, check, prefix, program);
        await process.WaitForExitAsync();
        check.AssertClean();
        lock (process._gate)
            return new CommandResult(process.ExitCode, process._output!.ToString(), string.Join('\n', process._tail));
    }

    /// <summary>True if a program is there and ends well.</summary>
    public static async Task<bool> CanRunAsync(IReadOnlyList<string> command)
        => (await ExternalProgram.RunAsync(command)).Code == 0;

    /// <summary>kill -9: no handler runs, nothing is flushed.</summary>
    public async Task KillAsync()
    {
        WasInterrupted = true;
        TryKill();
        await WaitForExitAsync();
    }

    /// <summary>SIGTERM, and waits for the orderly end.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> TerminateAsync()
    {
        WasInterrupted = true;
        Signals.Send(Pid, Signals.Terminate);
        await WaitForExitAsync();
        return ExitCode;
    }

    /// <summary>SIGSTOP: the process stays, with its sockets open, and does nothing.</summary>
    public void Freeze()
    {
        WasInterrupted = true;
        Signals.Send(Pid, Signals.Stop);
    }

    /// <summary>Copies a directory of this process at one instant, like the snapshot of a virtual machine.</summary>
    public async Task SnapshotAsync(string directory, string target)
    {
        // The threads stop some time after the signal, and finish their system calls first.
        Freeze();
        await Poll.UntilAsync(() => Directory.GetDirectories($"/proc/{Pid}/task").All(HasStopped), ExitTimeout);
        TemporaryFolder.Copy(directory, target);
        Thaw();

        static bool HasStopped(string thread)
        {
            try
            {
                return File.ReadAllText($"{thread}/status").Contains("State:\tT");
            }
            catch (IOException)
            {
                // The thread has just ended.
                return true;
            }
        }
    }

    /// <summary>SIGCONT.</summary>
    public void Thaw() => Signals.Send(Pid, Signals.Continue);

    public async Task WaitForExitAsync()
    {
        using var timeout = new CancellationTokenSource(ExitTimeout);
        try
        {
            await _process.WaitForExitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            TryKill();
            throw new TimeoutException($"s3d (pid {Pid}) did not end within {ExitTimeout.TotalSeconds} s:{Environment.NewLine}{Tail}");
        }
    }

    public void Dispose()
    {
        TryKill();
        _process.WaitForExit(ExitTimeout);
        lock (Running)
            Running.Remove(this);
        _process.Dispose();
        lock (_gate)
            _log?.Dispose();
    }

    private static string[] CommandOf(string program) => Path.GetExtension(program) == ".dll" ? ["dotnet", program] : [program];

    private void TryKill()
    {
        try
        {
            if (!_process.HasExited)
                _process.Kill();
        }
        catch (Exception e) when (e is InvalidOperationException or System.ComponentModel.Win32Exception)
        {
            // It ended in between.
        }
    }

    private void Keep(string? line, bool isOutput)
    {
        if (line is null)
        {
            Interlocked.Decrement(ref _openStreams);
            return;
        }

        _check?.Read(line);
        lock (_gate)
        {
            if (_log is { BaseStream: not null })
                _log.WriteLine(line);
            if (isOutput && _output is not null)
            {
                _output.AppendLine(line);
                return;
            }
            _tail.Enqueue(line);
            if (_tail.Count > TailLinesMax)
                _tail.Dequeue();
        }
    }
}

/// <summary>How a command ended, and the last lines of its stderr.</summary>
public sealed record CommandResult(int ExitCode, string Output, string Error)
{
    /// <summary>The one line of the error. Only a node that has failed and stops slowly prints its cause twice.</summary>
    public string OnlyError() => Error.Split('\n') is [var first, var last] && first == last
        && first.StartsWith("s3d: node ", StringComparison.Ordinal) && first.Contains(" failed: ", StringComparison.Ordinal)
            ? first
            : Assert.Single(Error.Split('\n'));

    public void AssertRefused(string words)
    {
        Assert.NotEqual(0, ExitCode);
        Assert.StartsWith("s3d: ", OnlyError());
        Assert.Contains(words, OnlyError());
        Assert.DoesNotContain("   at ", Output);
    }
}
