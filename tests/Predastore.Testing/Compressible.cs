using System.Text;

namespace Predastore.Testing;

/// <summary>Bodies that compress. A seed always gives the same bytes, and no two ranges of them are alike.</summary>
public static class Compressible
{
    /// <summary>Lines of a log, which shrink to about a fifth.</summary>
    public static byte[] Text(int count, int seed)
    {
        var random = new Random(seed);
        byte[] bytes = new byte[count];
        for (int at = 0; at < count;)
        {
            byte[] line = Encoding.ASCII.GetBytes(
                $"{{\"offset\":{at},\"level\":\"info\",\"request\":\"{random.NextInt64():x16}\",\"ms\":{random.Next(900)}}}\n");
            line.AsSpan(0, Math.Min(line.Length, count - at)).CopyTo(bytes.AsSpan(at));
            at += line.Length;
        }

        return bytes;
    }

    /// <summary>Text whose middle third is random, so that a large body also has uncompressed blocks.</summary>
    public static byte[] Mixed(int count, int seed)
    {
        byte[] bytes = Text(count, seed);
        new Random(seed).NextBytes(bytes.AsSpan(count / 3, count / 3));
        return bytes;
    }
}
