using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Plans;
using Predastore.Host.Terminal;

namespace Predastore.Host.Nodes;

/// <summary>Tells health checks and <c>s3d status</c> in the same container where the node listens.</summary>
internal static class EndpointFile
{
    /// <summary>Writes the URL of S3 into the file that the variable names, if it names one.</summary>
    public static void Write(CommandContext context, NodePlan node)
    {
        if (context.Environment(StatusTarget.EndpointFileVariable) is not { Length: > 0 } path)
            return;
        (string scheme, HostPort address) = node.Self.Ports.Main;
        try
        {
            File.WriteAllText(
                path, $"{scheme}://{(HostAddress.IsWildcard(address.Host) ? address with { Host = "127.0.0.1" } : address)}\n");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            context.Error.WriteLine($"s3d: warning: health checks will not find the node: {error.Message}");
        }
    }
}
