using System.Net;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;

namespace Predastore.Http.Tests.Wire;

// Clients of the plain port. They end with the gate.
public sealed partial class WireDoor
{
    private readonly List<IDisposable> _clients = [];

    /// <summary>Where plain HTTP listens.</summary>
    public Uri Url => _endpoint.Addresses.Single(url => url.Scheme == Uri.UriSchemeHttp);

    /// <summary>The SDK as the owner.</summary>
    public AmazonS3Client AsMain() => Sdk(new BasicAWSCredentials(Main.Id, Main.Secret));

    /// <summary>The SDK as the other account.</summary>
    public AmazonS3Client AsAlt() => Sdk(new BasicAWSCredentials(Other.Id, Other.Secret));

    /// <summary>The SDK as nobody.</summary>
    public AmazonS3Client AsNobody() => Sdk(new AnonymousAWSCredentials());

    /// <summary>A plain client, for requests that no SDK would send; unsigned.</summary>
    public HttpClient Http()
    {
        var client = new HttpClient { BaseAddress = Url };
        _clients.Add(client);
        return client;
    }

    /// <summary>A bucket of the owner's with a name of its own.</summary>
    public async Task<string> BucketAsync(bool objectLock = false, bool versioned = false)
    {
        string name = $"b{_clients.Count}-{Guid.NewGuid():n}";
        AmazonS3Client s3 = AsMain();
        await s3.PutBucketAsync(new PutBucketRequest { BucketName = name, ObjectLockEnabledForBucket = objectLock });
        if (versioned)
        {
            await s3.PutBucketVersioningAsync(new PutBucketVersioningRequest
            {
                BucketName = name,
                VersioningConfig = new S3BucketVersioningConfig { Status = VersionStatus.Enabled },
            });
        }

        return name;
    }

    /// <summary>Code and status of the error that the call must end in.</summary>
    public static async Task<(string Code, HttpStatusCode Status)> RefusedAsync(Func<Task> call)
    {
        AmazonS3Exception refused = await Assert.ThrowsAnyAsync<AmazonS3Exception>(call);
        return (refused.ErrorCode, refused.StatusCode);
    }

    private AmazonS3Client Sdk(AWSCredentials credentials)
    {
        var client = new AmazonS3Client(credentials, new AmazonS3Config
        {
            ServiceURL = Url.ToString(),
            AuthenticationRegion = Gate.Region,
            ForcePathStyle = true,
            UseHttp = true,
            MaxErrorRetry = 0,
        });
        _clients.Add(client);
        return client;
    }
}
