using Microsoft.Extensions.Logging;

namespace Predastore.Actors.Hosting;

internal static partial class Log
{
    [LoggerMessage(1, LogLevel.Information, "Node {Node} listens for other nodes on {Address} (actor system {Incarnation})")]
    public static partial void SystemBuilt(ILogger log, uint node, int incarnation, ControlAddress address);

    [LoggerMessage(2, LogLevel.Information, "Node {Node} is up (actor system {Incarnation})")]
    public static partial void NodeUp(ILogger log, uint node, int incarnation);

    [LoggerMessage(3, LogLevel.Warning,
        "Node {Node} has lost its cluster membership ({Reason}, actor system {Incarnation}); "
            + "it returns 503 until it has rejoined")]
    public static partial void SystemEnded(ILogger log, uint node, int incarnation, string reason);

    [LoggerMessage(4, LogLevel.Error, "Node {Node} could not build a new actor system; trying again")]
    public static partial void RebuildFailed(ILogger log, uint node, Exception error);

    [LoggerMessage(5, LogLevel.Warning,
        "Node {Node} stopped before it could leave the cluster; the other nodes will notice that it is gone")]
    public static partial void StopCutShort(ILogger log, uint node);

    [LoggerMessage(7, LogLevel.Warning, "Node {Node} could not join the cluster with actor system {Incarnation}; retrying with a new one")]
    public static partial void NotJoined(ILogger log, uint node, int incarnation);
}
