using Predastore.Testing;

namespace Predastore.Cluster.Tests.WholeStore.Model;

/// <summary>Random choices, and sizes around the thresholds of the product.</summary>
internal static class Dice
{
    public const int KiB = 1 << 10, MiB = 1 << 20, PartBytesMin = 5 * MiB;

    private static readonly string[] KeyNames = ["a/1", "a/2", "a/b/3", "a/", "b", "b/1", "ü +&%?.txt", new('k', 1024)];

    // Inline data, fragments, Raft's large messages, copies, compression blocks, batches, streamed uploads and preallocation.
    private static readonly int[] Thresholds
        = [0, 4 * KiB, 8 * KiB, 16 * KiB, 32 * KiB, 64 * KiB, 128 * KiB, 256 * KiB, 512 * KiB, MiB, 2 * MiB];

    public static bool Chance(this Random random, int percent) => random.Next(100) < percent;

    public static T Of<T>(this Random random, params ReadOnlySpan<T> choices) => choices[random.Next(choices.Length)];

    /// <summary>One of the items, or the default if there is none.</summary>
    public static T? Any<T>(this Random random, IEnumerable<T> items)
        => items.ToArray() is { Length: > 0 } all ? all[random.Next(all.Length)] : default;

    public static string Key(this Random random) => random.Of<string>(KeyNames);

    public static int Near(this Random random, params ReadOnlySpan<int> thresholds)
        => Math.Max(0, random.Of(thresholds) + random.Of(-1, 0, 0, 1));

    public static int Size(this Random random) => random.Next(100) switch
    {
        < 65 => random.Near(Thresholds),
        < 97 => random.Next(random.Of(4 * KiB, 300 * KiB, 3 * MiB)),
        _ => random.Near(PartBytesMin, 8 * MiB),
    };

    /// <summary>Text, noise or zeros, or pieces of each, so that the start of a body can mislead about the rest.</summary>
    public static byte[] Body(this Random random, int? size = null)
    {
        byte[] body = new byte[size ?? random.Size()];
        for (int at = 0, length; at < body.Length; at += length)
        {
            int left = body.Length - at;
            length = Math.Min(left, random.Of(left, left, 32 * KiB, 256 * KiB, MiB, 1 + random.Next(left)));
            int kind = random.Next(3);
            if (kind == 0)
                new Random(random.Next()).NextBytes(body.AsSpan(at, Math.Min(length, MiB)));
            else if (kind == 1)
                Compressible.Text(Math.Min(length, MiB), random.Next()).CopyTo(body, at);

            // Blocks are compressed one by one, so this repetition saves only the time of the test.
            for (int next = MiB; next < length; next += MiB)
                Array.Copy(body, at, body, at + next, Math.Min(MiB, length - next));
        }

        return body;
    }
}
