using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Shards;

namespace Predastore.Host.Setup;

/// <summary>What somebody types after <c>s3d setup</c>.</summary>
internal static class NextSteps
{
    public static void Write(TextWriter output, ClusterPlan plan, ClusterFile file, ClusterFolder made, string folder)
    {
        string program = ThisProgram.Name, several = Plural.Word(plan.DisksPerHost, "disk");
        output.WriteLine(
            $"""

            {Plural.Count(plan.Hosts.Count, "host")} with {plan.DisksPerHost} {several}{(plan.Hosts.Count > 1 ? " each" : "")}: {file.Rs.Data} data and {Plural.Count(file.Rs.Parity, "parity shard")} (--shards {file.Rs.Data}+{file.Rs.Parity}), metadata on {Plural.Count(file.Dbs.Count, "host")}.
            {(plan.Layout with { Replicas = file.Dbs.Count }).Explain(plan.Hosts.Count, plan.DisksPerHost)}

            {folder} holds the master key, without which nobody can read the data, and the CA's private key. Keep a copy of it somewhere other than the hosts.

            """);
        if (plan.IsLocal)
            WriteLocal(output, made, program);
        else
            WriteRemote(output, plan, file, folder);
        output.WriteLine(
            $"""

            Then wait until all nodes are ready, and use the cluster:

              {program} wait --config {made.ConfigFile}
              . {made.ClientFile}
              aws s3 mb s3://demo

            To monitor it, load the files in {made.MonitoringPath} into Prometheus and Grafana:

              prometheus --config.file={made.MonitoringPath}/prometheus.yml
            """);
    }

    /// <summary>The command that gives a host its files.</summary>
    public static string CopyTo(ClusterFolder folder, string host)
        => $"scp {folder.HostFolder(host)}/* root@{(host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host)}:/etc/predastore/";

    /// <summary>The commands that make the folders of a host's disks and start its node.</summary>
    public static string Start(IReadOnlyList<string> disks)
        => (disks.Count == 0 ? "" : $"install -d -o predastore -g predastore {string.Join(' ', disks)} && ")
            + "systemctl enable --now predastore";

    private static void WriteLocal(TextWriter output, ClusterFolder made, string program) => output.WriteLine(
        $"""
        To run all nodes in one process on this machine:

          {program} --config {made.ConfigFile} --encryption-key-file {made.KeyFile} --base-path data
        """);

    private static void WriteRemote(TextWriter output, ClusterPlan plan, ClusterFile file, string folder)
    {
        output.WriteLine(
            "Install the predastore package on each host, then copy each host's files to it and start the service:\n");
        string start = $"chown -R predastore: /etc/predastore && {Start(plan.Disks)}";
        var made = new ClusterFolder(folder);
        foreach (string voter in file.Nodes.Select(file.HostOf).Except(plan.Hosts))
            output.WriteLine($"  {CopyTo(made, voter)}\n  ssh root@{voter} 'chown -R predastore: /etc/predastore && {Start([])}'");
        if (plan.Hosts.Any(host => host.Contains(':', StringComparison.Ordinal)))
        {
            foreach (string host in plan.Hosts)
                output.WriteLine($"  {CopyTo(made, host)}\n  ssh root@{host} '{start}'");
            return;
        }

        output.WriteLine(
            $"""
              for host in {string.Join(' ', plan.Hosts)}; do
                scp {folder}/hosts/$host/* root@$host:/etc/predastore/
                ssh root@$host '{start}'
              done
            """);
    }
}
