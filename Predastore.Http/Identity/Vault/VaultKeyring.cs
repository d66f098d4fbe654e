using System.Security.Cryptography;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Identity.Vault;

/// <summary>
/// Keys of Vault's transit engine. Vault makes data keys, and each wraps the inner keys of many objects: so Vault is asked once in some minutes, and
/// not for each object. Whoever takes a key away in Vault takes it away here after that time. Thread-safe.
/// </summary>
/// <remarks>A wrapped key is the text that Vault opens, a line feed, and the inner key under the data key.</remarks>
internal sealed class VaultKeyring(VaultClient vault, TimeProvider time) : IKeyring, IDisposable
{
    /// <summary>Begins the names of these keys.</summary>
    public const string Prefix = "vault/";

    /// <summary>How long a data key is used without asking Vault.</summary>
    public static readonly TimeSpan KeptFor = TimeSpan.FromMinutes(5);

    private const string Purpose = "predastore/1/vault-key/";
    private const string Mark = "vault:";

    private readonly KeptKeys _new = new(time);
    private readonly KeptKeys _opened = new(time);

    /// <summary>True if a key of Vault wrapped it.</summary>
    public static bool HasWrapped(ReadOnlySpan<byte> wrapped) => wrapped.StartsWith("vault:"u8);

    public static S3Exception NotFound(string name)
        => S3Error.KmsNotFound.Because(
            $"Vault has no key '{name}'. An administrator can create it with 'vault write -f transit/keys/{name}'.");

    /// <inheritdoc/>
    public async Task<byte[]> WrapAsync(string name, InnerKey key, ReadOnlyMemory<byte> context, CancellationToken cancel)
    {
        string own = OwnName(name);
        VaultDataKey data = await _new.FindAsync(own, () => vault.MakeAsync(own), cancel);
        if (!data.Sealed.StartsWith(Mark, StringComparison.Ordinal) || data.Sealed.Contains('\n', StringComparison.Ordinal))
            throw new StoreException(StoreFailure.Unavailable, "Vault returned a data key in an unknown format.");
        return [.. Encoding.ASCII.GetBytes(data.Sealed), (byte)'\n', .. key.Wrap(data.Bytes, PurposeOf(context))];
    }

    /// <inheritdoc/>
    public async Task<InnerKey> UnwrapAsync(string name, ReadOnlyMemory<byte> wrapped, ReadOnlyMemory<byte> context, CancellationToken cancel)
    {
        int end = wrapped.Span.IndexOf((byte)'\n');
        if (end < 0 || !HasWrapped(wrapped.Span))
            throw Damaged(name);
        string own = OwnName(name), text = Encoding.ASCII.GetString(wrapped.Span[..end]);
        VaultDataKey data = await _opened.FindAsync($"{own} {text}", () => vault.OpenAsync(own, text), cancel);
        return InnerKey.TryUnwrap(wrapped.Span[(end + 1)..], data.Bytes, PurposeOf(context)) ?? throw Damaged(name);
    }

    /// <inheritdoc/>
    public void Dispose() => vault.Dispose();

    // It becomes part of a URL, so a name with slashes or dots alone could reach other parts of Vault.
    private static string OwnName(string name)
    {
        string own = name.StartsWith(Prefix, StringComparison.Ordinal) ? name[Prefix.Length..] : name;
        return own.Length > 0 && own.All(one => char.IsAsciiLetterOrDigit(one) || one is '-' or '_' or '.') && own.Any(char.IsAsciiLetterOrDigit) ? own : throw NotFound(own);
    }

    private static StoreException Damaged(string name) => new(StoreFailure.Damaged,
        $"The object's data key cannot be decrypted with the Vault key {name}.");

    private static string PurposeOf(ReadOnlyMemory<byte> context) => Purpose + Convert.ToHexStringLower(SHA256.HashData(context.Span));
}
