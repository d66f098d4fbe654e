using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Server;
using Predastore.Host.Client;
using Predastore.Host.Config;

namespace Predastore.Cluster.Tests.Sweep;

/// <summary><c>s3d server</c> with the master key and the root key that it makes itself.</summary>
internal sealed class ServerLayout : StoreLayout
{
    private readonly OneServer _server = new();

    public ServerLayout(int disks)
    {
        Directories = [.. Enumerable.Range(1, disks).Select(disk => _server[$"d{disk}"])];
        _server.Logs.ExpectDiskErrors();
        _server.Variables.Clear();
        File.WriteAllText(_server.Variables["S3D_HOCON"] = _server["node.conf"], Hocon);
    }

    public override IReadOnlyList<string> Directories { get; }

    public override IReadOnlyList<S3dProcess> Processes => [_server.Process];

    protected override StatusTarget Target => StatusTarget.Resolve(null, _server.Url, null, Key.GetValueOrDefault);

    private Dictionary<string, string> Key => File.ReadLines(Path.Combine(Directories[0], "_predastore/root.key"))
        .Select(line => line.Split('=')).ToDictionary(pair => pair[0], pair => pair[1]);

    public override async Task<bool> TryStartAsync()
    {
        _server.Launch([.. Directories, "--console-address", "off"]);
        await S3Cluster.WaitUntilAsync(
            () => Task.FromResult(_server.Process.HasExited || Log.Contains("To try it")), Limit, "ready");
        return !_server.Process.HasExited;
    }

    public override AmazonS3Client Client() => _server.Client(Key[RootKey.User], Key[RootKey.Password]);

    public override ValueTask DisposeAsync()
    {
        _server.Dispose();
        return ValueTask.CompletedTask;
    }
}
