using System.Globalization;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Host.Plans;
using Predastore.Shards.Transport;

namespace Predastore.Host.Commands;

/// <summary>
/// The part of <c>s3d check</c> that reads certificates and keys. Files that a flag names must be there. Those of <c>[tls]</c> are read where they
/// are there: a cluster file is also checked on machines that run no node.
/// </summary>
internal static class NodeFilesCheck
{
    /// <summary>Checks them; returns a line for each file that is good.</summary>
    /// <exception cref="StartupException">A file is wrong: the line that a start would end with.</exception>
    public static IEnumerable<string> Run(ClusterFile file, uint? only, SettingValues flags, TimeProvider time)
    {
        if (only is not null && !file.Nodes.Contains(only.Value))
            throw new StartupException($"{file.Source} has no node {only}; --node must be one of {string.Join(", ", file.Nodes)}");
        SettingValues all = flags.Over(file.Settings);
        string? ca = all.Of(FileSetting.TlsCa), cert = all.Of(FileSetting.TlsCert), key = all.Of(FileSetting.TlsKey);
        bool given = FileSetting.Tls.Rows.Any(flags.Has);
        if (given || ca is not null || cert is not null || key is not null)
        {
            if (given && (ca is null || cert is null || key is null))
            {
                throw new StartupException(
                    "a certificate can only be checked together with its key and the CA; give --tls-ca, --tls-cert and --tls-key", ExitCode.Usage);
            }

            foreach (uint node in only is uint one ? [one] : NodesOf(file, cert))
            {
                if (Files(ca, cert, key, node) is not { } tls)
                    continue;
                if (given || (File.Exists(tls.CaFile) && File.Exists(tls.CertFile) && File.Exists(tls.KeyFile)))
                    foreach (string line in Certificate(file, tls, node, time))
                        yield return line;
                else
                    yield return $"not checked: the TLS files of node {node} are not on this machine";
            }
        }

        if (CertificateFiles.Of(all) is { } files)
        {
            yield return File.Exists(files.Cert)
                ? $"certificate for clients: {files.Cert}, valid until {new PublicCertificate(files).Ends:yyyy-MM-dd}"
                : "not checked: the certificate for clients is not on this machine";
        }

        if (flags.Of(NodeSetting.MasterKeyFiles) is [_, ..] keys)
        {
            IReadOnlyList<string> ids = NodeFiles.CheckMasterKeys(keys, mayBeNew: () => true);
            yield return $"master key: {string.Join(", ", keys)} ({string.Join(", ", ids)})";
        }
    }

    private static IEnumerable<string> Certificate(ClusterFile file, TlsFiles tls, uint node, TimeProvider time)
    {
        using ClusterTrust trust = NodeFiles.LoadCertificate(tls, node);
        yield return $"certificate of node {node}: {tls.CertFile}, valid until {NodeCertificate.Day(trust.Certificate.NotAfter)}";
        if (trust.Certificate.NotAfter.ToUniversalTime() - time.GetUtcNow().UtcDateTime < NodeCertificate.EndsSoon)
            yield return $"warning: {tls.CertFile} expires soon; replace it (node {node} reloads it without a restart)";
        if (NodeCertificate.Missing(trust.Certificate, file.NamesOf(node)) is { Count: > 0 } missing)
            yield return $"warning: {tls.CertFile} is not valid for {string.Join(", ", missing)}, so clients that use this address reject node {node}; create a new certificate with 's3d certs'";
    }

    // One certificate without a placeholder is that of one node: the one that it names, where no flag does.
    private static IReadOnlyList<uint> NodesOf(ClusterFile file, string? cert)
    {
        if (cert is null || cert.Contains(NodeSetting.NodePlaceholder, StringComparison.Ordinal) || !File.Exists(cert))
            return file.Nodes;
        try
        {
            var found = PemText.Chain(PemText.Read(cert), cert);
            if (!NodeName.TryRead(found[0], out uint named))
                return [file.Nodes[0]];
            return file.Nodes.Contains(named) ? [named]
                : throw new StartupException($"the certificate {cert} belongs to node {named}, but {file.Source} has no such node");
        }
        catch (InvalidDataException e)
        {
            throw new StartupException(e.Message);
        }
    }

    private static TlsFiles? Files(string? ca, string? cert, string? key, uint node) => ca is null || cert is null || key is null
        ? null
        : new TlsFiles(Of(ca, node), Of(cert, node), Of(key, node));

    private static string Of(string path, uint node)
        => path.Replace(NodeSetting.NodePlaceholder, node.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal);
}
