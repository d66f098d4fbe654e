using System.Diagnostics;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using Predastore.Testing.Disk;

namespace Predastore.Cluster.Tests.Events;

/// <summary>A real broker, with a loopback address and a folder of its own.</summary>
internal sealed class BrokerProcess : IAsyncDisposable
{
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(3);

    private readonly LoopbackNetwork _network = LoopbackNetwork.Claim();
    private readonly TemporaryFolder _folder = new();
    private Process? _process;

    public string Host => _network.Host(1);

    public string Folder => _folder.Path;

    /// <summary>A program where Debian puts it, or else on the PATH.</summary>
    public static string Find(string debian) => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
        .Select(folder => Path.Combine(folder, Path.GetFileName(debian))).Prepend(debian).FirstOrDefault(File.Exists) ?? debian;

    /// <summary>Starts it, and waits for the words with which it says that it is ready. The test is skipped if the program is not installed.</summary>
    public async Task StartAsync(ProcessStartInfo start, string ready)
    {
        (start.RedirectStandardOutput, start.RedirectStandardError, start.WorkingDirectory) = (true, true, Folder);
        Skip.IfNot(File.Exists(start.FileName), $"{start.FileName} is missing. Debian has a package for it.");
        var said = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _process = Process.Start(start)!;
        DataReceivedEventHandler listen = (_, line) => _ = line.Data?.Contains(ready, StringComparison.Ordinal) == true && said.TrySetResult();
        _process.OutputDataReceived += listen;
        _process.ErrorDataReceived += listen;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        await Task.WhenAny(said.Task, _process.WaitForExitAsync()).WaitAsync(StartLimit);
        Assert.True(said.Task.IsCompleted, $"{start.FileName} ended before it was ready");
    }

    public async Task KillAsync()
    {
        using Process? process = Interlocked.Exchange(ref _process, null);
        process?.Kill(entireProcessTree: true);
        await (process?.WaitForExitAsync().WaitAsync(StartLimit) ?? Task.CompletedTask);
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        _folder.Dispose();
        _network.Dispose();
    }
}
