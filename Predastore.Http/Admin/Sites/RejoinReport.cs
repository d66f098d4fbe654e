using Predastore.Actors.Metadata;
using Predastore.Actors.Sites;
using static Predastore.Http.Admin.AdminValues;

namespace Predastore.Http.Admin.Sites;

/// <summary>What a rejoin did with the changes that the former primary had not replicated.</summary>
/// <param name="Done">False while the rejoin runs.</param>
/// <param name="RevokedKeys">Access keys, users and groups that the former primary had revoked. They are now disabled.</param>
/// <param name="Settings">Its other changes to settings. Only their restrictions are applied.</param>
/// <param name="Merged">Versions that were merged into the primary.</param>
/// <param name="Arrived">Deletions that the primary already had.</param>
/// <param name="LostAndFound">Versions that could not be merged, and were copied to a lost-and-found bucket.</param>
/// <param name="Undone">Deletions and delete markers that were discarded.</param>
/// <param name="DeletedSince">Versions that had been replicated, and were later deleted on the primary.</param>
/// <param name="GivenUp">Versions that could not be transferred.</param>
/// <param name="Notes">A page of the changes: first revoked keys, then other settings, then writes.</param>
/// <param name="Next">The cursor of the next page; null on the last page.</param>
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
        Kinds[(int)note.Kind], OrNull(note.Bucket), OrNull(note.Key), OrNull(note.VersionId),
        OrNull(note.Text));
}

/// <summary>One change of the former primary.</summary>
/// <param name="Kind">revoked-key, setting, merged, arrived, lost-and-found, undone, deleted-since or given-up.</param>
/// <param name="Bucket">The bucket of a write, or the bucket whose settings were changed.</param>
/// <param name="Key">The object key of a write, or the name of an identity or a quota.</param>
/// <param name="VersionId">The version ID of a write.</param>
/// <param name="Text">Details.</param>
public sealed record RejoinNote(string Kind, string? Bucket, string? Key, string? VersionId, string? Text);
