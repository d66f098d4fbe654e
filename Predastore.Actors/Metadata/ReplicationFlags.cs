using System.Text;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata;

/// <content>The flags are stored as job cursors, so that they also protect clusters of feature level 3.</content>
public sealed partial class ReplicationFlags
{
    /// <summary>Names of job cursors. They are stored, so they never change.</summary>
    internal const string ContactName = "site-contact", OutdatedName = "site-outdated", UnverifiedName = "site-unverified",
        RejoinedName = "site-rejoined", HeldLinksName = "links-held", DifferencesPrefix = "site-differs ";

    private const int DifferencesMax = 256;

    /// <summary>Tells one safety hold from the next, so that a flag in a backup does not count after its restore.</summary>
    internal static string IdOfHold(QueryResult result) => result.Holds is { PausesJobs: true } holds
        ? FormattableString.Invariant($"{result.Counters.Origin} {holds.Jobs}")
        : "";

    /// <summary>An empty value removes the flag.</summary>
    internal static Command Set(string name, string value)
        => new() { SetJobCursor = new SetJobCursor { Name = name, Cursor = value } };

    internal static ReplicationFlags Read(MetadataReader rows)
    {
        var flags = new ReplicationFlags
        {
            Contact = rows.JobCursor(ContactName),
            Outdated = rows.JobCursor(OutdatedName),
            Unverified = rows.JobCursor(UnverifiedName),
            Rejoined = rows.JobCursor(RejoinedName),
        };
        byte[] prefix = KeySchema.JobCursor(DifferencesPrefix);
        foreach ((byte[] key, byte[] value) in rows.Page(prefix, [], DifferencesMax))
            flags.Differences[Encoding.UTF8.GetString(key.AsSpan(prefix.Length))] = Encoding.UTF8.GetString(value);
        return flags;
    }
}
