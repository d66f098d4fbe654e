using Microsoft.Extensions.Hosting.Systemd;
using Predastore.Host.Plans;

namespace Predastore.Host.Terminal;

/// <summary>What commands may touch of the world; tests bring their own.</summary>
internal sealed record CommandContext
{
    public required TextWriter Out { get; init; }

    public required TextWriter Error { get; init; }

    /// <summary>True if a person reads <see cref="Out"/>, and no log keeps it.</summary>
    public bool MayShowSecrets { get; init; }

    /// <summary>Answers to questions.</summary>
    public TextReader In { get; init; } = TextReader.Null;

    /// <summary>Looks up an environment variable; null where it is not set.</summary>
    public required Func<string, string?> Environment { get; init; }

    /// <summary>Names of all environment variables.</summary>
    public Func<IEnumerable<string>> Variables { get; init; } = () => [];

    public required NodeStarter StartNode { get; init; }

    /// <summary>The service manager that started this process; null if it does not want to hear from it.</summary>
    public ISystemdNotifier? ServiceManager { get; init; }

    /// <summary>The directory in which <c>/etc</c> and <c>/run</c> are; null to ignore what a package has installed.</summary>
    public string? SystemRoot { get; init; }

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Asks running nodes to stop, beside SIGTERM and SIGINT.</summary>
    public CancellationToken Stop { get; init; }

    /// <summary>For a command that runs nodes. They must stop in order after their terminal has been closed.</summary>
    public CommandContext WithLastingOutput() => this with { Out = new LastingWriter(Out) };

    public static CommandContext OfProcess(NodeStarter startNode) => new()
    {
        Out = Console.Out,
        Error = Console.Error,

        // A container's log also records the terminal of its first process.
        MayShowSecrets = !Console.IsOutputRedirected && System.Environment.ProcessId != 1,
        In = Console.In,
        Environment = System.Environment.GetEnvironmentVariable,
        Variables = () => System.Environment.GetEnvironmentVariables().Keys.Cast<string>(),
        StartNode = startNode,
        SystemRoot = OperatingSystem.IsLinux() ? "/" : null,
        ServiceManager = new SystemdNotifier() is { IsEnabled: true } systemd ? systemd : null,
    };
}
