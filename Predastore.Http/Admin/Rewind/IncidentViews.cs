using Predastore.Actors.Metadata;
using Predastore.Shards;

namespace Predastore.Http.Admin.Rewind;

/// <summary>Describes the bursts of one bucket.</summary>
/// <param name="bucket">The bucket.</param>
/// <param name="undos">Its finished restores of incidents.</param>
/// <param name="now">The server's clock.</param>
/// <param name="team">Null for an administrator.</param>
internal sealed class IncidentViews(
    RewindBucket bucket, IReadOnlyList<RewindRestore> undos, DateTimeOffset now, TeamRights? team = null)
{
    private const string Deleted = "deleted", Overwritten = "overwritten", Updated = "updated", Renamed = "renamed";

    private static readonly TimeSpan Recent = TimeSpan.FromMinutes(1);

    public static string KindOf(PastCause cause)
        => RewindInput.Kinds.FirstOrDefault(kind => kind.Value.Contains(cause)).Key ?? Updated;

    public RewindIncident Of(BurstSplitter of, Burst burst, bool isCounted)
    {
        // The new keys of a rename may be in another folder.
        string? prefix = of.Kind == Renamed ? team?.WidestPrefix(burst.Path) : burst.Path;
        var undo = new RewindRestoreRequest(
            BucketId: RewindViews.Id(bucket.Row.BucketId), Prefix: prefix is "" ? null : prefix,
            Incident: new(burst.FirstChange, burst.LastChange, of.Principal, of.Kind));
        RewindRestore? undone = undos.LastOrDefault(restore
            => restore.Request.Incident == undo.Incident && restore is { Counts.Skipped: 0, Request.Keys: null }
                && burst.Path.StartsWith(restore.Request.Prefix ?? "", StringComparison.Ordinal));
        if (of.Kind == Deleted && burst.FirstChange <= bucket.Row.CompleteFrom)
            undo = undo with { Incident = null, Deleted = true };
        ulong change = isCounted && !burst.Adjoins ? burst.FirstChange : burst.PeakChange;
        return new RewindIncident(
            $"{of.Kind}-{change}", $"{Who(of.Principal)} {Verb(of.Kind)} {What(burst, isCounted ? "" : "at least ")}",
            of.Kind, of.Principal, burst.Address, burst.Path, burst.Started, burst.Ended, burst.FirstChange, burst.LastChange,
            burst.Changes, burst.Bytes, burst.Evicted, undone?.Id, [.. Warnings(of, burst)], isCounted ? undo : null);
    }

    private static string Verb(string kind) => kind switch
    {
        Overwritten => "overwrote",
        Updated => "changed the tags, ACL, lock or storage class of",
        _ => kind,
    };

    private static string What(Burst burst, string bound)
    {
        if (burst is { IsOneKey: true, Markers: 0 })
            return burst.Changes == 1 ? bound + burst.Path : $"{burst.Path} {bound}{Plural.Count(burst.Changes, "time")}";
        (long Count, string Noun)[] parts = [(burst.Changes - burst.Markers, "object"), (burst.Markers, "delete marker")];
        IEnumerable<string> counts = parts.Where(part => part.Count > 0).Select(part => Plural.Count(part.Count, part.Noun));
        return bound + string.Join(" and ", counts) + (burst.Path.Length == 0 ? "" : $" under {burst.Path}");
    }

    private string Who(string principal) => principal.Split(':', 6) switch
    {
        [""] => "an unknown client",
        ["Anonymous"] => "an anonymous client",
        ["s3.amazonaws.com"] => "a lifecycle rule",
        ["arn", _, _, _, var account, var name] => name.Split('/') switch
        {
            ["root"] => "the root user",
            ["user", .., var user] => $"user {user}",
            ["assumed-role", var role, var session] => $"role {role} (session {session})",
            _ => name,
        } + (account == bucket.Owner ? "" : $" of account {account}"),
        _ when principal.StartsWith(AuditRow.Administrator(""), StringComparison.Ordinal) => $"a restore by {principal}",
        _ when principal.StartsWith(RewindAccess.RestoreBy, StringComparison.Ordinal)
            => $"a restore by {Who(principal[RewindAccess.RestoreBy.Length..])}",
        _ => principal,
    };

    private IEnumerable<string> Warnings(BurstSplitter of, Burst burst)
    {
        if (burst.FirstChange <= bucket.Row.CompleteFrom)
        {
            yield return "History of that time was evicted, so the incident may have been larger. Only deletions can still be "
                + "undone, and that brings back every deleted object with the same prefix, whoever deleted it.";
        }
        else if (bucket.Row.Horizon != bucket.Row.CreatedIndex
            && burst.Started.ToUnixTimeSeconds() - bucket.EarliestSecond < BurstSplitter.Pause.TotalSeconds)
        {
            yield return "The incident may have begun before the start of the history. Earlier changes cannot be undone.";
        }

        if (burst.Adjoins)
        {
            yield return "The same principal made more such changes just before or after, at a very different rate. "
                + "They are listed as a separate incident, and this undo leaves them as they are.";
        }

        if (team is null && burst.Address.Length == 0 && of.Principal.StartsWith("arn:", StringComparison.Ordinal))
            yield return "The changes came from several addresses, so they may be those of several clients that share a user.";
        if (of.Kind == Updated)
        {
            yield return "The undo writes the objects again with their old tags and ACLs. It does not put back a legal hold, and "
                + "in a versioned bucket the changed versions stay as they are, also if they were made public.";
        }

        if (now - burst.Ended < Recent && bucket.Row.Deleted is null)
            yield return "The last change was less than a minute ago. If the client is still running, stop it first.";
    }
}
