namespace Predastore.Actors.Problems;

/// <summary>How bad a problem is. The health of a cluster is the severity of its worst problem.</summary>
public static class Severity
{
    /// <summary>Worth knowing, but the health stays ok.</summary>
    public const string Notice = "notice";

    /// <summary>All data has its redundancy, but something needs attention.</summary>
    public const string Warning = "warning";

    /// <summary>Something is offline or incomplete, and the cluster survives another failure.</summary>
    public const string Degraded = "degraded";

    /// <summary>Data is lost, or one more failure may stop requests.</summary>
    public const string Critical = "critical";

    /// <summary>Some or all requests fail.</summary>
    public const string Down = "down";

    private static readonly string[] Ordered = [Notice, Warning, Degraded, Critical, Down];

    /// <summary>All words, the mildest first.</summary>
    public static IReadOnlyList<string> Words => Ordered;

    /// <summary>From 0 for a notice. An unknown word, as from a later version, counts as a warning.</summary>
    public static int Rank(string severity) => Array.IndexOf(Ordered, severity) is >= 0 and int rank ? rank : 1;

    /// <summary>A notice if there is none.</summary>
    public static string Worst(IEnumerable<string> severities) => Ordered[severities.Select(Rank).DefaultIfEmpty().Max()];
}
