using Predastore.Shards.Segments;

namespace Predastore.Cluster.Tests.Server;

/// <summary>Damages stored shards, also while their node runs.</summary>
internal static class SegmentDamage
{
    /// <summary>Changes a byte in each extent below a directory whose length is in a range.</summary>
    public static void Apply(string folder, long bytesMin = 0, long bytesMax = long.MaxValue)
    {
        int count = 0;
        byte[] block = new byte[ExtentHeader.Bytes + 100];
        foreach (string path in Directory.GetFiles(folder, "*.segment", SearchOption.AllDirectories))
        {
            using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
            for (long at = SegmentHeader.Bytes; RandomAccess.Read(file, block, at) == block.Length; at += ExtentHeader.Alignment)
            {
                if (!ExtentHeader.TryDecode(block.AsSpan(0, ExtentHeader.Bytes), out ExtentHeader header)
                    || header.Length < bytesMin || header.Length > bytesMax)
                    continue;
                block[^1]++;
                RandomAccess.Write(file, block, at);
                count++;
            }
        }

        Assert.NotEqual(0, count);
    }
}
