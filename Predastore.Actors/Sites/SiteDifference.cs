using System.Globalization;
using System.Text;

namespace Predastore.Actors.Sites;

/// <summary>The settings in which a comparison has found the two sites to differ. It is stored as a job cursor.</summary>
/// <param name="SeenMs">When that was.</param>
/// <param name="Names">As in <see cref="SiteParts.Facts"/>. Their values are never stored.</param>
internal sealed record SiteDifference(long SeenMs, string[] Names)
{
    /// <summary>Holds what the nodes of the other site have found. Each node of this site has a slot with its number.</summary>
    public const string OfPeer = "peer";

    /// <summary>Holds the differences that an administrator has accepted.</summary>
    public const string Accepted = "accepted";

    // A cursor has 4096 bytes. It holds more names than are shown, so a warning can tell that there are more.
    private const int BytesMax = 4000, NameCharsMax = 140, ShownMax = 8;

    /// <summary>Empty if nothing differs, which removes the cursor.</summary>
    public string Text => Names.Length == 0 ? "" : string.Join('\n', [SeenMs.ToString(CultureInfo.InvariantCulture), .. Names]);

    /// <summary>Sorts the names, and keeps as many as a cursor holds. They may come from the other site.</summary>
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

    /// <summary>What is stored in a slot.</summary>
    public static SiteDifference In(SiteView view, string slot)
        => view.Flags.Differences.GetValueOrDefault(slot, "").Split('\n') is [var time, .. var names]
            && long.TryParse(time, CultureInfo.InvariantCulture, out long seenMs) ? new(seenMs, names) : new(0, []);

    /// <summary>What all slots hold, apart from the accepted differences and the given slots.</summary>
    public static SiteDifference All(SiteView view, params string[] without)
    {
        SiteDifference[] all = [.. view.Flags.Differences.Keys.Except([Accepted, .. without]).Select(slot => In(view, slot))];
        return Of(
            all.Select(one => one.SeenMs).DefaultIfEmpty().Max(),
            all.SelectMany(one => one.Names).Except(In(view, Accepted).Names));
    }

    /// <summary>Says what differs and what to do; null if nothing does.</summary>
    public string? Warning()
    {
        if (Names.Length == 0)
            return null;

        string more = Names.Length > ShownMax ? ", and more" : "";
        string keys = Names.Any(name => name.StartsWith(SiteParts.RootKeyFact, StringComparison.Ordinal))
            ? "A root key or password that was replaced at one site still has full access to the other. "
            : "";
        string accept = Names.Any(SiteParts.IsAccount)
            ? ""
            : " If the difference is intended, run 's3d admin site join --remote NAME --allow-differences' at the primary.";
        return $"The configurations of the two sites differ in: {string.Join(", ", Names.Take(ShownMax))}{more} (last seen at "
            + $"{SiteView.TextOf(SeenMs)}). {keys}Give all nodes of both sites the same settings, and restart those that you "
            + $"change.{accept}";
    }
}
