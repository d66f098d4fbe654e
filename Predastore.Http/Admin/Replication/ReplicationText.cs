using Predastore.Shards;

namespace Predastore.Http.Admin.Replication;

/// <summary>Formats times and faults in messages about replication.</summary>
public static class ReplicationText
{
    /// <summary>Converts Unix milliseconds. Some times come from the other cluster, so they may be out of range.</summary>
    internal static DateTimeOffset TimeOf(long ms)
        => DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(ms, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));

    /// <summary>A length of time in its largest useful unit.</summary>
    public static string Length(double seconds) => DurationText.Format((long)seconds);

    /// <summary>The class and the text of a fault, as a sentence.</summary>
    public static string Reason(ReplicationFault fault)
        => fault.Text.Length == 0 ? $"{fault.Class}." : $"{fault.Class}: {fault.Text.TrimEnd('.', ' ')}.";
}
