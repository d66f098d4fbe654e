using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;

namespace Predastore.Testing;

/// <summary>Bodies that do not compress, for tests that depend on the stored size. A seed always gives the same bytes.</summary>
public static class Noise
{
    private static readonly ConcurrentDictionary<string, int> Calls = [];

    /// <summary>Other bytes at each call, for keys and bodies that must differ. Each caller has its own sequence.</summary>
    public static byte[] Next(int count, [CallerFilePath] string file = "", [CallerMemberName] string member = "")
        => Bytes(count, NextSeed(file, member));

    /// <summary>The same for a number from 0 to below a limit.</summary>
    public static int Below(int limit, [CallerFilePath] string file = "", [CallerMemberName] string member = "")
        => (int)((uint)NextSeed(file, member) % limit);

    public static byte[] Bytes(int count, int seed = 0)
    {
        byte[] bytes = new byte[count];
        new Random(seed).NextBytes(bytes);
        return bytes;
    }

    /// <summary>It uses all 128 ASCII characters, so it saves less than the eighth that compression requires.</summary>
    public static string Text(int count, int seed = 0)
        => Encoding.ASCII.GetString(Array.ConvertAll(Bytes(count, seed), one => (byte)(one >> 1)));

    private static int NextSeed(string file, string member)
    {
        string caller = $"{Path.GetFileName(file)} {member}";
        int call = Calls.AddOrUpdate(caller, 1, (_, calls) => calls + 1);
        return BitConverter.ToInt32(SHA256.HashData(Encoding.UTF8.GetBytes($"{Seeds.First} {caller} {call}")));
    }
}
