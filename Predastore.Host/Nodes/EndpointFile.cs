using System.Security.Cryptography.X509Certificates;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Host.Plans;
using Predastore.Host.Terminal;

namespace Predastore.Host.Nodes;

/// <summary>Tells health checks and the commands on the same host where the node listens.</summary>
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
            File.WriteAllText(path, $"{LocalServer.EndpointOf(scheme, address).OriginalString}\n");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            context.Error.WriteLine($"s3d: warning: health checks will not find the node: {error.Message}");
        }
    }

    /// <summary>The port accepts connections long before the node serves, and a command must know its scheme by then.</summary>
    public static void WriteEarlyRecord(CommandContext context, NodePlan node)
    {
        (string scheme, HostPort address) = node.Self.Ports.Main;
        string host = LocalServer.EndpointOf(scheme, address).IdnHost;
        if (node.Self is { Tls: null, Ports.Certificate: var files })
        {
            X509Certificate2? certificate = files is null ? null : new PublicCertificate(files).For(host, null).TargetCertificate;
            WriteRecord(context, node, certificate, warns: false);
        }
    }

    /// <summary>Writes the <see cref="ServerRecord"/>. Commands reach a node with its own CA file through that file.</summary>
    /// <param name="context">Has the variables.</param>
    /// <param name="node">It has reserved its ports.</param>
    /// <param name="certificate">The one that it presents to its own host; null for plain HTTP.</param>
    /// <param name="warns">False if a failure is reported by a later call.</param>
    public static void WriteRecord(CommandContext context, NodePlan node, X509Certificate2? certificate, bool warns = true)
    {
        (string scheme, HostPort address) = node.Self.Ports.Main;
        Uri endpoint = LocalServer.EndpointOf(scheme, address);
        if (node.Self.Tls is not null || ServerRecord.PathOf(context.Environment, endpoint) is not { } path)
            return;

        // The user's home may be a data directory, and those hold nothing but the store.
        string home = DirectoryOf(node.Self.Folder);
        if (context.Environment(StatusTarget.EndpointFileVariable) is not { Length: > 0 }
            && node.Disks.Select(disk => DirectoryOf(disk.Folder)).Append(home).Any(one => LocalPaths.IsWithin(path, one)))
            return;
        var record = new ServerRecord(
            endpoint, node.Cluster.Region, node.Self.Accounts[0].AccessKeyId, home, [.. node.Self.MasterKeyFiles],
            Environment.ProcessId);
        try
        {
            record.Write(path, certificate?.ExportCertificatePem());
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // A service account often has no writable home, and a plain server is found without the file.
            if (certificate is not null && warns)
                context.Error.WriteLine($"s3d: warning: commands on this host may need --endpoint: {error.Message}");
        }

        static string DirectoryOf(string inStore) => Path.GetFullPath(Path.Combine(inStore, "..", ".."));
    }
}
