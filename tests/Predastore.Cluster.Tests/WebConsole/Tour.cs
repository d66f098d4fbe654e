using System.Diagnostics;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.WebConsole;

/// <summary>Runs a Playwright script of this folder against the console of a new cluster.</summary>
internal static class Tour
{
    private const int ConsolePort = 9001;

    private static readonly string[] Browsers = ["chromium", "chromium-browser", "google-chrome"];
    private static readonly string Packages = Path.Combine(TestVariables.Clients, "console");

    public static async Task RunAsync(string script, ClusterShape shape, TimeSpan limit, ITestOutputHelper output)
    {
        RequireBrowser();
        await ServerHosts.RunAsync(shape, output, async cluster =>
        {
            await PlayAsync(script, limit, output, new()
            {
                ["CONSOLE_URL"] = $"https://{cluster.Address(1)}:{ConsolePort}/",
                ["LAST_NODE_URL"] = cluster.Endpoint(cluster.Shape.Nodes).ToString(),
                ["LAST_NODE_PID"] = $"{cluster[cluster.Shape.Nodes].Pid}",
                ["NODE_EXTRA_CA_CERTS"] = cluster.Files.CaFile,
                ["AWS_ACCESS_KEY_ID"] = ClusterFolder.AccessKeyId,
                ["AWS_SECRET_ACCESS_KEY"] = ClusterFolder.SecretAccessKey,
            });
        });
    }

    public static bool IsOnPath(string program) => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
        .Any(folder => File.Exists(Path.Combine(folder, program)));

    public static void RequireBrowser()
    {
        Skip.IfNot(Browsers.Any(IsOnPath), "Chromium is not on the PATH.");
        Skip.IfNot(
            Directory.Exists(Path.Combine(Packages, "node_modules", "playwright-core")),
            "Playwright is not here; scripts/clients.sh fetches it");
    }

    /// <summary>Runs a script against the console of a running server.</summary>
    public static Task PlayAsync(string script, OneServer server, ITestOutputHelper output)
        => PlayAsync(script, TimeSpan.FromMinutes(9), output, new(server.Variables)
        {
            ["CONSOLE_URL"] = $"http://{server.Host}:9001/",
            ["S3_ENDPOINT"] = server.Url,
            ["SERVER_FOLDER"] = server[""],
            ["S3D_COMMAND"] = S3dProcess.ShellCommand,
            ["AWS_ACCESS_KEY_ID"] = OneServer.User,
            ["AWS_SECRET_ACCESS_KEY"] = OneServer.Password,
            ["AWS_DEFAULT_REGION"] = "us-east-1",
            ["AWS_EC2_METADATA_DISABLED"] = "true",
            ["no_proxy"] = server.Host,

            // The time picker shows local time, and sends UTC.
            ["TZ"] = "Asia/Kolkata",
        });

    /// <summary>Runs a script against the console that the variables name.</summary>
    public static async Task PlayAsync(
        string script, TimeSpan limit, ITestOutputHelper output, Dictionary<string, string> variables)
    {
        var start = new ProcessStartInfo("node", [Path.Combine(AppContext.BaseDirectory, "WebConsole", script)])
        {
            Environment = { ["JS_PACKAGES"] = Packages },
        };
        foreach ((string name, string value) in variables)
            start.Environment[name] = value;
        (int code, string said, string error) = await ExternalProgram.RunAsync(start, limit);
        output.WriteLine(said + error);
        IEnumerable<string> faults = (said + error).Split('\n').Where(line => !line.StartsWith("ok: ", StringComparison.Ordinal));
        Assert.True(code == 0, string.Join('\n', faults));
    }
}
