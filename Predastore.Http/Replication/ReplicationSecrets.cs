using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Http.Remotes;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Replication;

/// <summary>The secret of a replication key, which both ends hold under their own master key.</summary>
public static class ReplicationSecrets
{
    /// <summary>32 bytes that both ends share, for a <see cref="KeyWrap"/> with a purpose of its own.</summary>
    /// <param name="masters">Of this node.</param>
    /// <param name="wrapped">The secret of a remote, or of a replication key.</param>
    /// <exception cref="ReplicationException">This node cannot unwrap it.</exception>
    public static byte[] Of(MasterKeys masters, ByteString wrapped)
        => HMACSHA256.HashData(Unwrap(masters, wrapped), "predastore/1/link-secret"u8);

    /// <exception cref="ReplicationException">This node cannot unwrap it.</exception>
    internal static byte[] Unwrap(MasterKeys masters, ByteString wrapped)
        => Guard(() => masters.Unwrap(KeyPurpose.StoredSecret, wrapped.Span));

    /// <exception cref="ReplicationException">This node cannot unwrap them.</exception>
    internal static RemoteSecrets Of(MasterKeys masters, RemoteRow remote) => Guard(() => RemoteSecrets.Of(remote, masters));

    private static T Guard<T>(Func<T> unwrap)
    {
        try
        {
            return unwrap();
        }
        catch (KeyUnwrapException error)
        {
            throw new ReplicationException(
                ReplicationFaultKind.Key, $"This node cannot read the secret of the replication key: {error.Message}", error);
        }
    }
}
