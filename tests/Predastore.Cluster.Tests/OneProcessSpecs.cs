using System.Text.RegularExpressions;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Host.Setup;
using Predastore.Testing;

namespace Predastore.Cluster.Tests;

/// <summary><c>s3d</c> without a cluster file: one process is the whole cluster, says what to type, and keeps its data.</summary>
public sealed partial class OneProcessSpecs : IDisposable
{
    private readonly ServerHosts _hosts = new();

    private string ConfigFile => _hosts.PathOf("cluster.toml");

    public void Dispose() => _hosts.Dispose();

    [Fact]
    public async Task Guide_should_be_all_that_is_needed_and_data_should_outlive_the_process()
    {
        await MakeFileAsync();
        byte[] content = Noise.Next(5 << 20);
        using (AmazonS3Client s3 = await StartAsync())
        {
            await s3.PutBucketAsync("demo");
            await s3.PutObjectAsync(new PutObjectRequest { BucketName = "demo", Key = "a", InputStream = new MemoryStream(content) });
            await s3.PutObjectAsync(new PutObjectRequest { BucketName = "demo", Key = "small", ContentBody = "small" });
            await _hosts.StopAsync(1);
        }

        using AmazonS3Client again = await StartAsync();
        ListObjectsV2Response listed = await again.ListObjectsV2Async(new ListObjectsV2Request { BucketName = "demo" });
        Assert.Equal(["a", "small"], listed.S3Objects.Select(item => item.Key));
        Assert.Equal(content, await again.BytesAsync("demo", "a"));
    }

    // The file that the first start makes by itself, on addresses that are free here: the built-in ones are one cluster a machine.
    private async Task MakeFileAsync()
    {
        string scratch = _hosts.PathOf("scratch");
        LocalCluster made = LocalCluster.Prepare(scratch, TimeProvider.System);
        string text = await File.ReadAllTextAsync(made.ConfigFile);
        text = text.Replace("127.11.11.", _hosts.Network.Prefix, StringComparison.Ordinal);
        await File.WriteAllTextAsync(ConfigFile, SetupFolder.WithFreePorts(text, _hosts.Network));
        File.SetUnixFileMode(ConfigFile, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        Directory.Delete(scratch, recursive: true);
    }

    private async Task<AmazonS3Client> StartAsync()
    {
        _hosts.StartLine(1, ["--base-path", _hosts.PathOf("")], null, null, variables: []);
        await _hosts.PrintsAsync(1, "Press Ctrl-C");
        string text = _hosts.Printed(1);

        // The output is no terminal, so the guide has a command that reads the secret.
        string exports = string.Join('\n', text.Split('\n').Where(line => line.StartsWith("  export ", StringComparison.Ordinal)));
        (_, string exported) = await Clients.ClientSpecs.RunAsync("bash", ["-c", $"{exports}\nenv"], _hosts.PathOf(""), []);
        Dictionary<string, string> variables = Variable().Matches(exported).ToDictionary(match => match.Groups[1].Value, match => match.Groups[2].Value);
        Assert.Contains("aws s3 mb s3://demo", text);
        Assert.DoesNotContain(variables["AWS_SECRET_ACCESS_KEY"], text);
        return SetupFolder.ClientOf(variables);
    }

    [GeneratedRegex(@"\b(AWS_[A-Z_]+)=(\S+)")]
    private static partial Regex Variable();
}
