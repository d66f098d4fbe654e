using Amazon.S3;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Door;

/// <summary>Specs that ask a gate of their own over the AWS SDK, as the main account.</summary>
public abstract class DoorSpecs : IAsyncLifetime
{
    private protected WireDoor _door = null!;
    private protected AmazonS3Client _s3 = null!;

    public async Task InitializeAsync()
    {
        _door = await StartDoorAsync();
        _s3 = _door.AsMain();
        await SetUpAsync();
    }

    public async Task DisposeAsync() => await _door.DisposeAsync();

    private protected virtual Task<WireDoor> StartDoorAsync() => WireDoor.StartAsync();

    private protected virtual Task SetUpAsync() => Task.CompletedTask;
}
