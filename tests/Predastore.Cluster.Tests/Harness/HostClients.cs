using Amazon.Runtime;
using Amazon.S3;
using Predastore.Host.Client;
using Predastore.Host.Config;

namespace Predastore.Cluster.Tests.Harness;

/// <summary>Clients of <see cref="ServerHosts"/>. They live as long as the hosts.</summary>
internal static class HostClients
{
    public static AmazonS3Client Client(this ServerHosts hosts, int host) => hosts.Client(host, configure: null);

    /// <summary>The AWS SDK, talking to one host. Only that of a shape ever retries, and only after a fault.</summary>
    public static AmazonS3Client Client(
        this ServerHosts hosts, int host = 1, Action<AmazonS3Config>? configure = null, AWSCredentials? credentials = null)
    {
        StatusTarget target = hosts.TargetOf(host);
        var config = new AmazonS3Config
        {
            ServiceURL = hosts.Url(host),
            AuthenticationRegion = target.Region,
            ForcePathStyle = true,
            HttpClientFactory = hosts.CaFile is null ? new PlainHttp() : new TrustedHttp(hosts.CaFile),
        };
        configure?.Invoke(config);
        credentials ??= new BasicAWSCredentials(target.Credentials.AccessKeyId, target.Credentials.SecretAccessKey);
        return hosts.Keep(new StrictS3Client(credentials, config, () => hosts is { HasShape: true, HasFaults: true }));
    }

    /// <summary>A client that repeats no request, also after a fault.</summary>
    public static AmazonS3Client OnceClient(this ServerHosts hosts, int host = 1)
        => hosts.Client(host, config => config.MaxErrorRetry = 0);

    /// <summary>A client for measurements and large loads. A TLS handshake costs several times as much as a request.</summary>
    public static AmazonS3Client KeepAliveClient(this ServerHosts hosts, int host = 1)
        => hosts.Client(host, config => config.HttpClientFactory = new TrustedHttp(hosts.CaFile!) { KeepsAlive = true });

    /// <summary>For requests that no SDK would send.</summary>
    public static HttpClient Http(this ServerHosts hosts, int host = 1)
    {
        HttpClient http = hosts.Keep(hosts.NewHttp());
        http.BaseAddress = hosts.Endpoint(host);
        return http;
    }

    /// <summary>The caller disposes this one.</summary>
    public static HttpClient NewHttp(this ServerHosts hosts)
        => hosts.CaFile is null ? OneServer.Http() : new(new TrustedHttp(hosts.CaFile).CreateHandler());

    /// <summary>For the clients of the command line, which try the given hosts in order.</summary>
    public static StatusTarget TargetOf(this ServerHosts hosts, params IEnumerable<int> asked)
    {
        RootKey root = RootKey.Find(hosts.Variables.GetValueOrDefault) ?? hosts.Files.ReadRootKey();
        return new StatusTarget(
            [.. asked.Select(hosts.Endpoint)], hosts.CaFile, hosts.Variables.GetValueOrDefault("S3D_REGION", "us-east-1"),
            new AuthEntry(root.Id, root.Secret, "", "", null, "", IsAdmin: true, 0));
    }

    internal sealed class PlainHttp : HttpClientFactory
    {
        public override HttpClient CreateHttpClient(IClientConfig clientConfig) => OneServer.Http();
    }
}
