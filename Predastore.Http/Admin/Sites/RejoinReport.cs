using Predastore.Actors.Metadata;
using Predastore.Actors.Sites;

namespace Predastore.Http.Admin.Sites;

/// <summary>What became of the changes that a former primary had not sent.</summary>
/// <param name="Done">False while the rejoin runs.</param>
/// <param name="RevokedKeys">Access keys that it had revoked, and that still work.</param>
/// <param name="Settings">Its other changes of settings. None is applied.</param>
/// <param name="Merged">Versions that are now at the primary.</param>
/// <param name="Arrived">Deletions that the primary had already.</param>
/// <param name="LostAndFound">Versions that have no place at the primary, and went into a lost-and-found bucket.</param>
/// <param name="Undone">Deletions and delete markers that do not count.</param>
/// <param name="DeletedSince">Versions that had arrived, and were deleted at the primary.</param>
/// <param name="GivenUp">Versions that could not be brought.</param>
/// <param name="Notes">A page of the changes: revoked keys, other settings, and then writes.</param>
/// <param name="Next">Asks for the next page; null after the last.</param>
public sealed record RejoinReport(
    bool Done, long RevokedKeys, long Settings, long Merged, long Arrived, long LostAndFound, long Undone, long DeletedSince,
    long GivenUp, IReadOnlyList<RejoinNote> Notes, string? Next)
{
    // In the order of SiteNoteKind.
    private static readonly string[] Kinds =
        ["revoked-key", "setting", "merged", "arrived", "lost-and-found", "undone", "deleted-since", "given-up"];

    internal static RejoinReport Of(SiteView view)
    {
        IList<long> counts = view.Row.Noted;
        return new RejoinReport(
            view.Row.Rejoin == RejoinPhase.RejoinNone,
            counts[0], counts[1], counts[2], counts[3], counts[4], counts[5], counts[6], counts[7],
            [.. view.Result.Site.Notes.Select(Of)],
            view.Result.Truncated ? view.Result.NextCursor.ToBase64() : null);
    }

    private static RejoinNote Of(SiteNote note) => new(
        Kinds[(int)note.Kind], SiteStatus.OrNull(note.Bucket), SiteStatus.OrNull(note.Key), SiteStatus.OrNull(note.VersionId),
        SiteStatus.OrNull(note.Text));
}

/// <summary>One change of the former primary.</summary>
/// <param name="Kind">revoked-key, setting, merged, arrived, lost-and-found, undone, deleted-since or given-up.</param>
/// <param name="Bucket">Of a write, or the bucket whose settings were changed.</param>
/// <param name="Key">Of a write, or the name of an identity or a quota.</param>
/// <param name="VersionId">Of a write.</param>
/// <param name="Text">Says more.</param>
public sealed record RejoinNote(string Kind, string? Bucket, string? Key, string? VersionId, string? Text);
