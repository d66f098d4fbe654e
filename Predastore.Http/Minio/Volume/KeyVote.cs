namespace Predastore.Http.Minio.Volume;

/// <summary>A version on which the drives of an erasure set have voted.</summary>
/// <param name="Version">With the tags and locks that have won.</param>
/// <param name="Copies">For each drive of the set, its record of this version; null if it has none.</param>
/// <param name="Doubt">A clause that says why the version is undecided; null if it exists.</param>
internal sealed record VotedVersion(XlVersion Version, IReadOnlyList<XlVersion?> Copies, string? Doubt);

/// <summary>
/// Decides from the <c>xl.meta</c> files of an erasure set which versions a key has. A drive may have missed any change, so none
/// is believed alone. A version <b>exists</b> if a quorum of drives agrees on it. It is <b>absent</b> if even the silent drives
/// could not give it one. Otherwise it is <b>undecided</b>, and must neither be served nor count as missing. Pure.
/// </summary>
internal static class KeyVote
{
    /// <summary>The versions that exist or are undecided, newest first.</summary>
    /// <param name="files">For each drive of the set; null for one that is silent: it is offline, has a damaged file, or was
    /// being healed and has none.</param>
    public static List<VotedVersion> Of(IReadOnlyList<XlMeta?> files)
    {
        OrderedDictionary<(string, long, int, long), XlVersion?[]> groups = [];
        foreach ((int place, XlMeta? file) in files.Index())
        {
            foreach (XlVersion version in file?.Versions ?? [])
            {
                (string, long, int, long) identity = (version.Id, version.ModifiedNs, version.DataShards, version.StoredSize);
                if (!groups.TryGetValue(identity, out XlVersion?[]? copies))
                    groups[identity] = copies = new XlVersion?[files.Count];
                copies[place] = version;
            }
        }

        List<VotedVersion> versions = [];
        foreach (XlVersion?[] copies in groups.Values)
        {
            XlVersion any = copies.OfType<XlVersion>().First();
            (int votes, int quorum) = (Count(copies), any.StoredSize == 0 ? (files.Count + 1) / 2 : any.DataShards);
            int silent = files.Where((file, place) => copies[place] is null && file is null or { IsPartial: true }).Count();
            if (votes >= quorum)
            {
                versions.Add(VoteOnHeaders(copies, silent));
            }
            else if (votes + silent >= quorum)
            {
                versions.Add(
                    new(any, copies, $"only {votes} of the {quorum} necessary drives have it, and {silent} cannot be read"));
            }
        }

        return Newest(versions);
    }

    /// <summary>One version for each ID, newest first. The versions may come from several pools.</summary>
    public static List<VotedVersion> Newest(IEnumerable<VotedVersion> versions) =>
    [
        .. versions.OrderByDescending(one => one.Version.ModifiedNs).ThenBy(one => one.Doubt is not null)
            .DistinctBy(one => one.Version.Id),
    ];

    private static int Count(XlVersion?[] copies) => copies.Count(copy => copy is not null);

    // Tags, locks, the tier, a pending deletion and the wrapping of the key change without a new time. So a stale drive agrees on
    // everything else.
    private static VotedVersion VoteOnHeaders(XlVersion?[] copies, int silent)
    {
        List<(XlVersion Version, int Votes)> states = [];
        foreach (XlVersion copy in copies.OfType<XlVersion>())
        {
            int known = states.FindIndex(state => HaveSameState(state.Version, copy));
            if (known < 0)
                states.Add((copy, 1));
            else
                states[known] = (states[known].Version, states[known].Votes + 1);
        }

        states = [.. states.OrderByDescending(state => state.Votes)];

        // MinIO acknowledges a change once this many drives have it. The silent drives may have been among them.
        XlVersion winner = states[0].Version;
        int writeQuorum = Math.Max(winner.DataShards, (copies.Length / 2) + 1);
        bool isOpen = states is [var first, var second, ..]
            && (first.Votes == second.Votes || second.Votes + silent >= writeQuorum);
        return new(winner, copies, isOpen ? "the drives disagree on its tags, locks or other metadata" : null);
    }

    // MinIO's other fields may differ between healthy drives, such as the flag for inline data.
    private static bool HaveSameState(XlVersion one, XlVersion other)
        => one.Unsupported == other.Unsupported && SealedKeyOf(one) == SealedKeyOf(other)
            && one.Headers.Count == other.Headers.Count
            && one.Headers.All(header => other.Headers.GetValueOrDefault(header.Key) == header.Value);

    private static string? SealedKeyOf(XlVersion version)
        => version.Encryption is { } kind ? version.System[XlMeta.SealedKeyField(kind)] : null;
}
