using System.Diagnostics;
using System.Globalization;

namespace Predastore.Benchmarks.Scale;

/// <summary>
/// <c>bench.sh scale [--share PART] [LINE...]</c>: measures the limits of scale, and fails if a goal is missed.
/// </summary>
internal static class ScaleProgram
{
    public static async Task<int> RunAsync(string[] args)
    {
        IScaleLine[] lines =
            [.. typeof(ScaleProgram).Assembly.GetTypes().Where(type => type.IsClass && type.IsAssignableTo(typeof(IScaleLine)))
            .Select(type => (IScaleLine)Activator.CreateInstance(type)!).OrderBy(line => line.Number)];
        (string folder, double share, HashSet<int> wanted) = (Path.GetTempPath(), 1, []);
        for (int i = 0; i < args.Length; i++)
        {
            if (args[i..] is ["--folder", string path, ..])
                (folder, i) = (path, i + 1);
            else if (args[i..] is ["--share", string part, ..] && double.TryParse(part, CultureInfo.InvariantCulture, out share)
                && share > 0)
                i++;
            else if (
                int.TryParse(args[i], CultureInfo.InvariantCulture, out int number) && lines.Any(line => line.Number == number))
                wanted.Add(number);
            else
                return await RefuseAsync(args[i], lines);
        }

        int missed = 0;
        foreach (IScaleLine line in lines.Where(line => wanted.Count == 0 || wanted.Contains(line.Number)))
            missed += await RunAsync(line, Path.Combine(folder, $"scale-{Environment.ProcessId}-{line.Number}"), share);
        Console.WriteLine(share == 1 ? $"{missed} goals missed" : $"{missed} goals missed, at {share} of the full size");
        return missed == 0 ? 0 : 1;
    }

    private static async Task<int> RunAsync(IScaleLine line, string folder, double share)
    {
        Console.WriteLine($"{line.Number}. {line.Title} ({line.Basis})");
        var run = new ScaleRun(Directory.CreateDirectory(folder).FullName, share);
        long started = Stopwatch.GetTimestamp();
        try
        {
            await line.RunAsync(run);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }

        Console.WriteLine($"  took {Stopwatch.GetElapsedTime(started).TotalSeconds:0} s");
        return run.Missed;
    }

    private static async Task<int> RefuseAsync(string argument, IScaleLine[] lines)
    {
        await Console.Error.WriteLineAsync(
            $"{argument} is neither '--share PART' nor one of the lines {string.Join(' ', lines.Select(line => line.Number))}.");
        return 2;
    }
}
