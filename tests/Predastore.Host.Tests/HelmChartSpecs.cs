using System.Text;
using System.Text.RegularExpressions;
using Predastore.Host.Config;
using Predastore.Host.Tests.Commands;
using Predastore.Host.Tests.Deploy;
using Predastore.Testing;
using static Predastore.Host.Tests.Deploy.Helm;

namespace Predastore.Host.Tests;

/// <summary>What the real <c>helm</c> makes of the chart must be what <c>s3d</c> takes.</summary>
[Trait("Tier", "Full")]
public sealed class HelmChartSpecs
{
    private const string Users = "users[0].name=ann,users[0].accessKey=ann,users[0].secretKey=ann-secret,users[0].mayWrite={a/}";

    [SkippableTheory]
    [InlineData(3, 2)]
    [InlineData(6, 1)]
    public async Task Cluster_should_get_the_layout_of_setup_and_files_that_pass_the_check(int nodes, int disks)
    {
        using var temp = new TempFolder();
        using var runner = new CommandRunner();
        WriteSecrets(temp, await RenderAsync(
            $"clusterFile=true,nodes={nodes},disks={disks},buckets[0].name=photos,root.password=a\"b\\\\c#long"));

        int code = await runner.RunAsync("check", "--config", temp["cluster.toml"], "--encryption-key-file", temp["master.key"]);

        Assert.True(code == 0, runner.Error.ToString());
        Assert.Equal(nodes, Regex.Count(runner.Out.ToString(), "^certificate of node", RegexOptions.Multiline));
        Assert.DoesNotContain("is not valid for", runner.Out.ToString());
        ClusterFile made = ClusterFile.Load(temp["cluster.toml"]);
        Assert.Equal(ClusterLayout.For(nodes, disks), new ClusterLayout(made.Rs.Data, made.Rs.Parity, made.Dbs.Count));
        Assert.Equal((nodes * disks, "a\"b\\c#long"), (made.Storages.Count, made.Auths[0].SecretAccessKey));
    }

    [SkippableTheory]
    [InlineData("nodes=1,disks=4,lost.disks={2}", "server /disks/1 /disks/2 /disks/3 /disks/4 .* --new-disk=2")]
    [InlineData("nodes=4,masterKeys={2,1}", @"https://s3-predastore-\{1\.\.\.4}.*master\.key .*master-2\.key .*0:9000")]
    [InlineData("nodes=3,service.https=false,bindAddress=::", @"server http://.* --address=\[::]:9000 ")]
    public async Task Command_line_of_a_pod_should_pass_the_check(string values, string pattern)
    {
        using var temp = new TempFolder();
        using var runner = new CommandRunner();

        string line = await NodeScript.RunAsync(temp, await RenderAsync(values), ordinal: 1);

        Assert.Matches(pattern, line);
        Assert.True(await runner.RunAsync([.. line.Split(' '), "--check"]) == 0, runner.Error.ToString());
    }

    [SkippableFact]
    public async Task More_nodes_buckets_and_users_should_restart_no_pod()
    {
        string before = await PodAsync("nodes=3");

        Assert.Equal(before, await PodAsync($"nodes=5,buckets[0].name=photos,{Users}"));
        Assert.NotEqual(before, await PodAsync("nodes=3,s3Settings=strict_region = true"));
    }

    [SkippableTheory]
    [InlineData("ingress.hosts={s3.example.com}", "host: \"s3.example.com\".*port: {name: s3-http}")]
    [InlineData("consoleIngress.hosts={console.example.com}", "backend-protocol\":\"HTTPS.*port: {name: console}")]
    [InlineData("serviceMonitor.enabled=true", "credentials: {name: \"own\", key: metrics-token}")]
    [InlineData("networkPolicy.enabled=true,networkPolicy.clientsFrom[0].ipBlock.cidr=::1/128", "::1/128[^\n]*predastore-tools")]
    [InlineData("topologySpreadConstraints[0].topologyKey=zone", "- {\"labelSelector[^\n]*\"topologyKey\":\"zone")]
    [InlineData(
        "affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution[0].topologyKey=rack", "\"rack[^\n]*hostname")]
    [InlineData("evictionGuard=false", "\n  maxUnavailable: 1")]
    public async Task Value_should_reach_its_manifest(string values, string pattern)
        => Assert.Matches($"(?s){pattern}", await RenderAsync($"nodes=3,existingSecret=own,{values}"));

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
    [InlineData("userId=1000680000", 12)]
    public async Task Pods_should_have_ids_only_with_a_user_id(string values, int ids)
    {
        string text = await RenderAsync($"nodes=3,existingSecret=own,{Users},{values}");

        MatchCollection found = Regex.Matches(text, "(?:runAsUser|runAsGroup|fsGroup): (.*)");
        Assert.Equal(Enumerable.Repeat("1000680000", ids), found.Select(id => id.Groups[1].Value));
        Assert.Equal(4, Regex.Count(text, "runAsNonRoot: true"));
    }

    [SkippableFact]
    public async Task Bind_address_should_apply_to_all_listeners_and_restart_the_pods()
    {
        string text = await RenderAsync("clusterFile=true,nodes=3,bindAddress=::");

        string file = Encoding.UTF8.GetString(SecretEntries(text)["cluster.toml"]);
        Assert.Equal(["::", "::", "::"], Regex.Matches(file, "bind = \"(.*)\"").Select(bind => bind.Groups[1].Value));
        Assert.NotEqual(await PodAsync("nodes=3"), await PodAsync("nodes=3,bindAddress=::"));
    }

    [SkippableFact]
    public async Task Condition_of_a_parent_chart_should_be_accepted()
        => Assert.Contains("kind: StatefulSet", await RenderAsync("enabled=true"));

    [SkippableTheory]
    [InlineData("enabled=false", "parent chart")]
    [InlineData("extraEnv[0].name=S3D_ROOT_USER", "S3D_ROOT_USER conflicts")]
    [InlineData("extraVolumes[0].name=disk-1", "uses the name disk-1")]
    [InlineData("extraVolumes[0].name=nas", "nas is not mounted")]
    [InlineData("nodes=3,shards=4+2", "more than the 3 shards")]
    [InlineData("nodes=2", "two nodes stop")]
    [InlineData("nodes=3,lost.metadata={0}", "begin at 1")]
    [InlineData("disk=2", "disk")]
    [InlineData("root.password=short", "password")]
    [InlineData("nodes=3,tlsSecret=tls,service.https=false", "need HTTPS")]
    [InlineData("ingress.className=nginx", "without hosts")]
    [InlineData("networkPolicy.clientsFrom[0].ipBlock.cidr=::1/128", "restrict nothing")]
    public async Task Wrong_values_should_be_refused(string values, string why)
        => Assert.Contains(why, await RenderAsync(values, exitCode: 1));

    private static async Task<string> PodAsync(string values)
        => Regex.Match(await RenderAsync($"existingSecret=own,{values}"), "(?s)podManagementPolicy.*volumeClaimTemplates").Value;
}
