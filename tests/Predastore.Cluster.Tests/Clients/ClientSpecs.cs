using System.Diagnostics;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Clients;

/// <summary>
/// Ordinary clients, unchanged, each with its ordinary round of work, against one fresh cluster of real processes. A client that is not on
/// this machine is skipped, and says so; <c>scripts/clients.sh</c> fetches what the registries have.
/// </summary>
[Collection(SharedCluster.Name)]
public sealed class ClientSpecs(SharedCluster cluster, ITestOutputHelper output)
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(8);

    [SkippableTheory]
    [InlineData("aliases", "bash", "aliases.sh", "command -v aws && rclone version && minio-mc --version")]
    [InlineData("aws-cli", "bash", "aws-cli.sh", "aws --version")]
    [InlineData("boto3", "python3", "boto3_round.py", "python3 -c 'import boto3'")]
    [InlineData("mc", "bash", "mc-watch.sh", "minio-mc --version")]
    [InlineData("rclone", "bash", "rclone.sh", "rclone version")]
    [InlineData("restic", "bash", "restic.sh", "restic version")]
    [InlineData("s3cmd", "bash", "s3cmd.sh", "s3cmd --version")]
    [InlineData("sdk-js", "node", "js_round.mjs", "cd \"$JS_PACKAGES/node_modules/@aws-sdk/lib-storage\" && node --version")]
    public async Task Client_should_do_its_ordinary_round(string client, string interpreter, string script, string probe)
    {
        string folder = Directory.CreateTempSubdirectory("predastore-client-").FullName;
        try
        {
            Dictionary<string, string> environment = Environment(cluster.Cluster, client, folder);
            (int missing, string why) = await RunAsync("bash", ["-c", probe], folder, environment);
            Skip.If(missing != 0, $"{client} is not here; scripts/clients.sh fetches it where a registry has it: {why.Trim()}");
            long started = Stopwatch.GetTimestamp();
            (int code, string said) = await RunAsync(interpreter, [Path.Combine(AppContext.BaseDirectory, "Clients", script)], folder, environment);
            output.WriteLine($"{client}: {Stopwatch.GetElapsedTime(started).TotalSeconds:F1} s");
            if (code != 0)
                output.WriteLine(cluster.Cluster.Tails);
            Assert.True(code == 0, $"{client} ended with {code}:{System.Environment.NewLine}{said}");
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    internal static Dictionary<string, string> Environment(ServerHosts cluster, string client, string folder)
        => Environment(cluster.Endpoint(1), cluster.Files.CaFile, client, folder);

    internal static Dictionary<string, string> Environment(Uri endpoint, string caFile, string client, string folder)
    {
        string fetched = TestVariables.Clients;
        return new Dictionary<string, string>
        {
            ["PATH"] = $"{System.Environment.GetEnvironmentVariable("PATH")}:{fetched}/bin:{fetched}/python/bin",
            ["PYTHONPATH"] = Path.Combine(fetched, "python"),

            // Some machines forbid Python to keep bytecode, and each call of a client would compile it again.
            ["PYTHONDONTWRITEBYTECODE"] = "",
            ["PYTHONPYCACHEPREFIX"] = Path.Combine(fetched, "bytecode"),
            ["AWS_CONFIG_FILE"] = Path.Combine(folder, "config"),
            ["AWS_SHARED_CREDENTIALS_FILE"] = Path.Combine(folder, "credentials"),
            ["JS_PACKAGES"] = Path.Combine(fetched, "js"),
            ["NODE_EXTRA_CA_CERTS"] = caFile,
            ["S3_ENDPOINT"] = endpoint.GetLeftPart(UriPartial.Authority),
            ["S3_HOST"] = endpoint.Authority,
            ["S3_CA"] = caFile,
            ["S3_BUCKET"] = $"round-{client}",
            ["AWS_ACCESS_KEY_ID"] = ClusterFolder.AccessKeyId,
            ["AWS_SECRET_ACCESS_KEY"] = ClusterFolder.SecretAccessKey,
            ["AWS_DEFAULT_REGION"] = ClusterFolder.Region,
        };
    }

    internal static async Task<(int Code, string Said)> RunAsync(
        string file, IEnumerable<string> args, string folder, Dictionary<string, string> environment, TimeSpan? timeout = null)
    {
        var start = new ProcessStartInfo(file, args) { WorkingDirectory = folder };

        // A retry would hide a server error.
        start.Environment["AWS_MAX_ATTEMPTS"] = "1";
        foreach ((string name, string value) in environment)
            start.Environment[name] = value;
        (int code, string output, string error) = await ExternalProgram.RunAsync(start, timeout ?? Limit);
        return (code, output + error);
    }
}
