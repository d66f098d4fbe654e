using System.Globalization;
using System.Text;
using Predastore.Shards;

namespace Predastore.Actors.Sites;

/// <summary>
/// The settings in which the two sites were found to differ. Each finding is stored in a slot, as a job cursor.
/// </summary>
/// <param name="SeenMs">When the difference was last seen.</param>
/// <param name="Names">The names, as in <see cref="SiteContext.Facts"/>. The values are never stored.</param>
internal sealed record SiteDifference(long SeenMs, string[] Names)
{
    /// <summary>The slot for the findings of the other site's nodes. Each node of this site has a slot named by its ID.</summary>
    public const string OfPeer = "peer";

    /// <summary>The slot for the differences that an administrator has accepted.</summary>
    public const string Accepted = "accepted";

    // A cursor holds 4096 bytes. It holds more names than are shown, so a warning can tell that there are more.
    private const int BytesMax = 4000, NameCharsMax = 140, ShownMax = 8;

    /// <summary>Empty if nothing differs, which removes the cursor.</summary>
    public string Text => Names.Length == 0 ? "" : string.Join('\n', [SeenMs.ToString(CultureInfo.InvariantCulture), .. Names]);

    /// <summary>
    /// Sorts and sanitizes the names, which may come from the other site, and keeps as many as fit into a cursor.
    /// </summary>
    public static SiteDifference Of(long seenMs, IEnumerable<string> names)
    {
        int bytes = 0;
        return new(seenMs,
        [
            .. names.Select(name => string.Concat(name.Take(NameCharsMax).Select(one => char.IsControl(one) ? ' ' : one)))
                .Distinct().Order(StringComparer.Ordinal)
                .TakeWhile(name => (bytes += Encoding.UTF8.GetByteCount(name) + 1) <= BytesMax),
        ]);
    }

    /// <summary>Reads a slot.</summary>
    public static SiteDifference In(SiteView view, string slot)
        => view.Flags.Differences.GetValueOrDefault(slot, "").Split('\n') is [var time, .. var names]
            && long.TryParse(time, CultureInfo.InvariantCulture, out long seenMs) ? new(seenMs, names) : new(0, []);

    /// <summary>The union of all slots, without the accepted differences and the given slots.</summary>
    public static SiteDifference All(SiteView view, params string[] without)
    {
        SiteDifference[] all = [.. view.Flags.Differences.Keys.Except([Accepted, .. without]).Select(slot => In(view, slot))];
        return Of(
            all.Select(one => one.SeenMs).DefaultIfEmpty().Max(),
            all.SelectMany(one => one.Names).Except(In(view, Accepted).Names));
    }

    /// <summary>A warning that says what differs and what to do; null if nothing differs.</summary>
    public string? Warning()
    {
        if (Names.Length == 0)
            return null;

        string more = Names.Length > ShownMax ? ", and more" : "";
        string keys = Names.Any(name => name.StartsWith(SiteContext.RootKeyFact, StringComparison.Ordinal))
            ? "A root key or password that was replaced on one site still has full access to the other. "
            : "";
        string accept = Names.Any(SiteContext.IsAccount)
            ? ""
            : " If the difference is intended, run 's3d admin site join --remote NAME --allow-differences' on the primary.";
        return $"The configurations of the two sites differ in: {string.Join(", ", Names.Take(ShownMax))}{more} (last seen at "
            + $"{TimeText.Format(SeenMs)}). {keys}Give all nodes of both sites the same settings, and restart those that you "
            + $"change.{accept}";
    }
}
