using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace Predastore.Host.Tests.Deploy;

/// <summary>The chart compares its values with the installed release, which a fake Kubernetes API server holds.</summary>
[Trait("Tier", "Full")]
public sealed partial class HelmUpgradeSpecs
{
    private const string StatefulSetPath = "/apis/apps/v1/namespaces/default/statefulsets/s3-predastore";
    private const string SecretsPath = "/api/v1/namespaces/default/secrets";

    private readonly Dictionary<string, string> _responses = new()
    {
        ["/version"] = """{"major": "1", "minor": "30", "gitVersion": "v1.30.0"}""",
        ["/api"] = """{"versions": ["v1"]}""",
        ["/apis"] = Groups("apps", "policy", "rbac.authorization.k8s.io"),
        ["/api/v1"] = Resources("Secret", "Service", "ServiceAccount", "PersistentVolumeClaim", "Pod"),
        ["/apis/apps/v1"] = Resources("StatefulSet", "Deployment"),
        ["/apis/policy/v1"] = Resources("PodDisruptionBudget"),
        ["/apis/rbac.authorization.k8s.io/v1"] = Resources("Role", "RoleBinding"),
        [SecretsPath] = """{"apiVersion": "v1", "kind": "SecretList", "items": []}""",
        [StatefulSetPath] = """
            {"apiVersion": "apps/v1", "kind": "StatefulSet",
             "metadata": {"annotations": {"predastore/volume-sizes": "size=100Gi,metadataSize=20Gi"}},
             "spec": {"replicas": 5,
                      "volumeClaimTemplates": [{"metadata": {"name": "disk-1"}}, {"metadata": {"name": "metadata"}}]}}
            """,
    };

    [SkippableFact]
    public async Task Secrets_should_be_generated_only_with_an_api_server()
    {
        _responses.Remove(StatefulSetPath);

        Assert.Contains("master.key:", await RenderAsync("nodes=1"));
        Assert.Contains("set existingSecret", await Helm.TemplateAsync(1));
        Assert.DoesNotContain("master.key:", await Helm.TemplateAsync(0, "--set", "existingSecret=own"));
    }

    [SkippableTheory]
    [InlineData("nodes=3", "then add 5 to removedNodes")]
    [InlineData("nodes=3,removedNodes={5}", "then add 4 to removedNodes")]
    [InlineData("nodes=5,removedNodes={5}", "node 5 would run")]
    [InlineData("nodes=5,disks=2", "set it to 1")]
    [InlineData("nodes=5,storage.size=200Gi", "expand the volumes")]
    [InlineData("nodes=5,storage.metadataSize=40Gi", "expand the volumes")]
    public async Task Harmful_upgrade_should_be_refused(string values, string why)
        => Assert.Contains(why, await RenderAsync($"existingSecret=own,{values}", exitCode: 1));

    [SkippableTheory]
    [InlineData("nodes=5", 5)]
    [InlineData("nodes=6", 6)]
    [InlineData("nodes=3,removedNodes={4,5}", 3)]
    public async Task Upgrade_should_pass_if_it_stops_only_removed_nodes(string values, int replicas)
    {
        string text = await RenderAsync($"existingSecret=own,{values}");

        Assert.Contains($"replicas: {replicas}", text);
        Assert.Contains("predastore/volume-sizes: \"size=100Gi,metadataSize=20Gi\"", text);
    }

    [SkippableTheory]
    [InlineData("node-4-key.pem", "")]
    [InlineData("nodes", "4")]
    public async Task Reinstall_with_fewer_nodes_should_be_refused(string entry, string text)
    {
        _responses.Remove(StatefulSetPath);
        Install("", (entry, text));

        Assert.Contains("then add 4 to removedNodes", await RenderAsync("nodes=3", exitCode: 1));
    }

    [SkippableTheory]
    [InlineData("""{"region":"us-east-1","replicas":3,"shards":"2+1"}""", true)]
    [InlineData("""{"region":"us-east-1"}""", false)]
    public async Task Installed_cluster_should_keep_its_kind_and_its_keys(string layout, bool hasClusterFile)
    {
        Install("-master-key", ("master.key", "first"), ("layout", layout));
        Install("-master-key-2", ("master-2.key", "second"));

        Dictionary<string, byte[]> files = Helm.SecretEntries(await RenderAsync("nodes=5,masterKeys={2}"));

        Assert.Equal(hasClusterFile, files.ContainsKey("cluster.toml"));
        Assert.Equal(["first", "second", layout], ((string[])["master.key", "master-2.key", "layout"])
            .Select(name => Encoding.UTF8.GetString(files[name])));
    }

    [SkippableTheory]
    [InlineData("1", "s3-predastore-master-key is missing")]
    [InlineData("2", "s3-predastore-master-key-2 is missing")]
    [InlineData("3,2", "nobody has saved it")]
    public async Task Installed_store_should_never_depend_on_a_fresh_key(string keys, string why)
    {
        Install("", ("root-user", "admin"), ("master-keys", "2"));

        Assert.Contains(why, await RenderAsync($"nodes=5,masterKeys={{{keys}}}", exitCode: 1));
    }

    [SkippableFact]
    public async Task Reinstall_with_an_existing_secret_should_count_the_claims()
    {
        _responses.Remove(StatefulSetPath);
        _responses["/api/v1/namespaces/default/persistentvolumeclaims/disk-1-s3-predastore-4"]
            = """{"apiVersion": "v1", "kind": "PersistentVolumeClaim"}""";

        Assert.Contains("then add 4 to removedNodes", await RenderAsync("existingSecret=own,nodes=3", exitCode: 1));
    }

    private void Install(string suffix, params (string Name, string Text)[] entries)
        => _responses[$"{SecretsPath}/s3-predastore{suffix}"] = JsonSerializer.Serialize(new
        {
            apiVersion = "v1",
            kind = "Secret",
            data = entries.ToDictionary(entry => entry.Name, entry => Encoding.UTF8.GetBytes(entry.Text)),
        });

    private static string Groups(params string[] names) => JsonSerializer.Serialize(new
    {
        groups = names.Select(name => new { name, versions = new[] { new { groupVersion = $"{name}/v1", version = "v1" } } }),
    });

    private static string Resources(params string[] kinds) => JsonSerializer.Serialize(new
    {
        resources = kinds.Select(kind => new { name = $"{kind.ToLowerInvariant()}s", kind, namespaced = true }),
    });

    private async Task<string> RenderAsync(string values, int exitCode = 0)
    {
        await using SmallServer api = await SmallServer.StartAsync((http, _) =>
        {
            http.Response.StatusCode = _responses.TryGetValue(http.Request.Path.Value!, out string? body) ? 200 : 404;
            http.Response.ContentType = "application/json";
            return http.Response.WriteAsync(body ?? "", http.RequestAborted);
        });
        return await Helm.TemplateAsync(exitCode,
            "--dry-run=server", "--is-upgrade", "--disable-openapi-validation", "--kube-apiserver", api.Url, "--set", values);
    }
}
