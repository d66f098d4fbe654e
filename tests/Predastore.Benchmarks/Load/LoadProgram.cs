using System.Diagnostics;
using System.Net.Sockets;
using System.Text.Json;

namespace Predastore.Benchmarks.Load;

/// <summary>
/// Gives several servers the same load in turn, forwards and backwards, and prints medians. Absolute figures drift on shared machines, and ratios of one
/// run do not.
/// </summary>
internal sealed class LoadProgram(LoadOptions options)
{
    private const int TeamUsers = 10_000;
    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web) { WriteIndented = true };

    private readonly List<Row> _rows = [];
    private readonly List<Figure> _figures = [];

    public static int Run(IReadOnlyList<string> args)
    {
        try
        {
            new LoadProgram(LoadOptions.Parse(args)).MeasureAll();
            return 0;
        }
        catch (Exception e) when (e is ArgumentException or FormatException or IOException or SocketException)
        {
            Console.Error.WriteLine("load: " + e.Message);
            return e is IOException or SocketException ? 1 : 2;
        }
    }

    private void MeasureAll()
    {
        Server[] servers = [.. options.Servers.SelectMany(Begin)];
        WatchIdle("after the start");
        if (options.Warm > TimeSpan.Zero)
            foreach (Server server in servers.Where(UsesJit))
                WarmUp(server);
        Console.WriteLine("| cell | server | op/s | rate ratio | MB/s | p50 ms | p99 ms | CPU us/op | CPU ratio | switches/op "
            + "| disk KiB/op | flushes/op | busiest serial thread | its us/op |");
        Console.WriteLine("|---|---|---|---|---|---|---|---|---|---|---|---|---|---|");
        foreach (Cell cell in options.Cells)
            Measure(cell, servers);
        WatchIdle("after the load");
        Console.WriteLine();
        var medians = _rows.ToDictionary(row => (row.Cell, row.Server), row => row.Median);
        MinioTable.Print(medians);
        BaselineTable.Print(medians);
        foreach (Figure figure in _figures.OrderBy(figure => figure.Server, StringComparer.Ordinal))
            Console.WriteLine($"{figure.Server}: {figure.What}: {figure.Value:0.0}");
        if (options.JsonFile is { } file)
            File.WriteAllText(file, JsonSerializer.Serialize(new { Cells = _rows, Figures = _figures }, Json));
    }

    private Server[] Begin(Server server)
    {
        _figures.Add(new Figure(server.Name, "CPU seconds of a process before the first request", Counters.Read(server.Pids).CpuSeconds / server.Pids.Count));
        using var connection = new Connection(server.EndpointOf(0), options.CaFile);
        Request makeBucket = server.Sign(0, "PUT", server.Bucket);
        var watch = Stopwatch.StartNew();
        connection.Send(makeBucket);
        _figures.Add(new Figure(server.Name, "ms of the first request", watch.Elapsed.TotalMilliseconds));
        if (server.Name == MinioTable.Encrypted)
            EncryptedBucket.Configure(server, options.CaFile);
        if (server.Name == "compression")
            return [WithCompression(server, connection, "off"), WithCompression(server, connection, "on")];
        if (server.Name != options.Team)
            return [server];

        // Two equal clusters differ by some percent. So the same processes also serve their root key, in a bucket without a policy.
        Server root = server with { Name = server.Name + " as root", Bucket = server.Bucket + "-root" };
        connection.Send(root.Sign(0, "PUT", root.Bucket));
        return [root, Team.Make(server, options.CaFile, TeamUsers)];
    }

    private static Server WithCompression(Server server, Connection connection, string mode)
    {
        Server own = server with { Name = mode, Bucket = $"{server.Bucket}-{mode}" };
        connection.Send(own.Sign(0, "PUT", own.Bucket));
        byte[] change = JsonSerializer.SerializeToUtf8Bytes(new { mode, bucket = own.Bucket[1..] });
        connection.Send(own.Sign(0, "POST", "/_/admin/compression/set", change));
        return own;
    }

    // The runtime optimizes a method after about a thousand calls. Objects with shards run other code than small ones, those above 1 MiB other code
    // again, and their cells alone make too few calls.
    private void WarmUp(Server server)
    {
        TimeSpan warm = options.Warm;
        Cell small = Cell.All.First(cell => cell.Operation == "MIXED");
        Cell large = small with { Bytes = (1 << 20) + (64 << 10), Keys = 4 };
        small.Run(server, options.CaFile, warm, first: true);
        if (options.Cells.Any(cell => cell.Bytes > small.Bytes))
            (small with { Bytes = 64 << 10 }).Run(server, options.CaFile, 2 * warm, first: true);
        foreach (string operation in options.Cells.Where(cell => cell.Bytes > large.Bytes && Serves(server, cell))
            .Select(cell => cell.Operation).Distinct())
            (large with { Operation = operation }).Run(server, options.CaFile, operation == "PUT" ? 2 * warm : warm, first: true);
    }

    // Native programs are measured as they start. Without /proc, every server is warmed up.
    private static bool UsesJit(Server server) => server.Pids.Select(pid => $"/proc/{pid}/maps")
        .Any(maps => !File.Exists(maps) || File.ReadAllText(maps).Contains("libclrjit", StringComparison.Ordinal));

    // The bare server has neither listings nor ranges.
    private static bool Serves(Server server, Cell cell) => server.Name != "bare" || cell.Operation is not ("LIST" or "BLOCK");

    private void Measure(Cell cell, Server[] servers)
    {
        Server[] able = [.. servers.Where(server => Serves(server, cell))];
        var rounds = able.ToDictionary(server => server, _ => new List<Measurement>());
        for (int round = 0; round <= options.Rounds; round++)
        {
            foreach (Server server in round % 2 == 0 ? able : Enumerable.Reverse(able))
                rounds[server].Add(cell.Run(server, options.CaFile, options.Duration, first: round == 0));
            if (round == 0 && cell == options.Cells[0] && options.Victim is { } pid)
            {
                using var victim = Process.GetProcessById(pid);
                victim.Kill();
            }
        }

        // The first round only warms up.
        Measurement? reference = able.Length > 0 && able[0] == servers[0] ? Measurement.Median(rounds[able[0]][1..]) : null;
        foreach (Server server in able)
            Add(cell, server.Name, Measurement.Median(rounds[server][1..]), reference);
        if (cell.Operation == "PUT" && options.Folder is { } folder)
            Add(cell, "raw disk", cell.RunOnDisk(folder, options.Duration), reference);
    }

    private void Add(Cell cell, string server, Measurement m, Measurement? reference)
    {
        var row = new Row(cell.Name, server, m, m.Rate / reference?.Rate, reference is { CpuUs: > 0 } ? m.CpuUs / reference.CpuUs : null);
        _rows.Add(row);
        double? megabytes = cell.Operation is "PUT" or "GET" ? m.Rate * cell.Bytes / 1e6 : null;
        Console.WriteLine($"| {cell.Name} | {server} | {m.Rate:0.0} | {row.RateRatio:0.00} | {megabytes:0.0} | {m.P50Ms:0.00} | {m.P99Ms:0.00} | {m.CpuUs:0} "
            + $"| {row.CpuRatio:0.00} | {m.Switches:0.0} | {m.DiskBytes / 1024:0} | {m.Flushes:0.00} "
            + $"| {m.Serial?.Name} | {m.Serial?.CpuUs:0} |");
    }

    // Waits as long as it then measures, because a server still compiles code or deletes garbage.
    private void WatchIdle(string when)
    {
        if (options.Idle <= TimeSpan.Zero)
            return;
        Thread.Sleep(options.Idle);
        Counters[] before = [.. options.Servers.Select(server => Counters.Read(server.Pids))];
        Thread.Sleep(options.Idle);
        foreach ((Server server, Counters was) in options.Servers.Zip(before))
        {
            var now = Counters.Read(server.Pids);
            _figures.Add(new Figure(server.Name, $"idle {when}, % of a core", 100 * (now.CpuSeconds - was.CpuSeconds) / options.Idle.TotalSeconds));
            _figures.Add(new Figure(server.Name, $"idle {when}, MiB resident", now.ResidentBytes >> 20));
        }
    }

    private sealed record Row(string Cell, string Server, Measurement Median, double? RateRatio, double? CpuRatio);

    private sealed record Figure(string Server, string What, double Value);
}
