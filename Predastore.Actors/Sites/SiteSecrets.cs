using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Sites;

/// <summary>
/// Secrets on their way between two sites, which have different master keys. They travel under a key that is derived from the
/// secret of the link key. Members throw <see cref="ReplicationException"/> if a secret cannot be unwrapped.
/// </summary>
internal sealed class SiteSecrets : IDisposable
{
    private readonly MasterKeys _masters;
    private readonly KeyWrap _wrap;

    /// <param name="masters">Of this site.</param>
    /// <param name="linkSecret">As the row of the remote or of the link key has it.</param>
    public SiteSecrets(MasterKeys masters, ByteString linkSecret)
    {
        _masters = masters;
        _wrap = With(
            () => masters.UnwrapSecret(linkSecret.Span), plain => new KeyWrap(SHA256.HashData(plain), "predastore/1/site"));
    }

    public ByteString Export(ByteString stored)
        => With(() => _masters.UnwrapSecret(stored.Span), plain => ByteString.CopyFrom(_wrap.Wrap(plain)));

    public ByteString Import(ByteString sent)
        => With(() => Unwrap(sent), plain => ByteString.CopyFrom(_masters.WrapSecret(plain)));

    public void Export(IEnumerable<Setting> settings) => Change(settings, Export);

    public void Import(IEnumerable<Setting> settings) => Change(settings, Import);

    /// <summary>The same at both sites for the same text. Nobody else can test a guess with it.</summary>
    public string MarkOf(string text) => Convert.ToBase64String(_wrap.Wrap(SHA256.HashData(Encoding.UTF8.GetBytes(text))));

    public void Dispose() => _wrap.Dispose();

    private static void Change(IEnumerable<Setting> settings, Func<ByteString, ByteString> change)
    {
        foreach (Setting setting in settings)
        {
            if (setting.Identity is { Secret.IsEmpty: false } row)
                row.Secret = change(row.Secret);
        }
    }

    private static T With<T>(Func<byte[]> unwrap, Func<byte[], T> use)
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
