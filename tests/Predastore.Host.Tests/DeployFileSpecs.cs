using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Predastore.Host.Commands;
using Predastore.Host.Config;
using Predastore.Host.Setup;
using Predastore.Host.Tests.Client;
using Predastore.Host.Tests.Commands;
using Predastore.Testing;
using Xunit;

namespace Predastore.Host.Tests;

/// <summary>What the files in <c>deploy</c> and their manual name must exist: flags, files, ports and paths.</summary>
public sealed partial class DeployFileSpecs
{
    [Theory]
    [InlineData("deploy/predastore.service", 1)]
    [InlineData("deploy/predastore-server.service", 1)]
    [InlineData("deploy/compose.yaml", 7)]
    [InlineData("deploy/compose.cluster.yaml", 1)]
    [InlineData("deploy/kubernetes.yaml", 1)]
    [InlineData("docs/guides/deploy.md", 5)]
    [InlineData("docs/guides/backups.md", 6)]
    [InlineData("docs/guides/disks.md", 8)]
    [InlineData("docs/guides/hosts.md", 5)]
    [InlineData("docs/guides/master-key.md", 3)]
    [InlineData("docs/guides/recovery.md", 6)]
    [InlineData("docs/guides/replication.md", 4)]
    [InlineData("docs/guides/rewind.md", 8)]
    [InlineData("docs/guides/upgrading.md", 4)]
    [InlineData("docs/guides/monitoring.md", 5)]
    [InlineData("docs/guides/users.md", 18)]
    [InlineData("docs/reference/compatibility.md", 3)]
    public void Command_lines_should_have_flags_that_exist(string file, int atLeast)
    {
        using var runner = new CommandRunner();
        string[][] lines = [.. CommandLines(Read(file))];

        Assert.True(lines.Length >= atLeast, $"{lines.Length} command lines");
        Assert.All(lines, words => Assert.Empty(CommandLine.Create(runner.Context).Parse(words).Errors.Select(error => $"{string.Join(' ', words)}: {error.Message}")));
    }

    [Theory]
    [InlineData("deploy/predastore.service")]
    [InlineData("deploy/compose.yaml")]
    [InlineData("deploy/kubernetes.yaml")]
    [InlineData("deploy/Dockerfile")]
    [InlineData("scripts/package.sh")]
    public async Task Files_of_the_cluster_should_be_those_that_setup_makes(string file)
    {
        using var temp = new TempFolder();
        using var runner = new CommandRunner();
        Assert.Equal(0, await runner.RunAsync("setup", "--out", temp["c"], "--host", "a"));

        string[] named = [.. ClusterFileName().Matches(Read(file)).Select(match => match.Groups[1].Value).Distinct()];

        Assert.NotEmpty(named);
        Assert.All(named, name => Assert.True(File.Exists(temp[$"c/hosts/a/{name}"]), name));
    }

    [Fact]
    public void Ports_should_be_those_of_a_new_cluster()
    {
        ClusterFile file = ClusterFile.Parse(ClusterText.Of(new ClusterPlan { Hosts = ["a"], Layout = ClusterLayout.For(1, 1) }, ""), "new");
        int[] ports = [file.Dbs[0].Address.Port, file.Of(NodeSetting.HttpsPort), file.Of(NodeSetting.ConsolePort)!.Value, file.Of(NodeSetting.MetricsPort),
            file.Storages[0].Address.Port];

        Assert.Equal(ports, Ports("deploy/kubernetes.yaml", ContainerPort()));
        Assert.Equal(ports, Ports("deploy/kubernetes.yaml", ServicePort()));
        int[] withServer = [.. ports.Concat([9000, 9001]).Order()];
        Assert.Equal(withServer, Ports("scripts/package.sh", ExposedPort()));
        Assert.Equal(withServer, Ports("deploy/Dockerfile", DockerPort()));
        Assert.Equal([file.Of(NodeSetting.HttpsPort), file.Of(NodeSetting.ConsolePort)!.Value], Ports("deploy/compose.yaml", PublishedPort()));

        static int[] Ports(string file, Regex port) =>
            [.. port.Matches(Read(file)).Select(match => int.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture)).Distinct().Order()];
    }

    [Fact]
    public async Task Probes_should_ask_for_paths_that_the_door_answers()
    {
        await using RealDoor door = await RealDoor.StartAsync();
        using HttpClient http = door.Client();
        var answers = new Dictionary<string, HttpStatusCode>();
        foreach (Match probe in Probe().Matches(Read("deploy/kubernetes.yaml")))
        {
            using HttpResponseMessage answer = await http.GetAsync(new Uri(probe.Groups[2].Value, UriKind.Relative));
            answers.Add(probe.Groups[1].Value, answer.StatusCode);
        }

        // The node behind this door lives, and is not ready.
        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.OK, HttpStatusCode.ServiceUnavailable), (answers["startup"], answers["liveness"], answers["readiness"]));
    }

    private static string Read(string file) => File.ReadAllText(Path.Combine(Checkout.Root, file));

    // The unit's ExecStart, lists in YAML, and lines of the manual.
    private static IEnumerable<string[]> CommandLines(string text)
    {
        text = NodeVariable().Replace(text, "1").Replace(" $S3D_FLAGS", "", StringComparison.Ordinal);
        foreach (Match line in ShellLine().Matches(text))
            yield return line.Groups[1].Value.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        foreach (Match list in YamlList().Matches(text))
        {
            string[] words = [.. list.Groups[1].Value.Split(',').Select(word => word.Trim().Trim('"'))];
            yield return words is ["CMD", "s3d", .. var rest] ? rest : words;
        }
    }

    [GeneratedRegex(@"\$[({]NODE[)}]")]
    private static partial Regex NodeVariable();

    [GeneratedRegex(@"^(?:ExecStart=/usr/bin/| *)s3d ([^#|>\n]+)", RegexOptions.Multiline)]
    private static partial Regex ShellLine();

    [GeneratedRegex(@"(?:command|args|test): \[(.*)\]")]
    private static partial Regex YamlList();

    [GeneratedRegex(@"/etc/predastore/([a-z]+\.[a-z]+)")]
    private static partial Regex ClusterFileName();

    [GeneratedRegex(@"containerPort: (\d+)")]
    private static partial Regex ContainerPort();

    [GeneratedRegex(@"port: (\d+), targetPort")]
    private static partial Regex ServicePort();

    [GeneratedRegex(@"""(\d+)/(?:tcp|udp)""")]
    private static partial Regex ExposedPort();

    [GeneratedRegex(@"(?<=EXPOSE .*)\b(\d+)")]
    private static partial Regex DockerPort();

    [GeneratedRegex(@"""\d+:(\d+)""")]
    private static partial Regex PublishedPort();

    [GeneratedRegex(@"(\w+)Probe:\s+httpGet: \{path: ([^,]+), port: s3, scheme: HTTPS\}")]
    private static partial Regex Probe();
}
