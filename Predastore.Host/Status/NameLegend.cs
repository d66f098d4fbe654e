using System.Globalization;
using System.Text.RegularExpressions;

namespace Predastore.Host.Status;

/// <summary>
/// Ends a log line or a message with the names of the nodes and disks that it gives by number:
/// <c>Disk 4 is in service again [disk 4 = host2:/mnt/disk2]</c>. The lower layers know only numbers, and the refusals of the
/// state machine are replicated, so the names are added where a text leaves the node. The text itself stays as it is. Pure.
/// </summary>
internal static partial class NameLegend
{
    private const int EntriesMax = 8;

    /// <param name="text">Any text.</param>
    /// <param name="getNames">Called only if the text has such a number.</param>
    /// <param name="ownNode">A node that needs no name, such as the one that writes the log.</param>
    public static string AddTo(string text, Func<ClusterNames> getNames, uint? ownNode = null)
    {
        if (Mention().Matches(text) is not { Count: > 0 } mentions)
            return text;
        ClusterNames names = getNames();
        string[] entries = [.. mentions.SelectMany(EntriesOf).Distinct().Take(EntriesMax)];
        return entries is [] ? text : $"{text} [{string.Join(", ", entries)}]";

        IEnumerable<string> EntriesOf(Match mention)
        {
            HashSet<uint> numbers = [.. mention.Groups["number"].Captures
                .Select(number => uint.Parse(number.ValueSpan, CultureInfo.InvariantCulture))];

            // A text that names the directory of a disk may know better, because it has just found the disk elsewhere.
            return mention.Groups["node"].Success
                ? names.Nodes.Where(node => numbers.Contains(node.Number) && node.Number != ownNode && names.Nodes.Count > 1)
                    .Select(node => $"node {node.Number} = {node.Name}")
                : numbers.Order().Where(id => names.PathOf(id) is { } path && !text.Contains(path, StringComparison.Ordinal))
                    .Select(id => $"disk {id} = {names.OfDisk(id)}");
        }
    }

    [GeneratedRegex(
        @"\b(?:(?<node>[Nn]ode)|[Dd]isk|[Ss]torage)s? \(?(?<number>[0-9]{1,9})\b(?:(?:, | and )(?<number>[0-9]{1,9})\b)*",
        RegexOptions.ExplicitCapture)]
    private static partial Regex Mention();
}
