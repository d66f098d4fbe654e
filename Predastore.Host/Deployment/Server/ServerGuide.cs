using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Host.Plans;

namespace Predastore.Host.Deployment.Server;

/// <summary>
/// What <c>s3d server</c> prints when it is ready: addresses, key, what a lost or stolen disk means, and commands to try.
/// </summary>
internal sealed class ServerGuide(NodePlan node, RootKey root, bool isRootGiven, IReadOnlyList<string> folders, string rewind)
{
    public void Write(TextWriter output, bool hidesKey)
    {
        (string scheme, HostPort address) = node.Self.Ports.Main;
        bool showsKey = !isRootGiven && !hidesKey;
        string key = showsKey ? $"{root.Id}, secret {root.Secret}, kept in {root.Source}"
            : $"{(hidesKey ? "" : root.Id + ", ")}from {root.Source}";
        output.WriteLine(
            $"""

            S3          {Url(address)}{(HostAddress.IsWildcard(address.Host) ? " and all other addresses of this machine" : "")}
            Console     {(node.Self.Ports.Console is { } console ? Url(console.Address) : "off")}
            Root key    {key}
            Region      {node.Cluster.Region}
            Data        {string.Join(' ', folders)}: {Safety(node)}
            Master key  {string.Join(" and ", node.Self.MasterKeyFiles)}: {Secrecy(node, folders)}
            Rewind      {rewind}

            To try it, in a shell:
              export AWS_ENDPOINT_URL={Url(address)} AWS_DEFAULT_REGION={node.Cluster.Region}
              export AWS_ACCESS_KEY_ID={(showsKey ? root.Id : "ROOT_USER")}
              export AWS_SECRET_ACCESS_KEY={(showsKey ? root.Secret : "ROOT_PASSWORD")}
              aws s3 mb s3://demo
              {ThisProgram.Name} status
            """);

        string Url(HostPort at) => UrlOf(scheme, at);
    }

    /// <summary>The line that MinIO prints to stderr when it is ready. Testcontainers for Rust waits for it.</summary>
    public string ApiLine() => $"API: {UrlOf(node.Self.Ports.Main.Scheme, node.Self.Ports.Main.Address)}";

    private static string UrlOf(string scheme, HostPort at)
        => $"{scheme}://{(HostAddress.IsWildcard(at.Host) ? at with { Host = "localhost" } : at)}";

    private static string Safety(NodePlan node) => node.Cluster switch
    {
        { Rs: var rs, Nodes.Count: var hosts } when node.Self.Facts == ServerInput.OfMember
            => $"node {node.Node} of a cluster; hosts: {hosts}, erasure coding: {rs.Data}+{rs.Parity}",
        _ when node.OpensPeerPorts => "three nodes of the built-in cluster",
        { Rs.Parity: 0 } => "no redundancy, so losing the disk loses the data",
        { Rs.Parity: var parity } when !node.Self.MirrorsReplica
            => $"objects survive the loss of {Disks(parity)}, but losing the metadata drive stops the store until it is restored",
        { Rs.Parity: var parity } => $"while the store is healthy, objects and metadata survive the loss of {Disks(parity)}",
    };

    private static string Disks(int count) => count == 1 ? "one disk" : $"{count} disks";

    private static string Secrecy(NodePlan node, IReadOnlyList<string> folders)
        => node.Self.MasterKeyFiles.Any(file => folders.Any(folder => LocalPaths.IsWithin(file, folder)))
            ? "stored with the data, so a stolen disk can be decrypted; use --encryption-key-file to keep it elsewhere"
            : "a stolen disk reveals names but no content; keep a copy, because the data cannot be decrypted without it";
}
