using Predastore.Http.Protocol;
using Predastore.Http.Server;
using Predastore.Shards;

namespace Predastore.Http.Tests.Server;

public sealed class RequestAdmissionSpecs
{
    [Fact]
    public async Task Stalled_requests_should_delay_only_their_own_kind()
    {
        var admission = new RequestAdmission(new MachineLimits(192 << 20, 2, null), divisor: 1);
        Task<IDisposable?>[] downloads = [.. Enumerable.Range(0, 256).Select(_ => EnterAsync(S3Operation.GetObject))];
        using IDisposable? document = await EnterAsync(S3Operation.DeleteObjects);

        Assert.False(downloads[^1].IsCompleted);
        Assert.True(EnterAsync(S3Operation.HeadObject).IsCompletedSuccessfully);
        Assert.True(EnterAsync(S3Operation.CompleteMultipartUpload).IsCompletedSuccessfully);
        foreach (Task<IDisposable?> download in downloads)
            (await download)!.Dispose();

        Task<IDisposable?> EnterAsync(S3Operation operation) => admission.EnterAsync(operation, null, default).AsTask();
    }
}
