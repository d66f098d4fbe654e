using System.Globalization;
using Predastore.Actors.Sites;

namespace Predastore.Http.Admin.Replication;

/// <summary>Formats numbers and times in messages about replication.</summary>
public static class ReplicationText
{
    /// <summary>A number with its noun, such as "2 versions".</summary>
    public static string Count(long number, string noun)
        => string.Create(CultureInfo.InvariantCulture, $"{number:N0} {noun}{(number == 1 ? "" : "s")}");

    /// <summary>Converts Unix milliseconds. Some times come from the other cluster, so they may be out of range.</summary>
    internal static DateTimeOffset TimeOf(long ms)
        => DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(ms, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));

    /// <inheritdoc cref="SiteView.TextOf"/>
    public static string Moment(DateTimeOffset time) => SiteView.TextOf(time.ToUnixTimeMilliseconds());

    /// <summary>A length of time in its largest useful unit.</summary>
    public static string Length(double seconds) => (long)seconds switch
    {
        < 120 and var whole => Count(whole, "second"),
        < 2 * 3600 and var whole => Count(whole / 60, "minute"),
        < 48 * 3600 and var whole => Count(whole / 3600, "hour"),
        var whole => Count(whole / (24 * 3600), "day"),
    };

    /// <summary>The class and the text of a fault, as a sentence.</summary>
    public static string Reason(ReplicationFault fault)
        => fault.Text.Length == 0 ? $"{fault.Class}." : $"{fault.Class}: {fault.Text.TrimEnd('.', ' ')}.";
}
