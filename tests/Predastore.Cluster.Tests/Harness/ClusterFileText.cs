using Predastore.Testing;

namespace Predastore.Cluster.Tests.Harness;

/// <summary>The cluster file of a shape.</summary>
internal static class ClusterFileText
{
    public static string Of(ClusterShape shape, LoopbackNetwork network) => $"""
        version = 1
        region = "{ClusterFolder.Region}"

        [rs]
        data = {shape.Data}
        parity = {shape.Parity}

        [s3]
        port = {ClusterFolder.S3Port}
        {shape.S3Settings}

        [cluster]
        name = "test"
        port = {ClusterFolder.ControlPort}

        [transport]
        kind = "{shape.Transport}"
        {(shape.PlainReadsPort is { } reads ? $"plain_reads_port = {reads}" : "")}

        [[auth]]
        access_key_id = "{ClusterFolder.AccessKeyId}"
        secret_access_key = "{ClusterFolder.SecretAccessKey}"
        account_id = "123456789012"
        display_name = "test"
        {string.Concat(Enumerable.Range(1, shape.Replicas).Select(node => Replica(node, shape, network)))}
        {string.Concat(shape.Disks.Select(disk => Disk(disk, shape.NodeOf(disk), network)))}
        {shape.MoreToml}

        """;

    public static string Disk(int id, int node, LoopbackNetwork network) => $"""

        [[storage]]
        id = {id}
        node = {node}
        host = "{network.Host(node)}"
        port = {network.DataPort(node)}
        path = "storage-{id}"

        """;

    private static string Replica(int node, ClusterShape shape, LoopbackNetwork network) => $"""

        [[db]]
        id = {node}
        host = "{network.Host(node)}"
        port = {ClusterFolder.ControlPort}
        path = "db"
        {(node < shape.FirstStorageNode ? $"data_port = {network.DataPort(node)}" : "")}

        """;
}
