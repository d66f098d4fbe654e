using CsCheck;
using Predastore.Testing;

namespace Predastore.Http.Tests.Minio.Volume;

/// <summary>
/// Checks a property with random numbers that are the same in every run. PREDASTORE_EXPLORE=1 gives new ones, and twenty times as
/// many rounds.
/// </summary>
internal static class Rounds
{
    private static readonly int Factor = Environment.GetEnvironmentVariable("PREDASTORE_EXPLORE") == "1" ? 20 : 1;

    public static void Check(int rounds, Action<Random> property)
        => Gen.Int.Uniform.Seeded().Sample(seed => property(new Random(seed)), iter: rounds * Factor, threads: 1);

    public static Task CheckAsync(int rounds, Func<Random, Task> property)
        => Gen.Int.Uniform.Seeded().SampleAsync(seed => property(new Random(seed)), iter: rounds * Factor, threads: 1);

    public static T Pick<T>(this Random random, params IReadOnlyList<T> values) => values[random.Next(values.Count)];

    public static byte[] Bytes(this Random random, int count) => Noise.Bytes(count, random.Next());

    /// <summary>The numbers below a count, in any order.</summary>
    public static int[] Order(this Random random, int count)
    {
        int[] numbers = [.. Enumerable.Range(0, count)];
        random.Shuffle(numbers);
        return numbers;
    }

    public static void FlipBit(this Random random, Span<byte> bytes)
        => bytes[random.Next(bytes.Length)] ^= (byte)(1 << random.Next(8));
}
