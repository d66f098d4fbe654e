namespace Predastore.Benchmarks.Load;

/// <summary>Compares Predastore with MinIO, and with the goal of each cell.</summary>
internal static class MinioTable
{
    /// <summary>The name of the MinIO that gets an <see cref="EncryptedBucket"/>.</summary>
    public const string Encrypted = "minio-sealed";

    private const string Ours = "predastore", Plain = "minio";
    private const double RateShareMin = 0.9;

    // Server CPU of a request to three nodes, as a share of that of MinIO with SSE-S3.
    private static readonly Dictionary<string, double?> Goals = new()
    {
        ["put-4k-16"] = 0.4,
        ["put-64k-16"] = 0.76,
        ["put-1m-16"] = 0.9,
        ["put-8m-6"] = 1.35,
        ["get-4k-16"] = 0.2,
        ["get-64k-16"] = 0.45,
        ["get-1m-16"] = 0.65,
        ["get-8m-6"] = 1.0,
    };

    /// <summary>Prints nothing if the run had no MinIO.</summary>
    public static void Print(IReadOnlyDictionary<(string Cell, string Server), Measurement> medians)
    {
        if (!medians.Keys.Any(key => key.Server == Plain))
            return;
        PrintCells(medians);
        if (medians.Keys.Any(key => key.Cell == Cell.Warp.Name || key.Cell == Cell.Block.Name))
            PrintLoads(medians);
    }

    private static void PrintLoads(IReadOnlyDictionary<(string Cell, string Server), Measurement> medians)
    {
        Console.WriteLine("| cell | figure | Predastore | MinIO, SSE-S3 | MinIO, plain | share, SSE-S3 | goal |");
        Console.WriteLine("|---|---|---|---|---|---|---|");
        Row(Cell.Warp, "op/s", m => m.Rate, "at least 1.00");
        Row(Cell.Block, "p99 of reads, ms", m => m.P99Ms, "at most 0.50");
        Row(Cell.Block, "uploads/s", m => m.UploadRate, "");
        Console.WriteLine();

        void Row(Cell cell, string name, Func<Measurement, double> figure, string goal)
        {
            if (!medians.TryGetValue((cell.Name, Ours), out Measurement? ours))
                return;
            double encrypted = figure(medians[(cell.Name, Encrypted)]), plain = figure(medians[(cell.Name, Plain)]);
            Console.WriteLine($"| {cell.Name} | {name} | {figure(ours):0.0} | {encrypted:0.0} | {plain:0.0} "
                + $"| {figure(ours) / encrypted:0.00} | {goal} |");
        }
    }

    private static void PrintCells(IReadOnlyDictionary<(string Cell, string Server), Measurement> medians)
    {
        Console.WriteLine("| cell | op/s | op/s of MinIO, SSE-S3 | op/s of MinIO, plain "
            + "| CPU share, SSE-S3 | CPU share, plain | goal | reached |");
        Console.WriteLine("|---|---|---|---|---|---|---|---|");
        foreach (string cell in Cell.All.Select(cell => cell.Name).Where(cell => medians.ContainsKey((cell, Ours))))
        {
            Measurement ours = medians[(cell, Ours)], encrypted = medians[(cell, Encrypted)], plain = medians[(cell, Plain)];
            double share = ours.CpuUs / encrypted.CpuUs;
            double? goal = Goals.GetValueOrDefault(cell);
            string reached = share > goal ? "no: CPU" : ours.Rate < RateShareMin * encrypted.Rate ? "no: rate" : "yes";
            Console.WriteLine($"| {cell} | {ours.Rate:0.0} | {encrypted.Rate:0.0} | {plain.Rate:0.0} | {share:0.00} "
                + $"| {ours.CpuUs / plain.CpuUs:0.00} | {goal:0.00} | {(goal is null ? "" : reached)} |");
        }

        Console.WriteLine();
    }
}
