using Predastore.Host.Config;
using Predastore.Host.Files;

namespace Predastore.Host.Deployment.Server;

/// <summary>Applies the flags and variables of <c>s3d server</c> to what clients see of a node, and checks the result.</summary>
internal static class ServerDoors
{
    // A missing mount must not turn HTTPS on one address into plain HTTP on all of them.
    public static void RequireFilesOf(LastStart lastStart, NodeOptions node, ServerSettings settings, EnvironmentFile variables)
    {
        if (node.Certificate is null && settings.CertificateSearch.EmptyFolder is { } empty && lastStart.UsedHttps())
            throw new StartupException($"{empty} has neither public.crt nor tls.crt, but this server last used HTTPS; "
                + "put the certificate back, or omit the option to serve plain HTTP", ExitCode.Usage);
        if (variables.IsMissing && lastStart.UsedEnvironmentFile())
            throw new StartupException($"the file of {EnvironmentFile.Variable} is missing, and the last start took settings "
                + "from it; put the file back, or unset the variable", ExitCode.Usage);
    }

    public static ClusterFile With(ClusterFile file, ServerSettings settings, string account) => file with
    {
        S3 = file.S3 with
        {
            Domains = [.. file.S3.Domains.Union(settings.Domains)],
            // Pages that were written for MinIO upload from any origin. A signature is needed all the same.
            CorsOrigins = settings.CorsOrigins ?? (file.S3.HasCorsOrigins ? file.S3.CorsOrigins : ["*"]),
            PublicUrl = settings.PublicUrl ?? file.S3.PublicUrl,
            DiskReserve = settings.DiskReserve ?? file.S3.DiskReserve,
            AnyBucketRegion = file.S3.AnyBucketRegion || (settings.Region is null && !file.S3.StrictRegion),
        },
        Buckets =
        [
            .. file.Buckets,
            .. settings.Buckets.DistinctBy(bucket => bucket.Name)
                .Select(bucket =>
                    new BucketEntry(bucket.Name, file.Region, account, Public: false, 1) { Policy = bucket.Policy }),
        ],
    };

    public static NodeOptions WithDoors(NodeOptions node, ServerSettings settings)
    {
        CertificateFiles? certificate = settings.Certificate ?? node.Certificate;
        if (node.Metrics.Listen?.Port is { } metrics && (metrics == settings.Address.Port || metrics == settings.Console?.Port))
            throw new StartupException($"--metrics: port {metrics} is already in use; "
                + "choose another port for metrics", ExitCode.Usage);
        if (settings.PlainAddress is { Port: var port })
        {
            if (certificate is null)
                throw new StartupException("--plain-address: S3 has no certificate; add --certs-dir DIR", ExitCode.Usage);
            if (port == settings.Address.Port || port == settings.Console?.Port || port == node.Metrics.Listen?.Port)
                throw new StartupException($"--plain-address: port {port} is already in use; choose another", ExitCode.Usage);
        }

        return node with
        {
            S3 = certificate is null ? null : settings.Address,
            S3Plain = certificate is null ? settings.Address : settings.PlainAddress,
            Console = settings.Console,
            Ldap = settings.Ldap,
            IgnoresPublicAcls = settings.IgnoresPublicAcls,
            IsConsolePlain = certificate is null,
            Certificate = certificate,
            // A load balancer has no other node to go to.
            StopGrace = (settings.Flags.Node.StopGraceSeconds ?? node.Cluster.S3.StopGraceSeconds) is null
                ? TimeSpan.Zero
                : node.StopGrace,
        };
    }

    public static async Task CheckAsync(NodeOptions node, CancellationToken cancel)
    {
        await Preflight.CheckDoorsAsync(node, ofServer: true, cancel);
        RequireLogDirectories(node);
    }

    public static void RequireLogDirectories(NodeOptions node)
    {
        // A log with a relative path lies in the node's folder, which a new store does not have yet.
        foreach (string? folder in new[] { node.AccessLog, node.AuditLog }.Select(Path.GetDirectoryName))
        {
            if (folder is { Length: > 0 } && !Directory.Exists(folder)
                && !LocalPaths.IsWithin(node.NodeFolder, folder))
                throw new StartupException($"the log directory {folder} does not exist; create it, or specify another file");
        }
    }
}
