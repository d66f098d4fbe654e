using System.Text.RegularExpressions;
using Predastore.Host.Tests.Commands;
using Predastore.Testing;
using static Predastore.Host.Tests.Deploy.Helm;

namespace Predastore.Host.Tests.Deploy;

/// <summary>The chart on the claims of a MinIO.</summary>
[Trait("Tier", "Full")]
public sealed class HelmTakeoverSpecs
{
    public const string Cluster = "nodes=4,disks=2,minio.statefulSet=minio,minio.claims={export-0-minio-0,export-1-minio-0},"
        + "minio.rootSecret.name=minio";

    public const string Standalone = "minio.claims={minio},minio.rootSecret.name=minio";

    private const string Tenant = "nodes=3,minio.statefulSet=t-pool-0,minio.claims={0-t-pool-0-0},minio.subPath=/data,"
        + "minio.configSecret=config";

    [SkippableFact]
    public async Task Cluster_should_get_the_claims_and_the_secrets_of_MinIO_and_change_no_owner()
    {
        string text = await RenderAsync($"{Cluster},minio.kmsSecret.name=kms,minio.runAsUser=1001,minio.fsGroup=1002");
        string nodes = From("statefulset", text);

        Assert.Matches(@"(?s)metadata:\n  name: minio\n.*ordinals: {start: 0}", nodes);
        IEnumerable<string> templates = Regex.Matches(nodes, "- metadata: {name: (.*)}").Select(one => one.Groups[1].Value);
        Assert.Equal(["\"export-0\"", "\"export-1\""], templates);
        Assert.Matches(@"runAsUser: 1001\s+runAsGroup: 1000\s+supplementalGroups: \[0,1002]", nodes);
        Assert.DoesNotContain("fsGroup:", nodes);
        Assert.DoesNotContain("defaultMode: 0400", nodes);
        Assert.Contains("""{"key":"rootPassword","path":"root-password"}],"name":"minio"}""", nodes);
        Assert.Contains("""{"key":"MINIO_KMS_SECRET_KEY","path":"minio-kms-key"}],"name":"kms"}""", nodes);
        Assert.Contains("MINIO_KMS_SECRET_KEY_FILE, value: \"/etc/predastore/minio-kms-key", nodes);
        Assert.DoesNotContain("root-password", SecretEntries(text).Keys);
        Assert.Matches(@"(?s)resourceNames: \[minio].*- minio-0\n.*- minio-3\n#", From("update", text));
        Assert.Contains("TAKEOVER_PODS, value: \"minio\"", From("evictions", text));
        RequireClaimsLeftAlone(text);
    }

    [SkippableFact]
    public async Task Single_node_should_mount_the_claim_and_may_run_as_root()
    {
        string text = await RenderAsync($"{Standalone},minio.runAsUser=0,minio.runAsGroup=0,minio.fsGroup=0");
        string node = From("statefulset", text);

        Assert.Contains("""{name: disk-1, persistentVolumeClaim: {claimName: "minio"}}""", node);
        Assert.DoesNotContain("volumeClaimTemplates", node);
        Assert.Matches(@"runAsNonRoot: false\s+runAsUser: 0\s", node);
        Assert.DoesNotContain("defaultMode: 0440", node);
        Assert.Contains("runAsNonRoot: true", From("update", text));
        RequireClaimsLeftAlone(text);
    }

    [SkippableTheory]
    [InlineData("minio.applyFsGroup=true", "runAsUser: 1000 runAsGroup: 1000 fsGroup: 1000")]
    [InlineData("userId=auto", "")]
    public async Task Ids_should_follow_the_values(string values, string ids)
    {
        string nodes = From("statefulset", await RenderAsync($"{Cluster},{values}"));

        Assert.Equal(ids, string.Join(' ', Regex.Matches(nodes, "(runAsUser|runAsGroup|fsGroup|supplementalGroups): [0-9[].*")));
    }

    [SkippableTheory]
    [InlineData(Tenant, @"^server https://t-pool-0-\{0\.\.\.2}\.s3-predastore-nodes/disks/1/data --import-minio .*=t-pool-0-0\.")]
    [InlineData($"{Standalone},minio.import=false", "^server /disks/1 --local-config")]
    public async Task Command_line_should_pass_the_check_and_not_survey_the_objects(string values, string pattern)
    {
        using var temp = new TempFolder();
        using var runner = new CommandRunner();
        Directory.CreateDirectory(temp["disks/1"]);
        await File.WriteAllTextAsync(temp["config.env"], "export MINIO_ROOT_USER=\"admin\"");

        string line = await NodeScript.RunAsync(temp, await RenderAsync(values), ordinal: 0);

        Assert.Matches(pattern, line);
        Assert.DoesNotMatch("--check|--metadata-dir", line);
        Assert.True(await runner.RunAsync([.. line.Split(' '), "--check"]) == 0, runner.Error.ToString());
    }

    [SkippableFact]
    public async Task Pod_should_name_the_right_sub_path_and_create_no_directory()
    {
        using var temp = new TempFolder();
        string text = await RenderAsync(Tenant);
        Directory.CreateDirectory(temp["disks/1/.minio.sys"]);

        Assert.Contains("minio.subPath: set it to \"\"", await NodeScript.RunAsync(temp, text, ordinal: 0, exitCode: 1));
        Assert.False(Directory.Exists(temp["disks/1/data"]));

        Directory.Delete(temp["disks/1/.minio.sys"]);
        Directory.CreateDirectory(temp["disks/1/other/_predastore"]);
        Assert.Contains("minio.subPath: set it to \"other\"", await NodeScript.RunAsync(temp, text, ordinal: 0, exitCode: 1));
    }

    [SkippableTheory]
    [InlineData("minio.statefulSet=minio", "no effect without minio.claims")]
    [InlineData("minio.claims={minio}", "clients need MinIO's root key")]
    [InlineData($"{Standalone},nodes=3", "needs the name of MinIO's StatefulSet")]
    [InlineData($"{Standalone},root.user=admin", "leave root.user and root.password out")]
    [InlineData($"{Standalone},minio.subPath=../other", "subPath")]
    [InlineData($"{Standalone},minio.runAsUser=0,minio.applyFsGroup=true", "other than 0")]
    [InlineData($"{Cluster},disks=1", "set it to 2")]
    [InlineData($"{Cluster},nodes=1", "is for a cluster")]
    [InlineData($"{Cluster},minio.statefulSet=other", "does not end with -other-0")]
    [InlineData($"{Cluster},minio.claims={{tmp-minio-0,data-minio-0}}", "volume tmp has the name")]
    [InlineData($"{Cluster},clusterFile=true", "only 's3d server'")]
    public async Task Wrong_values_should_be_refused(string values, string why)
        => Assert.Contains(why, await RenderAsync(values, exitCode: 1));

    // An uninstall deletes what the chart renders, and the job "check" would read every object on a claim that it mounts.
    private static void RequireClaimsLeftAlone(string text)
    {
        Assert.DoesNotMatch("kind: PersistentVolumeClaim|persistentVolumeClaimRetentionPolicy", text);
        Assert.Contains("{name: metadata, mountPath: /disks/1}", From("check", text));
        Assert.DoesNotContain("claimName", From("check", text));
    }
}
