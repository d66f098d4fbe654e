namespace Predastore.Benchmarks.Load;

/// <summary>Compares Predastore with a second build of it in the same run.</summary>
internal static class BaselineTable
{
    private const string Ours = "predastore", Baseline = "baseline";
    private const double Tolerance = 0.1;

    /// <summary>Prints nothing if the run had no baseline.</summary>
    public static void Print(IReadOnlyDictionary<(string Cell, string Server), Measurement> medians)
    {
        Cell[] cells = [.. Cell.All.Where(cell => medians.ContainsKey((cell.Name, Baseline)))];
        if (cells.Length == 0)
            return;
        Console.WriteLine("| cell | share of the baseline's rate | of its CPU | of its p99 | rate and CPU at most 10 % worse |");
        Console.WriteLine("|---|---|---|---|---|");
        foreach (Cell cell in cells)
        {
            Measurement ours = medians[(cell.Name, Ours)], baseline = medians[(cell.Name, Baseline)];
            double rate = ours.Rate / baseline.Rate, cpu = ours.CpuUs / baseline.CpuUs;
            string verdict = rate >= 1 - Tolerance && cpu <= 1 + Tolerance ? "yes" : "no";
            Console.WriteLine($"| {cell.Name} | {rate:0.00} | {cpu:0.00} | {ours.P99Ms / baseline.P99Ms:0.00} | {verdict} |");
        }

        Console.WriteLine();
    }
}
