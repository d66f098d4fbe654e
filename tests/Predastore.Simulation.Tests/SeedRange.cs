using System.Collections.Concurrent;
using System.Globalization;
using Predastore.Simulation.Tests.Raft;
using Predastore.Testing;

namespace Predastore.Simulation.Tests;

/// <summary>The seeds [First, Last] of a test. It fails unless at least <paramref name="Least"/> of them ran.</summary>
internal sealed record SeedRange(ulong First, ulong Last, int Least, string Origin)
{
    private readonly ConcurrentQueue<string> _usedLimits = new();

    /// <summary>A line for the test's output: how many seeds have needed each <see cref="KnownLimit"/>.</summary>
    public string UsedLimits => "Seeds by allowed exception: " + string.Join(", ", _usedLimits.Order(StringComparer.Ordinal)
        .CountBy(name => name).Select(count => $"{count.Key} {count.Value}").DefaultIfEmpty("none"));

    /// <summary>The seeds that the variables name, or else a fixed number from the seed of the run.</summary>
    public static SeedRange Choose(int inTests, int inFullTier)
    {
        if (SeedRunner.Number("PREDA_SEED") is { } one)
            return new SeedRange(one, one, 1, "from PREDA_SEED");
        if (Environment.GetEnvironmentVariable("PREDA_SEEDS") is { Length: > 0 } range)
            return Parse(range);
        int count = Environment.GetEnvironmentVariable("PREDA_FULL") == "1" ? inFullTier : inTests;
        ulong first = (ulong)Seeds.First;
        return new SeedRange(first, first + (ulong)count - 1, count, "from TEST_SEED");
    }

    public static SeedRange Parse(string text)
        => text.Split('-') is [string from, string to]
            && ulong.TryParse(from, CultureInfo.InvariantCulture, out ulong first)
            && ulong.TryParse(to, CultureInfo.InvariantCulture, out ulong last) && first <= last
            ? new SeedRange(first, last, 1, "from PREDA_SEEDS")
            : throw new FormatException($"PREDA_SEEDS is '{text}'. Name the first and the last seed, as in 1-500.");

    /// <summary>Runs the seeds. Every hundredth one runs twice.</summary>
    /// <param name="digestOf">Runs one seed.</param>
    /// <param name="replay">The arguments with which <c>scripts/simulate.sh</c> runs one seed again.</param>
    /// <param name="until">No seed starts after this time.</param>
    /// <returns>The number of seeds that ran, and the sum of their digests.</returns>
    public (int Seeds, ulong Digest) Run(Func<ulong, ulong> digestOf, Func<ulong, string> replay, DateTime until)
    {
        ulong sum = 0;
        int seeds = SeedRunner.RunAll(First, Last, SeedRunner.Threads, seed =>
        {
            try
            {
                ulong digest = 0;
                foreach (string name in KnownLimit.UsedBy(() => digest = digestOf(seed)))
                    _usedLimits.Enqueue(name);
                InvariantException.Check(seed % 100 != 0 || digest == digestOf(seed), $"seed {seed} ran twice and took two ways");
                Interlocked.Add(ref sum, digest);
            }
            catch (InvariantException found)
            {
                throw new InvariantException($"Run it again with 'scripts/simulate.sh {replay(seed)}': {found.Message}");
            }
        }, until);
        InvariantException.Check(seeds >= Least, $"Only {seeds} seeds ran, and {Least} must. Raise or unset PREDA_SECONDS.");
        return (seeds, sum);
    }

    public override string ToString() => $"{First} to {Last} ({Origin})";
}
