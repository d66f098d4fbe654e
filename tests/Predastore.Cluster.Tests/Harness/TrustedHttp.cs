using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Amazon.Runtime;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Harness;

/// <summary>HTTP clients that trust the test cluster's CA and nothing else. Nothing skips verification.</summary>
/// <param name="caFile">The CA.</param>
/// <param name="sent">Gets the Authorization header of every request.</param>
internal sealed class TrustedHttp(string caFile, Action<string>? sent = null) : HttpClientFactory
{
    /// <summary>Without it, the SDK opens a connection for each request.</summary>
    public bool KeepsAlive { get; init; }

    public override HttpClient CreateHttpClient(IClientConfig clientConfig) =>
        new(new Overheard(CreateHandler(), sent)) { Timeout = clientConfig.Timeout ?? WaitLimit.Seconds(100) };

    // The cache belongs to one S3 client, so a test that kills nodes shares no connection with another.
    public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => KeepsAlive;

    public override bool DisposeHttpClientsAfterUse(IClientConfig clientConfig) => false;

    public SocketsHttpHandler CreateHandler() => new()
    {
        SslOptions = new SslClientAuthenticationOptions { CertificateChainPolicy = Trust(caFile) },
        ConnectTimeout = WaitLimit.Seconds(5),
        UseProxy = false,
        AllowAutoRedirect = false,
    };

    /// <summary>Trust in a CA and nothing else.</summary>
    public static X509ChainPolicy Trust(string caFile)
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.ImportFromPemFile(caFile);
        return policy;
    }

    private sealed class Overheard(HttpMessageHandler inner, Action<string>? sent) : DelegatingHandler(inner)
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (sent is not null && request.Headers.TryGetValues("Authorization", out IEnumerable<string>? values))
                sent(string.Join(' ', values));
            return base.SendAsync(request, cancellationToken);
        }
    }
}
