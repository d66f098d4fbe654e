using System.Globalization;
using Predastore.Shards;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Budgets;

/// <summary>The file <c>budgets.txt</c>: a line for each request, and a column for each count.</summary>
internal static class BudgetTable
{
    private const int NameWidth = 40, CountWidth = 18;

    // It counts the whole process, and so depends on how much background work falls into a request. The full tier checks it.
    private const string AllocatedBytes = "allocated_bytes";

    private static readonly string FileName = Path.Combine(Checkout.Root, "tests/Predastore.Cluster.Tests/Budgets/budgets.txt");

    public static string[] Columns { get; } = [.. WorkCounter.All.Select(work => work.Name), AllocatedBytes];

    public static Dictionary<string, long[]> Read() => File.ReadLines(FileName).Skip(1).ToDictionary(
        line => line[..NameWidth].TrimEnd(),
        line => line[NameWidth..].Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(count => long.Parse(count, CultureInfo.InvariantCulture)).ToArray());

    public static void Write(Dictionary<string, long[]> table)
        => File.WriteAllLines(FileName, [Line("request", Columns), .. table.Select(row => Line(row.Key, row.Value))]);

    /// <summary>The counts that differ from their budget. One that has fallen far would hide the next increase.</summary>
    public static IEnumerable<string> Differences(long[] budget, long[] counted) =>
        from column in Enumerable.Range(0, Columns.Length)
        where Columns[column] != AllocatedBytes || !WaitLimit.DetectsOnlyHangs
        where counted[column] > budget[column] + Margin(column, budget[column]) || counted[column] < budget[column] / 2
        select $"{Columns[column]} {counted[column]}, budget {budget[column]}";

    // The lengths of numbers in messages vary, and so does what the JIT compiler keeps on the stack.
    private static long Margin(int column, long budget) => Columns[column] switch
    {
        AllocatedBytes => (budget / 10) + 2048,
        "log_bytes" or "peer_bytes" => (budget / 50) + 64,
        _ => 0,
    };

    private static string Line<T>(string name, IEnumerable<T> cells)
        => name.PadRight(NameWidth) + string.Concat(cells.Select(cell => $"{cell}".PadLeft(CountWidth)));
}
