using System.Diagnostics;

namespace Predastore.Benchmarks.Load;

/// <summary>What one server did in one cell. CPU, switches, bytes and flushes are those of one operation.</summary>
internal sealed record Measurement(double Rate, double P50Ms, double P99Ms, double CpuUs, double Switches, double DiskBytes, double Flushes)
{
    /// <summary>Uploads per second beside the reads of the <see cref="BlockLoad"/>.</summary>
    public double UploadRate { get; init; }

    /// <summary>The busiest thread that <see cref="ThreadUsage.IsSerial"/>, and its CPU time for one operation.</summary>
    public SerialThread? Serial { get; init; }

    /// <summary>Runs an operation over and over by some clients at once, until the time is over.</summary>
    /// <param name="operation">Takes the client's number and that of its operation.</param>
    /// <param name="eachMax">A client stops early after this many operations.</param>
    public static Measurement Run(int clients, TimeSpan duration, IReadOnlyList<int> pids, Action<int, int> operation, int eachMax = int.MaxValue)
    {
        var times = new List<double>[clients];
        var before = Counters.Read(pids);
        var watch = Stopwatch.StartNew();
        AtOnce(clients, client =>
        {
            times[client] = [];
            for (int i = 0; i == 0 || (i < eachMax && watch.Elapsed < duration); i++)
            {
                TimeSpan begin = watch.Elapsed;
                operation(client, i);
                times[client].Add((watch.Elapsed - begin).TotalMilliseconds);
            }
        });
        double seconds = watch.Elapsed.TotalSeconds;
        var after = Counters.Read(pids);
        double[] sorted = [.. times.SelectMany(one => one).Order()];
        double count = sorted.Length;
        ThreadUsage[] threads = after.ThreadsSince(before);
        return new Measurement(
            count / seconds, sorted[sorted.Length / 2], sorted[(int)(count * 0.99)], (after.CpuSeconds - before.CpuSeconds) * 1e6 / count,
            threads.Sum(thread => thread.Switches) / count, (after.WrittenBytes - before.WrittenBytes) / count,
            (after.Flushes - before.Flushes) / count)
        {
            Serial = threads.Where(thread => thread.IsSerial)
                .Select(thread => new SerialThread(thread.Name, thread.CpuUs / count))
                .MaxBy(thread => thread.CpuUs),
        };
    }

    /// <summary>Runs each client on a thread of its own.</summary>
    public static void AtOnce(int clients, Action<int> work) => Task.WhenAll(Enumerable.Range(0, clients).Select(client =>
        Task.Factory.StartNew(() => work(client), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default))).GetAwaiter().GetResult();

    /// <summary>The median of each figure.</summary>
    public static Measurement Median(IReadOnlyList<Measurement> rounds)
    {
        double Of(Func<Measurement, double> figure) => rounds.Select(figure).Order().ElementAt(rounds.Count / 2);
        return new Measurement(
            Of(m => m.Rate), Of(m => m.P50Ms), Of(m => m.P99Ms), Of(m => m.CpuUs), Of(m => m.Switches), Of(m => m.DiskBytes),
            Of(m => m.Flushes))
        {
            UploadRate = Of(m => m.UploadRate),
            Serial = rounds.Select(m => m.Serial).OrderBy(thread => thread?.CpuUs).ElementAt(rounds.Count / 2),
        };
    }

    internal sealed record SerialThread(string Name, double CpuUs);
}
