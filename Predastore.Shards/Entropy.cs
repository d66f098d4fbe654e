using System.Security.Cryptography;

namespace Predastore.Shards;

/// <summary>
/// Random keys and ids for code that the simulation runs. Only the simulation's own build can seed them, so that a run can be
/// repeated. Every other build takes them from the operating system.
/// </summary>
internal static class Entropy
{
#if PLANTED_BUGS
    [ThreadStatic]
    private static Random? s_seeded;

    public static void Seed(Random? seeded) => s_seeded = seeded;

    public static void Fill(Span<byte> bytes)
    {
        if (s_seeded is null)
            RandomNumberGenerator.Fill(bytes);
        else
            s_seeded.NextBytes(bytes);
    }

    public static Guid NewGuid()
    {
        Span<byte> bytes = stackalloc byte[16];
        Fill(bytes);
        return new Guid(bytes);
    }
#else
    public static void Fill(Span<byte> bytes) => RandomNumberGenerator.Fill(bytes);

    public static Guid NewGuid() => Guid.NewGuid();
#endif

    public static byte[] Bytes(int count)
    {
        byte[] bytes = new byte[count];
        Fill(bytes);
        return bytes;
    }

    public static ulong NextUInt64()
    {
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        Fill(bytes);
        return BitConverter.ToUInt64(bytes);
    }
}
