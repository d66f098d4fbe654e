using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Remotes;

/// <summary>
/// The decrypted secrets of a remote. This is not a record, so that <c>ToString</c> cannot leak them into a log.
/// </summary>
internal sealed class RemoteSecrets(string key, string sessionToken = "", string proxyCredentials = "")
{
    /// <summary>The secret access key.</summary>
    public string Key => key;

    /// <summary>Empty for a permanent key.</summary>
    public string SessionToken => sessionToken;

    /// <summary><c>USER:PASSWORD</c>, or empty.</summary>
    public string ProxyCredentials => proxyCredentials;

    /// <summary>Most remotes have only a secret access key.</summary>
    public static implicit operator RemoteSecrets(string key) => new(key);

    /// <exception cref="KeyUnwrapException">This node lacks the master key.</exception>
    public static RemoteSecrets Of(RemoteRow row, MasterKeys masters)
    {
        return new RemoteSecrets(
            Unwrap(row.Secret),
            string.Concat(row.SessionToken.Select(Unwrap)),
            row.Proxy is { Credentials.IsEmpty: false } ? Unwrap(row.Proxy.Credentials) : "");

        string Unwrap(ByteString blob) => Encoding.UTF8.GetString(masters.Unwrap(KeyPurpose.StoredSecret, blob.Span));
    }
}
