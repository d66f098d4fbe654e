using System.Text.Json;
using static Predastore.Host.Tests.Deploy.HelmTakeoverSpecs;

namespace Predastore.Host.Tests.Deploy;

// A takeover also compares its values with what MinIO has left in the namespace.
public sealed partial class HelmUpgradeSpecs
{
    private const string ClaimsPath = "/api/v1/namespaces/default/persistentvolumeclaims";
    private const string MinioSetPath = "/apis/apps/v1/namespaces/default/statefulsets/minio";

    [SkippableTheory]
    [InlineData("nodes=3", "also has the claim export-0-minio-3")]
    [InlineData("disks=1,minio.claims={export-0-minio-0}", "also has the claim export-1-minio-0")]
    [InlineData("minio.claims={export-0-minio-0,exprot-1-minio-0}", "no claim exprot-1-minio-0")]
    [InlineData("minio.kmsSecret.name=kms", "no secret kms")]
    [InlineData("minio.rootSecret.userKey=user", "no entry user; it has rootPassword, rootUser")]
    public async Task Takeover_should_be_refused_unless_its_values_fit_MinIO(string values, string why)
    {
        LeaveMinio(phase: "Succeeded");

        Assert.Contains(why, await RenderAsync($"{Cluster},{values}", exitCode: 1));
    }

    [SkippableFact]
    public async Task Takeover_should_wait_until_MinIO_is_gone()
    {
        LeaveMinio(phase: "Running");
        _responses[MinioSetPath] = """
            {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "minio"}, "spec": {"replicas": 4}}
            """;
        Assert.Contains("StatefulSet minio still exists", await RenderAsync(Cluster, exitCode: 1));

        _responses.Remove(MinioSetPath);
        Assert.Contains("the pod minio-2 still uses export-1-minio-2", await RenderAsync(Cluster, exitCode: 1));

        LeaveMinio(phase: "Succeeded");
        Assert.Contains("ordinals: {start: 0}", await RenderAsync(Cluster));
    }

    [SkippableFact]
    public async Task Installed_takeover_should_keep_its_claims_and_count_its_pods_from_zero()
    {
        LeaveMinio(phase: "Succeeded");
        Install("-settings", ("minio-claims", "export-0-minio-0,export-1-minio-0"));
        Install("", ("nodes", "4"));

        Assert.Contains("was installed with [export-0-minio-0,", await RenderAsync("nodes=4,disks=2", exitCode: 1));
        Assert.Contains("then add 3 to removedNodes", await RenderAsync($"{Cluster},nodes=3", exitCode: 1));
        Assert.Contains("replicas: 3", await RenderAsync($"{Cluster},nodes=3,removedNodes={{3}},lost.metadata={{0}}"));
    }

    private static string List(string kind, IEnumerable<object> items)
        => JsonSerializer.Serialize(new { apiVersion = "v1", kind = $"{kind}List", items });

    private void LeaveMinio(string phase)
    {
        string[] claims = [.. from disk in "01" from pod in "0123" select $"export-{disk}-minio-{pod}", "data-other-minio-7"];
        foreach (string claim in claims)
            _responses[$"{ClaimsPath}/{claim}"] = """{"apiVersion": "v1", "kind": "PersistentVolumeClaim"}""";
        _responses[ClaimsPath] = List("PersistentVolumeClaim", claims.Select(name => new { metadata = new { name } }));
        var volume = new { persistentVolumeClaim = new { claimName = "export-1-minio-2" } };
        var user = new { metadata = new { name = "minio-2" }, spec = new { volumes = new[] { volume } }, status = new { phase } };
        _responses["/api/v1/namespaces/default/pods"] = List("Pod", [user]);
        _responses[$"{SecretsPath}/minio"] = """
            {"apiVersion": "v1", "kind": "Secret", "data": {"rootUser": "", "rootPassword": ""}}
            """;
        _responses.Remove(StatefulSetPath);
    }
}
