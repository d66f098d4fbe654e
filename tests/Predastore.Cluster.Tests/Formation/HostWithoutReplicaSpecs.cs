using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Formation;

/// <summary>Behind a load balancer, clients cannot avoid a host that has no metadata replica.</summary>
public sealed class HostWithoutReplicaSpecs(ITestOutputHelper output)
{
    [Fact]
    public Task Host_should_serve_a_backup_and_a_change_whose_result_is_large()
        => ServerHosts.RunAsync(new ClusterShape(4, 2, 2), output, async hosts =>
        {
            int host = (int)Assert.Single((await hosts.StatusAsync()).Nodes, node => node.Replica is null).Node;
            AmazonS3Client s3 = hosts.Client(host);
            await s3.PutBucketAsync("rules");
            await s3.PutLifecycleConfigurationAsync(
                "rules", new LifecycleConfiguration { Rules = [.. Enumerable.Range(0, 1000).Select(RuleOf)] });

            await hosts.AdminAsync(host, "backup", "--repository", hosts.PathOf("repository"));
            await s3.DeleteBucketAsync("rules");

            Assert.Empty((await s3.ListBucketsAsync()).Buckets ?? []);
        });

    private static LifecycleRule RuleOf(int number) => new()
    {
        Id = $"rule-{number}",
        Status = LifecycleRuleStatus.Enabled,
        Filter = new LifecycleFilter { Prefix = $"customers/{number:d5}/tmp/" },
        Expiration = new LifecycleRuleExpiration { Days = 30 },
    };
}
