using System.Net.Sockets;
using Microsoft.Extensions.Hosting.Systemd;
using Predastore.Host.Terminal;

namespace Predastore.Host.Nodes;

/// <summary>
/// Tells systemd how the nodes of this process are. A single server has started once it is ready, so that the units after it can
/// use it. A cluster host has started before the cluster works, or starting three hosts in turn would block at the first.
/// </summary>
internal sealed class ServiceNotice(CommandContext context)
{
    // The stop has a limit of its own, and systemd must not be quicker.
    private static readonly TimeSpan StopReserve = TimeSpan.FromSeconds(10);

    public void Started() => Tell("READY=1\nSTATUS=Waiting for the cluster");

    /// <summary>Ends the start of a node that stays unready, which would otherwise block the boot or a package upgrade.</summary>
    public void Late(string why) => Tell($"READY=1\nSTATUS={why.ReplaceLineEndings(" ")}");

    public void Ready() => Tell("READY=1\nSTATUS=Ready");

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
