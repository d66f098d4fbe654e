using System.Globalization;

namespace Predastore.Benchmarks.Scale;

/// <summary>One limit of scale, and the measurement that shows whether it holds.</summary>
internal interface IScaleLine
{
    /// <summary>The number by which the command line and the page on sizing name it.</summary>
    int Number { get; }

    /// <summary>What it is about, in a few words.</summary>
    string Title { get; }

    /// <summary>What is real in the measurement, and what is simulated or synthetic.</summary>
    string Basis { get; }

    Task RunAsync(ScaleRun run);
}

/// <summary>What a line works with, and where it records its figures.</summary>
/// <param name="folder">An empty folder, which is deleted afterwards.</param>
/// <param name="share">The part of the full size that this run takes.</param>
internal sealed class ScaleRun(string folder, double share)
{
    public string Folder => folder;

    /// <summary>Goals that were missed.</summary>
    public int Missed { get; private set; }

    /// <summary>The CPU time of this process so far.</summary>
    public static TimeSpan Cpu => Environment.CpuUsage.TotalTime;

    /// <summary>A size of the full run, for this run.</summary>
    public long Sized(long full) => Math.Max(1, (long)(full * share));

    /// <summary>Records a figure that has no goal, such as a size or a unit cost.</summary>
    public static void Note(string what, double value, string unit = "") => Print(what, value, unit, "");

    public void AtMost(string what, double value, double goal, string unit = "")
        => Judge(what, value, unit, "at most", goal, value <= goal);

    public void AtLeast(string what, double value, double goal, string unit = "")
        => Judge(what, value, unit, "at least", goal, value >= goal);

    private static void Print(string what, double value, string unit, string verdict)
        => Console.WriteLine($"  {what,-72} {Text(value),12} {unit,-8} {verdict}".TrimEnd());

    private static string Text(double value)
        => value.ToString(Math.Abs(value) >= 100 ? "N0" : "0.###", CultureInfo.InvariantCulture);

    private void Judge(string what, double value, string unit, string how, double goal, bool met)
    {
        Missed += met ? 0 : 1;
        Print(what, value, unit, $"{how} {Text(goal)}: {(met ? "met" : "MISSED")}");
    }
}
