using System.Text;

namespace Predastore.Testing;

/// <summary>Bodies that do not compress, for tests that depend on the stored size. A seed always gives the same bytes.</summary>
public static class Noise
{
    public static byte[] Bytes(int count, int seed = 0)
    {
        byte[] bytes = new byte[count];
        new Random(seed).NextBytes(bytes);
        return bytes;
    }

    /// <summary>It uses all 128 ASCII characters, so it saves less than the eighth that compression requires.</summary>
    public static string Text(int count, int seed = 0)
        => Encoding.ASCII.GetString(Array.ConvertAll(Bytes(count, seed), one => (byte)(one >> 1)));
}
