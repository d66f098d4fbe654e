using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace Predastore.Host.Tests.Deploy;

/// <summary>The chart compares its values with the installed release, which a fake Kubernetes API server holds.</summary>
[Trait("Tier", "CI")]
public sealed class HelmUpgradeSpecs
{
    private const string StatefulSetPath = "/apis/apps/v1/namespaces/default/statefulsets/s3-predastore";
    private const string SecretsPath = "/api/v1/namespaces/default/secrets";

    private readonly Dictionary<string, string> _responses = new()
    {
        ["/version"] = """{"major": "1", "minor": "30", "gitVersion": "v1.30.0"}""",
        ["/api"] = """{"versions": ["v1"]}""",
        ["/apis"] = Groups("apps", "policy", "rbac.authorization.k8s.io"),
        ["/api/v1"] = Resources("Secret", "Service", "ServiceAccount"),
        ["/apis/apps/v1"] = Resources("StatefulSet"),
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
    [InlineData("nodes=3", "node remove --node 5")]
    [InlineData("nodes=3,removedNodes={5}", "node remove --node 4")]
    [InlineData("nodes=5,removedNodes={5}", "node 5 would run")]
    [InlineData("nodes=5,disks=2", "set it to 1")]
    [InlineData("nodes=5,storage.size=200Gi", "Expand the volumes")]
    [InlineData("nodes=5,storage.metadataSize=40Gi", "Expand the volumes")]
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

    [SkippableFact]
    public async Task Reinstall_with_fewer_nodes_should_be_refused()
    {
        _responses.Remove(StatefulSetPath);
        _responses[$"{SecretsPath}/s3-predastore"] = """{"apiVersion": "v1", "kind": "Secret", "data": {"node-4-key.pem": ""}}""";

        Assert.Contains("node remove --node 4", await RenderAsync("nodes=3", exitCode: 1));
    }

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
