using System.Net.Sockets;
using Microsoft.Extensions.Hosting.Systemd;
using Predastore.Host.Terminal;

namespace Predastore.Host.Nodes;

/// <summary>
/// Tells systemd how the nodes of this process are. They count as started once they listen, not once the cluster works: the first of three
/// hosts would wait for the others until systemd kills it.
/// </summary>
internal sealed class ServiceNotice(CommandContext context)
{
    // The stop has a limit of its own, and systemd must not be quicker.
    private static readonly TimeSpan StopReserve = TimeSpan.FromSeconds(10);

    public void Started() => Tell("READY=1\nSTATUS=Waiting for the cluster");

    public void Ready() => Tell("STATUS=Ready");

    /// <param name="limit">How long the stop takes at most, whatever the unit file says.</param>
    public void Stopping(TimeSpan limit) =>
        Tell(FormattableString.Invariant($"STOPPING=1\nSTATUS=Stopping\nEXTEND_TIMEOUT_USEC={(limit + StopReserve).TotalMicroseconds:0}"));

    private void Tell(string state)
    {
        try
        {
            context.ServiceManager?.Notify(new ServiceState(state));
        }
        catch (SocketException e)
        {
            // A node that works must not end because nobody listens.
            context.Error.WriteLine($"s3d: warning: cannot notify systemd: {e.Message}");
        }
    }
}
