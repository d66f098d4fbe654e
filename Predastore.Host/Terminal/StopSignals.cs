using System.Runtime.InteropServices;

namespace Predastore.Host.Terminal;

/// <summary>
/// SIGTERM, SIGINT and SIGQUIT ask for an orderly stop, and so does SIGHUP where the process has a terminal: that was closed. Without a
/// terminal SIGHUP means "read your files again", which ends nobody. A second signal that asks for a stop ends the process at once.
/// </summary>
internal sealed class StopSignals : IDisposable
{
    private readonly CancellationTokenSource _stop;
    private readonly Action _reload;
    private readonly bool _hasTerminal;
    private readonly PosixSignalRegistration[] _registrations;

    /// <param name="stop">Cancelled by the first signal that asks for a stop.</param>
    /// <param name="reload">Called for SIGHUP without a terminal.</param>
    /// <param name="hasTerminal">For tests; otherwise as the process was started.</param>
    public StopSignals(CancellationTokenSource stop, Action reload, bool? hasTerminal = null)
    {
        (_stop, _reload) = (stop, reload);

        // Asked now: once the terminal is closed, nobody has one.
        _hasTerminal = hasTerminal ?? HasTerminal();
        PosixSignal[] signals = [PosixSignal.SIGTERM, PosixSignal.SIGINT, PosixSignal.SIGQUIT, PosixSignal.SIGHUP];
        _registrations = [.. signals.Select(signal => PosixSignalRegistration.Create(signal, Handle))];
    }

    public void Dispose()
    {
        foreach (PosixSignalRegistration registration in _registrations)
            registration.Dispose();
    }

    internal void Handle(PosixSignalContext context)
    {
        if (context.Signal == PosixSignal.SIGHUP && (!_hasTerminal || _stop.IsCancellationRequested))
        {
            // A shell that ends sends it to its children once more.
            context.Cancel = true;
            if (!_hasTerminal)
                _reload();
            return;
        }

        // Do not handle the second signal, so that the runtime ends the process at once.
        context.Cancel = !_stop.IsCancellationRequested;
        if (context.Cancel)
            _stop.Cancel();
    }

    private static bool HasTerminal()
    {
        // Also where all output goes to a file. The fields after the name, which may hold anything: state, parent, group, session, terminal.
        if (File.Exists("/proc/self/stat") && File.ReadAllText("/proc/self/stat") is var all)
            return all[(all.LastIndexOf(')') + 2)..].Split(' ') is [_, _, _, _, not "0", ..];
        return !Console.IsInputRedirected || !Console.IsOutputRedirected || !Console.IsErrorRedirected;
    }
}
