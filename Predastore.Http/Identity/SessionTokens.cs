using System.IO.Compression;
using System.Security.Cryptography;
using System.Text.Json;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Identity;

/// <summary>
/// Tokens of sessions: a key, wrapped by the master key, and the session, sealed with that key. Every node reads them, and nobody else.
/// Below <see cref="Feature.SessionTokenKey"/> that key is wrapped like a stored secret, because older nodes expect it. So
/// whoever knows one secret and its blob can forge a token, and that form is refused from that level on.
/// </summary>
internal static class SessionTokens
{
    private const int KeyBytes = 32;
    private const int NonceBytes = 12;
    private const int TagBytes = 16;
    private const int TextBytesMax = 64 << 10;
    private const byte FirstVersion = 1;

    /// <summary>Of sessions with grounds. A program that would pass over their members refuses the token.</summary>
    private const byte GroundedVersion = 2;

    /// <summary>The session with its token. The key of a pair of sites takes the place of the master key.</summary>
    public static Session Seal(MasterKeys masters, uint level, Session session, KeyWrap? ofSites = null)
    {
        using var packed = new MemoryStream();
        using (var deflate = new DeflateStream(packed, CompressionLevel.SmallestSize, leaveOpen: true))
            JsonSerializer.Serialize(deflate, session, SessionJson.Default.Session);
        byte[] plain = packed.ToArray(), key = RandomNumberGenerator.GetBytes(KeyBytes);
        byte[] wrapped = ofSites?.Wrap(key)
            ?? masters.Wrap(level < Feature.SessionTokenKey ? KeyPurpose.StoredSecret : KeyPurpose.SessionToken, key);
        byte[] token = new byte[2 + wrapped.Length + NonceBytes + TagBytes + plain.Length];
        (token[0], token[1]) = (VersionOf(session), (byte)wrapped.Length);
        wrapped.CopyTo(token, 2);
        Span<byte> rest = token.AsSpan(2 + wrapped.Length);
        RandomNumberGenerator.Fill(rest[..NonceBytes]);
        using var cipher = new AesGcm(key, TagBytes);
        cipher.Encrypt(rest[..NonceBytes], plain, rest[(NonceBytes + TagBytes)..], rest.Slice(NonceBytes, TagBytes));
        CryptographicOperations.ZeroMemory(key);
        return session with { Token = Convert.ToBase64String(token) };
    }

    /// <summary>The session of a token; null for anything that is no token of this cluster.</summary>
    public static Session? Open(MasterKeys masters, uint level, string text, KeyWrap? ofSites = null)
    {
        byte[] token = new byte[text.Length];
        if (!Convert.TryFromBase64String(text, token, out int length) || length < 2
            || length < 2 + token[1] + NonceBytes + TagBytes
            || !KeyWrap.TryKeyIdOf(token.AsSpan(2, token[1]), out ulong keyId))
            return null;
        KeyPurpose? purpose = PurposeOf(masters, level, keyId);
        if (purpose is null && ofSites is null)
            return null;
        ReadOnlySpan<byte> rest = token.AsSpan(2 + token[1], length - 2 - token[1]);
        byte[] plain = new byte[rest.Length - NonceBytes - TagBytes];
        try
        {
            byte[] key = ofSites is null ? masters.Unwrap(purpose!.Value, token.AsSpan(2, token[1])) : new byte[KeyBytes];
            ofSites?.Unwrap(token.AsSpan(2, token[1]), key);
            using var cipher = new AesGcm(key, TagBytes);
            cipher.Decrypt(rest[..NonceBytes], rest[(NonceBytes + TagBytes)..], rest.Slice(NonceBytes, TagBytes), plain);
            CryptographicOperations.ZeroMemory(key);
        }
        catch (Exception error) when (error is KeyUnwrapException or CryptographicException or ArgumentException)
        {
            return null;
        }

        // What decrypts was sealed here: its size is bounded by that of policies.
        using var deflate = new DeflateStream(new MemoryStream(plain), CompressionMode.Decompress);
        using var packed = new MemoryStream(TextBytesMax);
        deflate.CopyTo(packed);
        Session? session = JsonSerializer.Deserialize(packed.ToArray(), SessionJson.Default.Session);
        if (session is null || token[0] != VersionOf(session))
            return null;
        return session with { Token = text, WrappingKeyId = ofSites is null ? keyId : null, SiteKeyId = ofSites?.KeyId };
    }

    /// <summary>
    /// True if the token would no longer open. The removal of a master key ends its sessions, because whoever has stolen that key
    /// can forge them.
    /// </summary>
    public static bool HasLostItsKey(MasterKeys masters, uint level, Session? session)
        => session?.WrappingKeyId is { } id && PurposeOf(masters, level, id) is null;

    // The new form opens at every level, because another node may have heard of the end of the upgrade first.
    private static KeyPurpose? PurposeOf(MasterKeys masters, uint level, ulong keyId)
    {
        if (masters.Holds(KeyPurpose.SessionToken, keyId))
            return KeyPurpose.SessionToken;
        return level < Feature.SessionTokenKey && masters.Holds(KeyPurpose.StoredSecret, keyId) ? KeyPurpose.StoredSecret : null;
    }

    private static byte VersionOf(Session session) => session.Grounds is null ? FirstVersion : GroundedVersion;
}
