using System.Text;
using System.Text.RegularExpressions;
using Predastore.Host.Commands;
using Predastore.Host.Config;
using Predastore.Host.Setup;
using Predastore.Host.Tests.Commands;
using static Predastore.Host.Tests.Deploy.Helm;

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

    [SkippableFact]
    public async Task Extra_secrets_volumes_and_variables_should_reach_the_nodes()
    {
        string text = await RenderAsync("extraSecrets={backup},extraEnv[0].name=TZ,extraEnv[0].value=UTC,"
            + "extraVolumes[0].name=nas,extraVolumeMounts[0].name=nas,extraVolumeMounts[0].mountPath=/nas");

        Assert.Contains("""{"name":"TZ","value":"UTC"}""", Items("env"));
        Assert.Contains("""{"mountPath":"/nas","name":"nas"}""", Items("volumeMounts"));
        Assert.Contains("extra-secret-0, mountPath: /etc/predastore-secrets/backup,", Items("volumeMounts"));
        Assert.Contains("""{"name":"nas"}""", Items("volumes"));
        Assert.Contains("extra-secret-0, secret: {secretName: \"backup\"", Items("volumes"));

        string Items(string key) => Regex.Match(text, $@"\n( +){key}:(\n\1 .*)+").Value;
    }

    [SkippableTheory]
    [InlineData("userId=auto", 0)]
    [InlineData("userId=null", 0)]
    [InlineData("userId=1000680000", 9)]
    public async Task Pods_should_have_ids_only_with_a_user_id(string values, int ids)
    {
        string text = await RenderAsync($"nodes=3,existingSecret=own,{Users},{values}");

        MatchCollection found = Regex.Matches(text, "(?:runAsUser|runAsGroup|fsGroup): (.*)");
        Assert.Equal(Enumerable.Repeat("1000680000", ids), found.Select(id => id.Groups[1].Value));
        Assert.Equal(3, Regex.Count(text, "runAsNonRoot: true"));
    }

    [SkippableFact]
    public async Task Bind_address_should_apply_to_all_listeners_and_restart_the_pods()
    {
        string text = await RenderAsync("nodes=3,bindAddress=::");

        string file = Encoding.UTF8.GetString(Convert.FromBase64String(Regex.Match(text, @"(?<=cluster\.toml: )\S+").Value));
        Assert.Equal(["::", "::", "::"], Regex.Matches(file, "bind = \"(.*)\"").Select(bind => bind.Groups[1].Value));
        Assert.DoesNotContain(Regex.Match(text, "checksum/settings.*").Value, await RenderAsync("nodes=3,existingSecret=own"));
    }

    [SkippableFact]
    public async Task Condition_of_a_parent_chart_should_be_accepted()
        => Assert.Contains("kind: StatefulSet", await RenderAsync("enabled=true"));

    [SkippableTheory]
    [InlineData("enabled=false", "parent chart")]
    [InlineData("extraEnv[0].name=S3D_ROOT_USER", "S3D_ROOT_USER conflicts")]
    [InlineData("extraVolumes[0].name=disk-1", "uses the name disk-1")]
    [InlineData("extraVolumes[0].name=nas", "nas is not mounted")]
    [InlineData("nodes=3,existingSecret=own,bindAddress=::", "leave bindAddress out")]
    [InlineData("nodes=2", "two nodes stop")]
    [InlineData("disk=2", "disk")]
    [InlineData("root.password=short", "password")]
    [InlineData("tlsSecret=tls," + Users, "tlsUrl")]
    [InlineData("nodes=3,existingSecret=own,buckets[0].name=photos", "has the cluster file")]
    public async Task Wrong_values_should_be_refused(string values, string why)
        => Assert.Contains(why, await RenderAsync(values, exitCode: 1));
}
