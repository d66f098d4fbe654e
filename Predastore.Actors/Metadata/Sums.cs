namespace Predastore.Actors.Metadata;

/// <content>Adds and subtracts sums. Equal sums have equal bytes, however they came about.</content>
public sealed partial class Sums
{
    /// <summary>The sum at a position; 0 beyond the end.</summary>
    public long this[int position] => position < Values.Count ? Values[position] : 0;

    /// <summary>Adds numbers to the sums from a position on.</summary>
    public Sums AddAt(int position, params ReadOnlySpan<long> numbers)
    {
        while (Values.Count < position + numbers.Length)
            Values.Add(0);
        foreach (long number in numbers)
            Values[position++] += number;
        while (Values is [.., 0])
            Values.RemoveAt(Values.Count - 1);
        return this;
    }

    /// <summary>Adds other sums, or with a sign of -1 subtracts them.</summary>
    public Sums Add(Sums other, int sign = 1) => AddAt(0, [.. other.Values.Select(value => sign * value)]);
}
