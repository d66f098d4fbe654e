using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Sites;

/// <summary>
/// Rewraps secrets for transfer between two sites, which have different master keys. In transit they are encrypted with a key
/// derived from the secret of the replication key. Members throw <see cref="ReplicationException"/> if a secret cannot be
/// unwrapped.
/// </summary>
internal sealed class SiteSecrets : IDisposable
{
    private readonly MasterKeys _masters;
    private readonly KeyWrap _wrap;

    /// <param name="masters">The master keys of this site.</param>
    /// <param name="replicationSecret">Wrapped, as stored in the row of the remote or of the replication key.</param>
    public SiteSecrets(MasterKeys masters, ByteString replicationSecret)
    {
        _masters = masters;
        _wrap = UsePlaintext(
            () => masters.Unwrap(KeyPurpose.StoredSecret, replicationSecret.Span),
            plain => new KeyWrap(SHA256.HashData(plain), "predastore/1/site"));
    }

    public ByteString Export(ByteString stored) => UsePlaintext(
        () => _masters.Unwrap(KeyPurpose.StoredSecret, stored.Span), plain => ByteString.CopyFrom(_wrap.Wrap(plain)));

    public ByteString Import(ByteString sent) => UsePlaintext(() => Unwrap(sent), plain => _masters.WrapSecret(plain));

    public void Export(IEnumerable<Setting> settings) => Rewrap(settings, Export);

    public void Import(IEnumerable<Setting> settings) => Rewrap(settings, Import);

    /// <summary>A keyed hash that is equal on both sites for the same text. Nobody else can use it to test a guess.</summary>
    public string HashOf(string text) => Convert.ToBase64String(_wrap.Wrap(SHA256.HashData(Encoding.UTF8.GetBytes(text))));

    public void Dispose() => _wrap.Dispose();

    private static void Rewrap(IEnumerable<Setting> settings, Func<ByteString, ByteString> rewrap)
    {
        foreach (Setting setting in settings)
        {
            if (setting.Identity is { Secret.IsEmpty: false } row)
                row.Secret = rewrap(row.Secret);
        }
    }

    private static T UsePlaintext<T>(Func<byte[]> unwrap, Func<byte[], T> use)
    {
        byte[] plain = [];
        try
        {
            return use(plain = unwrap());
        }
        catch (Exception error) when (error is KeyUnwrapException or ArgumentException)
        {
            throw new ReplicationException(ReplicationFaultKind.Key, $"A secret cannot be unwrapped: {error.Message}", error);
        }
        finally
        {
            CryptographicOperations.ZeroMemory(plain);
        }
    }

    private byte[] Unwrap(ByteString sent)
    {
        Span<byte> plain = stackalloc byte[KeyWrap.SecretBytesMax];
        byte[] secret = plain[.._wrap.Unwrap(sent.Span, plain)].ToArray();
        CryptographicOperations.ZeroMemory(plain);
        return secret;
    }
}
