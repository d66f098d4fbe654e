namespace Predastore.Actors.Metadata;

/// <summary>What replication, a migration or a restore has done to versions in one step.</summary>
/// <param name="Principal">Which of the three.</param>
/// <param name="KeyId">The key of the other cluster; null for none.</param>
/// <param name="Origin">The source bucket or the administrator, as <c>name=value</c>; empty if there is none.</param>
/// <param name="Index">The log index of the step.</param>
/// <param name="Changes">Not empty.</param>
public sealed record AuditedVersions(
    string Principal, string? KeyId, string Origin, ulong Index, IReadOnlyList<VersionChange> Changes);

/// <summary>Passes on the changes of versions that no request of a client accounts for. Thread-safe.</summary>
public sealed class VersionAudit
{
    internal const string Replication = "replication", Migration = "migration", Restore = "restore", GiveUp = "give-up";

    private const string Unconfirmed = "unconfirmed=true";

    /// <summary>Writes them to the audit log; null if the node has none. It is set before the node takes versions.</summary>
    public Func<AuditedVersions, Task>? WriteAsync { get; set; }

    /// <summary>Gets the principal and the bucket when a version gets a public ACL, also without an audit log.</summary>
    public Action<string, string>? NotePublicAcl { get; set; }

    /// <summary>Reports a command that this node has proposed.</summary>
    /// <param name="command">The command.</param>
    /// <param name="result">Its result.</param>
    /// <param name="wasRepeated">An earlier attempt may have been applied. Its stored result lists no changes.</param>
    internal Task NoteAsync(Command command, CommandResult result, bool wasRepeated)
    {
        if (result.Code != ResultCode.ResultOk || command.Importer is not { } principal)
            return Task.CompletedTask;
        if (result.Changed.FirstOrDefault(change => change.PublicAcl) is { } opened)
            NotePublicAcl?.Invoke(principal, opened.Bucket);
        if (WriteAsync is not { } write)
            return Task.CompletedTask;
        VersionChange[] changes =
            [.. wasRepeated && result.Changed.Count == 0 ? PossibleChanges(command, result) : result.Changed];
        string origin = command switch
        {
            { IncomingLink: { } header } => $"source={header.Source}",
            { Audit: { } audit } => $"by={audit.Who}",
            _ => "",
        };
        return changes.Length == 0
            ? Task.CompletedTask
            : write(new AuditedVersions(principal, command.IncomingLink?.KeyId, origin, result.Index, changes));
    }

    /// <summary>Reports a change that its command does not show: by replication if there is a key, else by a restore.</summary>
    internal Task NoteAsync(ReplicationKeyRow? key, VersionAction action, BucketRow bucket, VersionRow row, CommandResult result)
        => WriteAsync is not { } write || result.Code != ResultCode.ResultOk ? Task.CompletedTask : write(new AuditedVersions(
            key is null ? Restore : Replication, key?.Id, "", result.Index, [VersionChanges.Of(action, bucket.Name, row)]));

    // All that the command may have done.
    private static IEnumerable<VersionChange> PossibleChanges(Command command, CommandResult result)
    {
        if (result.Version is { } written)
            return [Maybe(VersionAction.VersionAdded, command.PutVersion?.Bucket ?? command.CompleteUpload.Bucket, written)];
        if (command.MergeListing is { } listing)
        {
            return listing.Gone.Select(one => Listed(VersionAction.VersionErased, one))
                .Concat(listing.Found.Select(one => Listed(VersionAction.VersionAdded, one)));
        }

        if (command.MergeOffer is not { } offer)
            return [];
        List<OfferedVersion> done = [.. offer.Items.Where((_, at) => result.Links.Outcomes[at].Merged != Merged.Stale)];
        return done.Where(item => item.Removed?.Position is not null)
            .Select(item => Maybe(VersionAction.VersionErased, offer.Head.Target, item.Removed))
            .Concat(done.Where(item => item.Version?.Position is not null)
                .Select(item => Maybe(VersionAction.VersionAdded, offer.Head.Target, item.Version)));

        static VersionChange Maybe(VersionAction action, string bucket, VersionRow row)
            => VersionChanges.Of(action, bucket, row, Unconfirmed);
        VersionChange Listed(VersionAction action, ListedVersion one)
            => new() { Action = action, Bucket = listing.Bucket, Key = one.Key, VersionId = one.Id, Detail = Unconfirmed };
    }
}
