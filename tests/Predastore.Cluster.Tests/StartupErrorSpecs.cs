using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests;

/// <summary>What an operator got wrong is one line on stderr of the real program, and an exit code that is not 0.</summary>
public sealed class StartupErrorSpecs : IAsyncLifetime
{
    private ServerHosts _cluster = null!;

    public async Task InitializeAsync() => _cluster = await ServerHosts.CreateAsync(ClusterShape.ThreeOfFile);

    public Task DisposeAsync()
    {
        _cluster.Dispose();
        return Task.CompletedTask;
    }

    [Fact]
    public async Task Hocon_that_is_none_should_be_named()
    {
        string file = _cluster.Files["wrong.conf"];
        File.WriteAllText(file, "akka { loglevel = ${ }");

        (await S3dProcess.RunAsync(_cluster.Files.NodeArgs(1), prefix: ["env", $"S3D_HOCON={file}"]))
            .AssertRefused($"{file}, named by S3D_HOCON");
    }

    [SkippableFact]
    public async Task Full_disk_should_be_named()
    {
        string[] mounted = await SmallDisk.OfOneProcessAsync(_cluster.Files.NodeFolder(1), 4 << 20);

        CommandResult result = await S3dProcess.RunAsync(_cluster.Files.NodeArgs(1), prefix: mounted);

        result.AssertRefused("no space for");
        Assert.Contains("free some", result.Error);
    }

    [Fact]
    public async Task Metadata_and_disk_in_one_directory_should_be_refused_before_anything_is_written()
    {
        DirectoryInfo drive = Directory.CreateDirectory(_cluster.Files.StorageFolder(1));
        Directory.CreateSymbolicLink(_cluster.Files.DbFolder(1), drive.FullName);

        (await S3dProcess.RunAsync(_cluster.Files.NodeArgs(1))).AssertRefused("are the same directory");

        Assert.Empty(drive.GetFileSystemInfos());
    }

    [Fact]
    public async Task Harness_should_show_why_a_node_ended()
    {
        File.Delete(_cluster.Files["certs/node-1-key.pem"]);
        _cluster.StartNode(1);

        var e = await Assert.ThrowsAsync<InvalidOperationException>(() => _cluster.WaitReadyAsync());

        Assert.Contains("exit code 3", e.Message);
        Assert.Contains("--tls-key", e.Message);
    }
}
