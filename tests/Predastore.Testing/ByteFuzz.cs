using CsCheck;

namespace Predastore.Testing;

/// <summary>Feeds a parser with edits of a valid input. <c>scripts/fuzz.sh</c> sets the time and the count.</summary>
public static class ByteFuzz
{
    public static readonly int Seconds = int.TryParse(
        Environment.GetEnvironmentVariable("PREDASTORE_FUZZ_SECONDS"), out int time) ? time : 0;
    public static readonly int Inputs = int.TryParse(Environment.GetEnvironmentVariable("PREDASTORE_FUZZ_INPUTS"), out int count)
        ? count
        : 1_000;
    private static readonly byte[][] Numbers =
        [[0, 0, 0, 0], [255, 255, 255, 255], [127, 255, 255, 255], [128, 0, 0, 0], [0, 1, 0, 0], "../"u8.ToArray()];

    // The input is what is in order, with up to three places cut out, repeated, or written over.
    public static async Task FuzzAsync(byte[] valid, Func<byte[], Task<bool>> accepts)
    {
        Gen<byte[]> pieces = Gen.OneOf(Gen.Int[0, Numbers.Length - 1].Select(at => Numbers[at]), Gen.Byte.Array[1, 4]);
        Gen<byte[]> inputs = Gen.Select(Gen.Int[0, 4], Gen.Int[0, 100_000], pieces)
            .Array[1, 3].Select(edits => edits.Aggregate(valid, (bytes, one) =>
        {
            int at = one.Item2 % (bytes.Length + 1), end = Math.Min(bytes.Length, at + one.Item3.Length);
            return [.. bytes[..at], .. one.Item1 switch { 0 => [], 1 => [.. bytes[at..end], .. bytes[at..end]], _ => one.Item3 },
                .. bytes[end..]];
        }));
        HashSet<bool> outcomes = [];
        await inputs.Seeded().SampleAsync(async bytes =>
        {
            try
            {
                outcomes.Add(await accepts(bytes));
            }
            catch (InvalidDataException)
            {
                outcomes.Add(false);
            }
        }, iter: Seconds > 0 ? -1 : Inputs, time: Seconds > 0 ? Seconds : -1, threads: 1);
        if (outcomes.Count != 2)
            throw new InvalidOperationException("The parser must accept some of the inputs, and refuse others.");
    }
}
