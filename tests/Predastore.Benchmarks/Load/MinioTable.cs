namespace Predastore.Benchmarks.Load;

/// <summary>Compares Predastore with MinIO, and with the goal of each cell.</summary>
internal static class MinioTable
{
    private const string Ours = "predastore", Sealed = "minio-sealed", Plain = "minio";
    private const double RateShareMin = 0.9;

    // Server CPU of a request, as a share of that of a MinIO that encrypts at rest.
    private static readonly (string Cell, double CpuShareMax)[] Goals =
    [
        ("put-4k-16", 0.25), ("put-64k-16", 0.55), ("put-1m-16", 1.1), ("put-8m-6", 1.5),
        ("get-4k-16", 0.2), ("get-64k-16", 0.45), ("get-1m-16", 0.8), ("get-8m-6", 1.15),
    ];

    /// <summary>Prints nothing if the run had no MinIO.</summary>
    public static void Print(IReadOnlyDictionary<(string Cell, string Server), Measurement> medians)
    {
        if (!medians.Keys.Any(key => key.Server == Plain))
            return;
        Console.WriteLine("| cell | op/s | op/s of MinIO, encrypted | op/s of MinIO, plain "
            + "| CPU share, encrypted | CPU share, plain | goal | reached |");
        Console.WriteLine("|---|---|---|---|---|---|---|---|");
        foreach ((string cell, double goal) in Goals.Where(goal => medians.ContainsKey((goal.Cell, Ours))))
        {
            Measurement ours = medians[(cell, Ours)], encrypted = medians[(cell, Sealed)], plain = medians[(cell, Plain)];
            double share = ours.CpuUs / encrypted.CpuUs;
            string reached = share > goal ? "no: CPU" : ours.Rate < RateShareMin * encrypted.Rate ? "no: rate" : "yes";
            Console.WriteLine($"| {cell} | {ours.Rate:0.0} | {encrypted.Rate:0.0} | {plain.Rate:0.0} | {share:0.00} "
                + $"| {ours.CpuUs / plain.CpuUs:0.00} | {goal:0.00} | {reached} |");
        }

        Console.WriteLine();
    }
}
