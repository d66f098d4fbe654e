using Google.Protobuf;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Metadata;

/// <summary>Secrets as metadata rows hold them.</summary>
public static class StoredSecrets
{
    /// <summary>Wraps 1 to <see cref="KeyWrap.SecretBytesMax"/> bytes under the current master key.</summary>
    public static ByteString WrapSecret(this MasterKeys masters, ReadOnlySpan<byte> secret)
        => ByteString.CopyFrom(masters.Wrap(KeyPurpose.StoredSecret, secret));
}
