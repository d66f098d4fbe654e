using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Clients;

/// <summary>
/// A file with more parts than a log entry holds checksums. Its zeros are compressed, so it needs little disk space.
/// <c>FILE_MEBIBYTES</c> sets another size.
/// </summary>
public sealed class LargeFileSpecs(ITestOutputHelper output)
{
    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Aws_cli_should_upload_45_GiB_with_its_default_settings()
    {
        using var server = new OneServer();
        await server.StartAsync(server["data"]);
        string folder = Directory.CreateDirectory(server["client"]).FullName;
        Dictionary<string, string> environment = ClientSpecs.Environment(new Uri(server.Url), "", "large-file", folder);
        environment["AWS_ACCESS_KEY_ID"] = OneServer.User;
        environment["AWS_SECRET_ACCESS_KEY"] = OneServer.Password;
        environment["AWS_DEFAULT_REGION"] = "us-east-1";
        environment["FILE_MEBIBYTES"] = $"{TestVariables.Number("FILE_MEBIBYTES", 45 << 10)}";
        string script = Path.Combine(AppContext.BaseDirectory, "Clients", "large-file.sh");
        (int code, string said) = await ClientSpecs.RunAsync("bash", [script], folder, environment, TimeSpan.FromMinutes(60));
        output.WriteLine(said);
        Assert.True(code == 0, said);
    }
}
