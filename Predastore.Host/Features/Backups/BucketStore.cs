using Amazon.Runtime;
using Amazon.S3;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Http.Outbound;

namespace Predastore.Host.Features.Backups;

/// <summary>
/// Creates the client for a backup bucket. The SDK is told everything, so it searches for no key and no region.
/// </summary>
internal static class BucketStore
{
    /// <exception cref="StartupException">The CA file cannot be read.</exception>
    public static AmazonS3Client Connect(BucketStoreSettings settings)
    {
        // Whatever a later SDK may want to know, it must not ask the metadata service of the machine. It would also read
        // the files of the AWS tools, and end the program if one of them is malformed.
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        string empty = OperatingSystem.IsWindows() ? "NUL" : "/dev/null";
        Environment.SetEnvironmentVariable("AWS_CONFIG_FILE", empty);
        Environment.SetEnvironmentVariable("AWS_SHARED_CREDENTIALS_FILE", empty);
        var config = new AmazonS3Config
        {
            DefaultConfigurationMode = DefaultConfigurationMode.Standard,
            ServiceURL = settings.Endpoint.GetLeftPart(UriPartial.Path),
            AuthenticationRegion = settings.Region,
            ForcePathStyle = true,
            UseFIPSEndpoint = false,
            UseDualstackEndpoint = false,
            HttpClientFactory = new Connections(HandlerOf(settings)),

            // Many stores refuse the newer checksums. Uploads have Content-MD5, and the backup has its own hashes.
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,

            // The SDK would give up within seconds, and does not repeat a download that breaks off. BackupBucket repeats.
            MaxErrorRetry = 0,
        };
        return new AmazonS3Client(settings.Credentials, config);
    }

    // Plain HTTP must stay on this machine.
    private static SocketsHttpHandler HandlerOf(BucketStoreSettings settings) => ClusterHttp.CreateHandler(
        settings.CaFile, TimeSpan.FromSeconds(15), caSetting: settings.CaSetting,
        proxy: settings.Endpoint.Scheme == "https" ? ProxyUse.Environment : ProxyUse.None);

    // The SDK's client keeps the one HttpClient, and disposes it.
    private sealed class Connections(SocketsHttpHandler handler) : HttpClientFactory
    {
        public override HttpClient CreateHttpClient(IClientConfig clientConfig)
            => new(new WithoutETags(handler)) { Timeout = Timeout.InfiniteTimeSpan };
    }

    // The SDK takes an ETag for the MD5 of the content, and fails a download from a store where it is none.
    private sealed class WithoutETags(HttpMessageHandler inner) : DelegatingHandler(inner)
    {
        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            HttpResponseMessage answer = await base.SendAsync(request, cancellationToken);
            answer.Headers.Remove("ETag");
            return answer;
        }
    }
}
