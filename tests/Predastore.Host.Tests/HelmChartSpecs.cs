using System.Diagnostics;
using System.Text.RegularExpressions;
using Predastore.Host.Commands;
using Predastore.Host.Config;
using Predastore.Host.Setup;
using Predastore.Host.Tests.Commands;

namespace Predastore.Host.Tests;

/// <summary>What the real <c>helm</c> makes of the chart must be what <c>s3d</c> takes.</summary>
[Trait("Tier", "CI")]
public sealed class HelmChartSpecs
{
    private const string Users = "users[0].name=ann,users[0].accessKey=ann,users[0].secretKey=ann-secret,users[0].mayWrite={a/b}";

    [SkippableTheory]
    [InlineData(3, 2)]
    [InlineData(6, 1)]
    public async Task Cluster_should_get_the_layout_of_setup_and_files_that_pass_the_check(int nodes, int disks)
    {
        using var temp = new TempFolder();
        using var runner = new CommandRunner();
        string text = await RenderAsync($"nodes={nodes},disks={disks},buckets[0].name=photos,root.password=a\"b\\\\c#long");
        foreach (Match file in Regex.Matches(text, @"^  ([\w-]+\.(?:pem|toml|key)): (\S+)$", RegexOptions.Multiline))
        {
            await File.WriteAllBytesAsync(temp[file.Groups[1].Value], Convert.FromBase64String(file.Groups[2].Value));
            File.SetUnixFileMode(temp[file.Groups[1].Value], UnixFileMode.UserRead);
        }

        int code = await runner.RunAsync("check", "--config", temp["cluster.toml"], "--encryption-key-file", temp["master.key"]);

        Assert.True(code == 0, runner.Error.ToString());
        Assert.Equal(nodes, Regex.Count(runner.Out.ToString(), "^certificate of node", RegexOptions.Multiline));
        Assert.DoesNotContain("is not valid for", runner.Out.ToString());
        ClusterFile made = ClusterFile.Load(temp["cluster.toml"]);
        Assert.Equal(ClusterLayout.For(nodes, disks), new ClusterLayout(made.Rs.Data, made.Rs.Parity, made.Dbs.Count));
        Assert.Equal((nodes * disks, "a\"b\\c#long"), (made.Storages.Count, made.Auths[0].SecretAccessKey));
    }

    [SkippableFact]
    public async Task Command_lines_should_have_flags_that_exist()
    {
        using var runner = new CommandRunner();
        string text = await RenderAsync($"disks=4,lost.disks={{2}},tlsSecret=tls,tlsUrl=https://s3.example.com,{Users}");

        string[][] lines = [.. Regex.Matches(text, @"args:(?:\n +- ""?([^""\n]+)""?)+")
            .Select(list => list.Groups[1].Captures.Select(word => word.Value).ToArray())];

        Assert.Equal(["server", "admin"], lines.Select(words => words[0]));
        Assert.All(lines, words => Assert.Empty(CommandLine.Create(runner.Context).Parse(words).Errors));
        Assert.Equal(4, lines[0].Count(word => word.StartsWith("/disks/", StringComparison.Ordinal)));
    }

    [SkippableTheory]
    [InlineData("nodes=2", "two nodes stop")]
    [InlineData("disk=2", "disk")]
    [InlineData("root.password=short", "password")]
    [InlineData("tlsSecret=tls," + Users, "tlsUrl")]
    [InlineData("nodes=3,existingSecret=own,buckets[0].name=photos", "has the cluster file")]
    public async Task Wrong_values_should_be_refused(string values, string why)
        => Assert.Contains(why, await RenderAsync(values, exitCode: 1));

    private static async Task<string> RenderAsync(string values, int exitCode = 0)
    {
        string? helm = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
            .Select(folder => Path.Combine(folder, "helm")).FirstOrDefault(File.Exists);
        Skip.If(helm is null, "helm is not on the PATH; scripts/clients.sh fetches it");
        string[] words = ["template", "s3", "deploy/helm/predastore", "--kube-version", "1.30.0", "--set", values];
        var start = new ProcessStartInfo(helm, words) { WorkingDirectory = Repository.Root };
        (start.RedirectStandardOutput, start.RedirectStandardError) = (true, true);
        using Process process = Process.Start(start)!;
        string[] said = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync())
            .WaitAsync(TimeSpan.FromMinutes(2));
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == exitCode, said[1]);
        return said[exitCode];
    }
}
