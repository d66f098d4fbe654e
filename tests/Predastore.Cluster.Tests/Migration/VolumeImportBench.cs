using Amazon.S3;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Migration;

/// <summary>A server, and a directory that a real MinIO writes.</summary>
public abstract class VolumeImportBench : IDisposable
{
    private protected const string Secret = "the-secret-of-ann";

    private protected static readonly int Versions = TestVariables.Number("VOLUME_VERSIONS", 200);

    private protected OneServer Server { get; } = new();

    private protected string Volume => Server["volume"];

    public void Dispose()
    {
        Server.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected static Task WaitAsync(string what, Func<Task<bool>> condition)
        => Wait.UntilAsync(condition, OneServer.Limit * (2 + (Versions / 5000)), what);

    private protected Task WaitForLogAsync(params string[] any)
        => WaitAsync(any[0], () => Task.FromResult(any.Any(Server.Process.Tail.Contains)));

    private protected async Task WithMinioAsync(Func<OtherStore, AmazonS3Client, Task> use)
    {
        using OtherStore minio = await OtherStore.MinioAsync(Volume, kms: false);
        using AmazonS3Client old = minio.Client();
        await use(minio, old);
    }

    private protected async Task<string> FailedStartAsync(params string[] words)
    {
        Server.Launch(words);
        await WaitAsync("exit", () => Task.FromResult(Server.Process.HasExited || Server.Process.Tail.Contains("To try it")));
        Assert.True(Server.Process.HasExited, Server.Process.Tail);
        await Server.Process.WaitForExitAsync();
        Assert.NotEqual(0, Server.Process.ExitCode);
        return Server.Process.Tail;
    }
}
