using Predastore.Host.Config;
using Predastore.Host.Plans;
using Predastore.Http.Minio.Volume;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;
using Predastore.Shards.Transport;

namespace Predastore.Host.Files;

/// <summary>Certificates and keys, checked in the same way by a start and by <c>s3d check</c>.</summary>
internal static class NodeFiles
{
    /// <summary>Reads the TLS files of a node.</summary>
    /// <exception cref="StartupException">A file is missing, or other nodes would refuse the certificate.</exception>
    public static ClusterTrust LoadCertificate(TlsFiles tls, uint node)
    {
        foreach ((string file, string flag) in new[] { (tls.CaFile, "--tls-ca"), (tls.CertFile, "--tls-cert"), (tls.KeyFile, "--tls-key") })
            if (!File.Exists(file))
                throw new StartupException($"{flag} {file} does not exist; correct it or create certificates with s3d certs");
        try
        {
            ClusterTrust trust = ClusterTrust.LoadFiles(tls.CaFile, tls.CertFile, tls.KeyFile);
            if (trust.Node == node)
                return trust;
            uint other = trust.Node;
            trust.Dispose();
            throw new StartupException(
                $"the certificate {tls.CertFile} belongs to node {other}, but this is node {node}; use this node's certificate");
        }
        catch (InvalidDataException e)
        {
            throw new StartupException($"TLS files of node {node}: {e.Message}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new StartupException(
                $"TLS files of node {node} cannot be read: {e.Message}; correct their owner and permissions");
        }
    }

    /// <summary>A warning for each key file that is accepted only because its file system has no modes.</summary>
    public static IEnumerable<string> WarningsOf(NodePlan node)
        => node.Self.MasterKeyFiles.Append(node.Self.Tls?.KeyFile).OfType<string>().Where(UnixModes.AreIgnoredFor).Select(file =>
            $"other users can read the key {file}, because its file system has no Unix permissions; "
                + "keep it on another file system")
            .Concat(MinioBucketsAround(node).Select(bucket =>
                $"MinIO lists {bucket} as a bucket, and deleting that bucket erases data of this store; "
                + "move the data to a directory whose name begins with a dot, or remove .minio.sys if MinIO is gone"));

    /// <summary>Reads the master keys, and returns their ids.</summary>
    /// <param name="files">The key files.</param>
    /// <param name="mayBeNew">Tells whether the store may have no data yet, so that a new key would do.</param>
    /// <exception cref="StartupException">A file is missing, open to others or no key.</exception>
    public static IReadOnlyList<string> CheckMasterKeys(IReadOnlyList<string> files, Func<bool>? mayBeNew = null)
    {
        try
        {
            using MasterKeys keys = KeyFiles.Load(files);
            return [.. keys.All.Select(key => MasterKey.NameOf(key.Id))];
        }
        catch (MasterKeyException e)
        {
            string advice = mayBeNew?.Invoke() == true
                ? "Only for a new cluster, create it with 's3d keygen', and copy it to all nodes."
                : "A new key cannot decrypt the data.";
            throw new StartupException(!e.LacksKey ? e.Message
                : $"{e.Message} Correct the path, or copy the key from another node or your saved copy. {advice}");
        }
    }

    private static IEnumerable<string> MinioBucketsAround(NodePlan node)
        => node.Disks.Select(storage => storage.Folder).Append(node.Db).Append(node.Self.Folder).OfType<string>()
            .Select(folder => DiskQueue.Of(folder).AnswerOr(null, () => MinioVolume.FindBucketAround(folder)))
            .OfType<string>().Distinct();
}
