using Predastore.Shards.Crypto;

namespace Predastore.Host.Deployment.Keys;

/// <summary>Master keys as the bytes that key files hold. Pure.</summary>
internal static class RawKeys
{
    /// <summary>The keys of a master key file; none if it has an impossible length, or is text.</summary>
    public static byte[][] Split(byte[] file) => file.Length == MasterKey.SizeBytes
        || (file.Length % MasterKey.SizeBytes == 0 && file.AsSpan().ContainsAnyExceptInRange((byte)'\t', (byte)'~'))
            ? [.. file.Chunk(MasterKey.SizeBytes)]
            : [];

    public static byte[] Join(IEnumerable<byte[]> keys) => [.. keys.SelectMany(key => key)];

    public static byte[][] Except(IEnumerable<byte[]> keys, byte[][] others) => [.. keys.ExceptBy(others.Select(Hex), Hex)];

    public static ulong IdOf(byte[] bytes)
    {
        using var key = new MasterKey(bytes);
        return key.Id;
    }

    public static string NameOf(byte[] key) => MasterKey.NameOf(IdOf(key));

    public static string Hex(byte[] key) => Convert.ToHexString(key);
}
