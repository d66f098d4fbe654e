using System.Globalization;
using CsCheck;

namespace Predastore.Testing;

/// <summary>
/// The source of all random inputs, so that only a change of the code changes a result. TEST_SEED is the seed of the run (default
/// 1). With PREDASTORE_EXPLORE=1, property tests get new inputs every time, and a failure prints its seed.
/// </summary>
public static class Seeds
{
    private static readonly bool Explores = Environment.GetEnvironmentVariable("PREDASTORE_EXPLORE") == "1";

    /// <summary>The seed of the run.</summary>
    public static int First { get; } = Environment.GetEnvironmentVariable("TEST_SEED") is { Length: > 0 } text
        ? int.Parse(text, NumberStyles.None, CultureInfo.InvariantCulture)
        : 1;

    /// <summary>A seed for <see cref="Random"/>.</summary>
#pragma warning disable RS0030 // New inputs were asked for.
    public static int Next() => Explores ? Random.Shared.Next() : First;
#pragma warning restore RS0030

    /// <summary>The seeds of one kind in <c>tests/failed-seeds.txt</c>.</summary>
    public static IEnumerable<ulong> Failed(string kind) => File.ReadLines(Path.Combine(Checkout.Root, "tests", "failed-seeds.txt"))
        .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        .Single(words => words.FirstOrDefault() == kind)
        .Skip(1).Select(seed => ulong.Parse(seed, CultureInfo.InvariantCulture));

    /// <summary>Fixes all inputs of a generator. CsCheck's own seed fixes only the first one.</summary>
    public static Gen<T> Seeded<T>(this Gen<T> inputs) => Explores ? inputs : new Fixed<T>(inputs);

    private sealed class Fixed<T>(Gen<T> inputs) : Gen<T>
    {
        private readonly Lock _lock = new();
        private readonly PCG _numbers = new(1, (ulong)First);

        public override T Generate(PCG pcg, Size? min, out Size size)
        {
            lock (_lock)
                return inputs.Generate(_numbers, min, out size);
        }
    }
}
