using Amazon.S3;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Door;

/// <summary>Specs that ask a gate of their own over the AWS SDK, as the main account.</summary>
public abstract class DoorSpecs : IAsyncLifetime
{
    private protected WireDoor _door = null!;
    private protected AmazonS3Client _s3 = null!;

    protected virtual string Region => WireDoor.Region;

    public async Task InitializeAsync()
    {
        _door = await WireDoor.StartAsync(change: options => options with { Region = Region });
        _s3 = _door.AsMain();
    }

    public async Task DisposeAsync() => await _door.DisposeAsync();
}
