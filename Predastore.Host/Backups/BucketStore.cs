using Amazon.Runtime;
using Amazon.S3;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Http.Protocol;

namespace Predastore.Host.Backups;

/// <summary>
/// The store that the variables of the AWS tools name. The SDK is told everything, so it searches for no key and no region.
/// </summary>
internal static class BucketStore
{
    public const string Endpoint = "AWS_ENDPOINT_URL", KeyId = "AWS_ACCESS_KEY_ID", Secret = "AWS_SECRET_ACCESS_KEY";
    public const string Ca = "AWS_CA_BUNDLE", Region = "AWS_DEFAULT_REGION";

    /// <param name="name">The place of the backup, for messages.</param>
    /// <param name="environment">Looks up a variable.</param>
    /// <exception cref="StartupException">A variable is missing or wrong.</exception>
    public static AmazonS3Client Connect(string name, Func<string, string?> environment)
    {
        string[] unset =
            [.. ((string[])[Endpoint, KeyId, Secret]).Where(variable => string.IsNullOrEmpty(environment(variable)))];
        if (unset.Length > 0)
            throw Usage($"s3d does not know the store of {name}; set {string.Join(", ", unset)}");
        if (!Urls.TryParse(environment(Endpoint)!, out Uri? url)
            || url is not { Scheme: "https" or "http", Query: "", UserInfo: "" })
            throw Usage($"{Endpoint} is not the address of a store; write it like https://s3.example.com");
        if (url.Scheme == "http" && !HostAddress.IsLoopback(url.Host))
            throw Usage($"{Endpoint} uses plain HTTP, which is allowed only on loopback; use https or a tunnel");
        string region = StatusTarget.RegionOf(environment);
        if (!region.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.'))
            throw Usage("AWS_DEFAULT_REGION or AWS_REGION is not the name of a region; write it like eu-west-1");

        // Whatever a later SDK may want to know, it must not ask the metadata service of the machine. It would also read
        // the files of the AWS tools, and end the program if one of them is malformed.
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        Environment.SetEnvironmentVariable("AWS_CONFIG_FILE", "/dev/null");
        Environment.SetEnvironmentVariable("AWS_SHARED_CREDENTIALS_FILE", "/dev/null");
        var config = new AmazonS3Config
        {
            DefaultConfigurationMode = DefaultConfigurationMode.Standard,
            ServiceURL = url.GetLeftPart(UriPartial.Path),
            AuthenticationRegion = region,
            ForcePathStyle = true,
            UseFIPSEndpoint = false,
            UseDualstackEndpoint = false,
            HttpClientFactory = new Connections(HandlerOf(url, environment(Ca))),

            // Many stores refuse the newer checksums. Uploads have Content-MD5, and the backup has its own hashes.
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,

            // The SDK would give up within seconds, and does not repeat a download that breaks off. BackupBucket repeats.
            MaxErrorRetry = 0,
        };
        AWSCredentials credentials = environment("AWS_SESSION_TOKEN") is { Length: > 0 } token
            ? new SessionAWSCredentials(environment(KeyId), environment(Secret), token)
            : new BasicAWSCredentials(environment(KeyId), environment(Secret));
        return new AmazonS3Client(credentials, config);
    }

    /// <summary>A text of <see cref="ClusterHttp"/>, with the variable in place of the cluster's flag.</summary>
    public static string ForStore(string text) => text
        .Replace("the cluster's CA", "the store's CA", StringComparison.Ordinal)
        .Replace("--tls-ca", Ca, StringComparison.Ordinal);

    private static SocketsHttpHandler HandlerOf(Uri url, string? ca)
    {
        try
        {
            SocketsHttpHandler handler = ClusterHttp.CreateHandler(ca is "" ? null : ca, TimeSpan.FromSeconds(15));

            // Plain HTTP must stay on this machine.
            handler.UseProxy = url.Scheme == "https";
            return handler;
        }
        catch (StartupException error)
        {
            throw new StartupException(ForStore(error.Message), error.ExitCode);
        }
    }

    private static StartupException Usage(string message) => new(message, ExitCode.Usage);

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
