using System.Net;
using System.Security.Cryptography.X509Certificates;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Host.Plans;
using Predastore.Shards;
using Predastore.Shards.Transport;

namespace Predastore.Host.Deployment.Server;

/// <summary>
/// What <c>s3d server</c> prints when it is ready: addresses, key, what a lost or stolen disk means, and commands to try.
/// </summary>
internal sealed class ServerGuide(NodePlan node, RootKey root, bool isRootGiven, IReadOnlyList<string> folders, string rewind)
{
    private const string PrivateCa = "\n  # If a private CA has issued the certificate: export AWS_CA_BUNDLE=CA_FILE";

    public void Write(TextWriter output, bool hidesKey, bool mayShowSecrets)
    {
        (string scheme, HostPort address) = node.Self.Ports.Main;
        bool showsKey = !isRootGiven && !hidesKey;
        var secret = new RootKeyText(root, mayShowSecrets)
        {
            Command = showsKey && KeyFiles.IsLocked(root.Source)
                ? $"{ThisProgram.Name} root-secret {ShellText.Word(folders[0])}"
                : null,
        };
        string kept = showsKey && mayShowSecrets ? $", kept in {KeyFiles.PathOf(root.Source)}" : "";
        string key = !node.Of(NodeSetting.RootAccess)
            ? $"switched off by {node.Settings.SourceOf(NodeSetting.RootAccess)!.Source}"
            : showsKey ? $"{root.Id}, secret {secret.ForReader}{kept}"
            : $"{(hidesKey ? "" : root.Id + ", ")}from {root.Source}";
        output.WriteLine(
            $"""

            S3          {Url(address)}{(HostAddress.IsWildcard(address.Host) ? " and all other addresses of this machine" : "")}
            Console     {(node.Self.Ports.Console is { } console ? Url(console.Address) : "off")}
            Root key    {key}
            Region      {node.Cluster.Region}
            Data        {string.Join(' ', folders)}: {Safety(node)}
            Master key  {string.Join(" and ", node.Self.MasterKeyFiles.Select(KeyFiles.PathOf))}: {Secrecy(node, folders)}
            Rewind      {rewind}

            To try it, in a shell:
              export AWS_ENDPOINT_URL={Url(address)} AWS_DEFAULT_REGION={node.Cluster.Region}
              export AWS_ACCESS_KEY_ID={(showsKey ? root.Id : "ROOT_USER")}
              export AWS_SECRET_ACCESS_KEY={(showsKey ? secret.ForShell : "ROOT_PASSWORD")}{(scheme == "https" ? PrivateCa : "")}
              aws s3 mb s3://demo
              {ThisProgram.Name} status
            """);

        string Url(HostPort at) => UrlOf(scheme, at);
    }

    /// <summary>The line that MinIO prints to stderr when it is ready. Testcontainers for Rust waits for it.</summary>
    public string ApiLine() => $"API: {UrlOf(node.Self.Ports.Main.Scheme, node.Self.Ports.Main.Address)}";

    /// <summary>The first of some hosts that a certificate covers, or else a name of the certificate.</summary>
    internal static string CoveredHost(X509Certificate2 certificate, string[] hosts)
        => Array.Find(hosts, host => Uri.CheckHostName(host) != UriHostNameType.Unknown && certificate.MatchesHostname(host))
            ?? NodeCertificate.NamesOf(certificate).OrderBy(name => name.StartsWith('*')).FirstOrDefault()
                ?.Replace("*", "HOST", StringComparison.Ordinal)
            ?? hosts[0];

    private string UrlOf(string scheme, HostPort at)
    {
        string own = HostAddress.IsWildcard(at.Host) ? "localhost" : at.Host;
        string[] hosts = [own, node.Cluster.HostOf(node.Node), Dns.GetHostName()];
        try
        {
            if (scheme == "https" && node.Self is { Tls: null, Ports.Certificate.Cert: var file })
                return $"https://{at with { Host = CoveredHost(PemText.Chain(PemText.Read(file), file)[0], hosts) }}";
        }
        catch (Exception error) when (error is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            // The file is being renewed. The node has its own copy.
        }

        return $"{scheme}://{at with { Host = own }}";
    }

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
        => node.Self.MasterKeyFiles.All(KeyFiles.IsLocked)
            ? "split across the drives, so one stolen disk reveals names but no content"
            : node.Self.MasterKeyFiles.Any(file => folders.Any(folder => LocalPaths.IsWithin(file, folder)))
            ? "stored with the data, so a stolen disk can be decrypted; use --encryption-key-file to keep it elsewhere"
            : "a stolen disk reveals names but no content; keep a copy, because the data cannot be decrypted without it";
}
