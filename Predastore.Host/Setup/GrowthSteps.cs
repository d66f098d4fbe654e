using Predastore.Host.Config;
using Predastore.Host.Files;

namespace Predastore.Host.Setup;

/// <summary>What somebody types after <c>s3d grow</c>.</summary>
/// <param name="Before">The cluster file as it was.</param>
/// <param name="After">The cluster file as it is now.</param>
/// <param name="Changed">The nodes whose folders have changed.</param>
internal sealed record GrowthSteps(ClusterFile Before, ClusterFile After, IReadOnlyList<uint> Changed)
{
    /// <summary>The store that has become the first host; null if the cluster was there before.</summary>
    public FormerServer? Server { get; init; }

    public void Write(TextWriter output, ClusterFolder folder)
    {
        if (Changed.Count == 0)
        {
            output.WriteLine("The directories of all hosts are up to date; nothing was changed.");
            return;
        }

        uint[] fresh = [.. After.Nodes.Except(Before.Nodes)];
        bool hasNewCode = (After.Rs.Data, After.Rs.Parity) != (Before.Rs.Data, Before.Rs.Parity);
        bool grows = fresh.Length > 0 || hasNewCode || Server is not null;
        if (grows)
            Describe(output);
        output.WriteLine("Copy the new files to these hosts. Running nodes reload them within 20 seconds.\n");
        foreach (string host in Changed.Select(After.HostOf))
            output.WriteLine($"  {NextSteps.CopyTo(folder, host)} && ssh root@{host} 'chown -R predastore: /etc/predastore'");
        if (!grows)
            return;

        output.WriteLine(Server is null
            ? "\nThen start the new nodes, on hosts that have the predastore package installed:\n"
            : "\nThen stop 's3d server', and start the nodes, on hosts that have the predastore package installed:\n");
        if (Server is not null)
        {
            string owns = string.Join(
                ' ', Server.Disks.Append(Path.GetDirectoryName(Server.Db)).Select(Path.GetDirectoryName).Distinct());
            output.WriteLine($"  ssh root@{After.HostOf(1)} 'chown -R predastore: {owns} && {NextSteps.Start([])}'");
        }

        foreach (uint node in fresh)
        {
            string[] disks = [.. After.StoragesOf(node).Select(disk => disk.Path).Where(Path.IsPathRooted)];
            output.WriteLine($"  ssh root@{After.HostOf(node)} '{NextSteps.Start(disks)}'");
        }

        foreach (uint node in Before.Nodes.Where(node => Before.DbOf(node) is null && After.DbOf(node) is not null))
            output.WriteLine($"  ssh root@{After.HostOf(node)} 'systemctl restart predastore'    # it gets a metadata replica");
        output.WriteLine(
            $"""

            Then add them to the cluster{(hasNewCode ? ", and re-encode all objects with the new scheme" : "")}:

              {ThisProgram.Name} grow finish --config {folder.ConfigFile}{(hasNewCode ? CodeFlags() : "")}
            """);
    }

    private string CodeFlags() => $" --shards {After.Rs.Data}+{After.Rs.Parity}"
        + (After.Rs.Parity < Before.Rs.Parity ? " --allow-reduced-redundancy    # objects currently have "
        + $"{Before.Rs.Parity} parity shards" : "");

    private void Describe(TextWriter output)
    {
        int[] disks = [.. After.Storages.CountBy(disk => disk.Node).Select(host => host.Value)];
        var layout = new ClusterLayout(After.Rs.Data, After.Rs.Parity, After.Dbs.Count);
        output.WriteLine(
            $"Hosts with disks: {disks.Length}. Hosts with metadata: {layout.Replicas}. Erasure coding: "
                + $"{layout.Data}+{layout.Parity}.");
        output.WriteLine($"{layout.Explain(disks.Length, disks.Min())}\n");
        if (Server is not null)
        {
            output.WriteLine(
                $"S3 is on port {After.Of(NodeSetting.HttpsPort)} with HTTPS"
                + (Server.PlainPort is int port ? $", and on port {port} with plain HTTP. " : ". ")
                + "The new directory holds the master key and the CA's private key: "
                + "keep a copy of it somewhere other than the hosts.\n");
            output.WriteLine("Check these settings before you start the nodes:\n");
            output.WriteLine(string.Concat(Server.Notes.Select(note => $"  - {note}\n")));
        }
    }
}
