using Predastore.Host.Commands;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Testing;

namespace Predastore.Host.Tests.Commands;

/// <summary>Runs command lines as <c>Main</c> would, and keeps what they say.</summary>
internal sealed class CommandRunner : IDisposable
{
    private static readonly TimeSpan Timeout = WaitLimit.Seconds(30);
    private readonly CancellationTokenSource _stop = new();
    private readonly TextWriter _lockedOut;

    public CommandRunner() => _lockedOut = TextWriter.Synchronized(Out);

    public FakeLauncher Launcher { get; } = new();

    public Dictionary<string, string> Environment { get; } = [];

    public StringWriter Out { get; } = new();

    public StringWriter Error { get; } = new();

    /// <summary>What somebody types; the end of the input if nothing.</summary>
    public string Answers { get; set; } = "";

    /// <summary>What systemd would hear.</summary>
    public FakeServiceManager? ServiceManager { get; set; }

    /// <summary>Where the files of the package are; null if it is not installed.</summary>
    public string? SystemRoot { get; set; }

    public bool IsTerminal { get; set; }

    public void Stop() => _stop.Cancel();

    /// <summary>Reads the output of a command that still writes. A synchronized writer locks itself.</summary>
    public bool HasSaid(string words)
    {
        lock (_lockedOut)
            return Out.ToString().Contains(words, StringComparison.Ordinal);
    }

    public CommandContext Context => new()
    {
        Out = _lockedOut,
        Error = Error,
        MayShowSecrets = IsTerminal,
        In = new StringReader(Answers),
        ServiceManager = ServiceManager,
        Environment = Environment.GetValueOrDefault,
        Variables = () => Environment.Keys,
        StartNode = Launcher.StartAsync,
        SystemRoot = SystemRoot,
        Stop = _stop.Token,
    };

    public async Task<int> RunAsync(params string[] args) => await CommandLine.RunAsync(args, Context).WaitAsync(Timeout);

    /// <summary>Asserts failure with exactly one line on stderr, and returns it.</summary>
    public async Task<string> FailAsync(ExitCode code, params string[] args)
    {
        int actual = await RunAsync(args);
        string error = Error.ToString();
        Xunit.Assert.True(actual == (int)code, $"exit code {actual}, expected {(int)code}: {error}");
        Xunit.Assert.Matches(@"\As3d: [^\r\n]+\r?\n\z", error);
        Error.GetStringBuilder().Clear();
        return error;
    }

    public void Dispose() => _stop.Dispose();
}
