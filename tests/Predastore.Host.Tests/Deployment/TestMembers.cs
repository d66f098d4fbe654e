using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Joining;
using Predastore.Testing;

namespace Predastore.Host.Tests.Deployment;

internal static class TestMembers
{
    public static Applicant Host(string name, params string[] list)
        => new(name, ["/data"], Noise.Next(32), list, null, null);

    public static ClusterDefinition Cluster(params string[] hosts) => AdmissionRules.Found(
        "id", hosts.Select(host => Host(host)), "us-east-1", new SharedSettings("", "/etc/settings.toml", "first"));

    public static ClusterDefinition Add(this ClusterDefinition definition, string host, params string[] directories)
        => definition.Add(Host(host) with { Directories = directories });

    public static ClusterDefinition Moved(this ClusterDefinition definition, uint node, string host)
        => definition.Relocate(node, definition.Find(node)!.Location with { Host = host });
}
