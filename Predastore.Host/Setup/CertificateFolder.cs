using System.Security.Cryptography.X509Certificates;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Shards.Transport;

namespace Predastore.Host.Setup;

/// <summary>What became of one file of a <see cref="CertificateFolder"/>.</summary>
/// <param name="Made">False if it is kept as it was.</param>
/// <param name="Why">Why it was made anew, or is kept although it does not fit; null where there is nothing to say.</param>
internal sealed record CertificateNote(string File, bool Made, string? Why);

/// <summary>
/// A folder with a development CA and node certificates: <c>ca.pem</c>, <c>ca-key.pem</c>, <c>node-N.pem</c>,
/// <c>node-N-key.pem</c>. What fits the cluster file is kept; what is missing, ends soon or is for other addresses is made.
/// </summary>
internal sealed class CertificateFolder(string folder)
{
    public string CaFile => Path.Combine(folder, "ca.pem");

    public string CaKeyFile => Path.Combine(folder, "ca-key.pem");

    /// <summary>Certificate of a node; with <see cref="NodeSetting.NodePlaceholder"/> for the number, of all.</summary>
    public string CertFile(string node) => Path.Combine(folder, $"node-{node}.pem");

    /// <summary>Private key of a node.</summary>
    public string KeyFile(string node) => Path.Combine(folder, $"node-{node}-key.pem");

    /// <summary>Makes what the nodes of a file lack, and says what became of each certificate.</summary>
    /// <exception cref="StartupException">Something is missing that cannot be made, or what is there does not fit.</exception>
    public IReadOnlyList<CertificateNote> Fill(ClusterFile file, TimeProvider time)
    {
        PrivateFile.CreateFolder(folder);
        var notes = new List<CertificateNote>();
        DevelopmentCa? ca = null;
        try
        {
            if (File.Exists(CaFile))
            {
                EndWithLineFeed(CaFile);
                notes.Add(new CertificateNote(CaFile, Made: false, null));
            }
            else
            {
                ca = MakeCa(file, time);
                notes.Add(new CertificateNote(CaFile, Made: true, null));
            }

            foreach (uint node in file.Nodes)
            {
                IReadOnlyList<string> hosts = file.NamesOf(node);
                string? why = HasNode(node) ? WhyAnew(node, hosts, time) : null;
                if (HasNode(node) && (why is null || !File.Exists(CaKeyFile)))
                {
                    notes.Add(new CertificateNote(CertFile($"{node}"), Made: false, why is null ? null : $"{why}; a new one "
                        + $"cannot be issued without {CaKeyFile}"));
                    continue;
                }

                ca ??= Import(node, time);
                if (why is not null)
                    SetAside(node);
                IssuedCertificate issued = ca.IssueNode(node, hosts);
                PemFile.WriteKey(KeyFile($"{node}"), issued.KeyPem);
                PemFile.WriteCertificate(CertFile($"{node}"), issued.CertificatePem);
                notes.Add(new CertificateNote(CertFile($"{node}"), Made: true, why));
            }
        }
        finally
        {
            ca?.Dispose();
        }

        foreach (uint node in file.Nodes)
            Verify(node);
        return notes;
    }

    private DevelopmentCa MakeCa(ClusterFile file, TimeProvider time)
    {
        // Do not make a new CA while certificates of a lost one exist, because the nodes would refuse each other.
        if (file.Nodes.Any(HasNode))
            throw new StartupException($"{CaFile} is missing, but certificates that it has signed exist; put it back or empty {folder}");
        DevelopmentCa ca = DevelopmentCa.Create($"Predastore development CA ({file.Name})", time);
        PemFile.WriteKey(CaKeyFile, ca.ExportKeyPem());
        PemFile.WriteCertificate(CaFile, ca.CertificatePem);
        return ca;
    }

    private bool HasNode(uint node) => File.Exists(CertFile($"{node}")) && File.Exists(KeyFile($"{node}"));

    // Null if the certificate can stay.
    private string? WhyAnew(uint node, IReadOnlyList<string> hosts, TimeProvider time)
    {
        string path = CertFile($"{node}");
        X509Certificate2Collection found = Read(() => PemText.Chain(PemText.Read(path), path));
        try
        {
            // That of another node is a mistake of whoever copied it: it is said, and nothing is overwritten.
            if (!NodeName.TryRead(found[0], out uint bound) || bound != node)
                return null;
            EndWithLineFeed(path);
            List<string> causes = [];
            if (NodeCertificate.Missing(found[0], hosts) is { Count: > 0 } missing)
                causes.Add($"it did not cover {string.Join(", ", missing)}");
            if (NodeCertificate.Outdated(found[0], node, hosts) is { Count: > 0 } outdated)
                causes.Add($"it covered {string.Join(", ", outdated)}, which the cluster file does not list");
            if (found[0].NotAfter.ToUniversalTime() - time.GetUtcNow().UtcDateTime < NodeCertificate.EndsSoon)
                causes.Add($"it expires on {NodeCertificate.Day(found[0].NotAfter)}");
            return causes.Count == 0 ? null : string.Join("; ", causes);
        }
        finally
        {
            foreach (X509Certificate2 cert in found)
                cert.Dispose();
        }
    }

    // Somebody may have made it by hand, with names that this program does not know of.
    private void SetAside(uint node)
    {
        foreach (string path in new[] { CertFile($"{node}"), KeyFile($"{node}") })
            File.Copy(path, path + ".old", overwrite: true);
    }

    // Files of older versions end without one, and 'cat' would join the last line with the first of the next file.
    private static void EndWithLineFeed(string path)
    {
        string text = File.ReadAllText(path);
        if (text.Length > 0 && text[^1] != '\n')
            PemFile.WriteCertificate(path, text);
    }

    private DevelopmentCa Import(uint node, TimeProvider time)
    {
        if (!File.Exists(CaKeyFile))
            throw new StartupException(
                $"cannot issue a certificate for node {node}, because {CaKeyFile} is missing; put it back or empty {folder}");
        try
        {
            return DevelopmentCa.Import(PemText.Read(CaFile), PemText.Read(CaKeyFile), time);
        }
        catch (InvalidDataException e)
        {
            throw new StartupException($"{CaFile} and {CaKeyFile}: {e.Message}; put the right files back or empty {folder}");
        }
    }

    private void Verify(uint node)
    {
        try
        {
            using ClusterTrust trust = ClusterTrust.Load(
                PemText.Read(CaFile), PemText.Read(CertFile($"{node}")), PemText.Read(KeyFile($"{node}")));
            if (trust.Node != node)
                throw new InvalidDataException($"it belongs to node {trust.Node}");
        }
        catch (InvalidDataException e)
        {
            throw new StartupException(
                $"{CertFile($"{node}")} is not usable: {e.Message}; delete it and its key, and s3d issues new ones");
        }
    }

    private static T Read<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (InvalidDataException e)
        {
            throw new StartupException($"{e.Message}; delete it and its key to have new ones issued");
        }
    }
}
