using Predastore.Host.Client;
using Predastore.Http.Admin.Damage;
using Predastore.Http.Protocol;
using Predastore.Shards;

namespace Predastore.Host.Commands.Admin.Damage;

/// <summary>One line for each object, so that a list of any length can be printed while it is read.</summary>
internal static class DamageLines
{
    public const string NextSteps = """
        Restore the lost objects from a backup:  s3d admin damage restore --from REPOSITORY
        Or from a replica or the standby site:   s3d admin damage restore --from-replica
        If they are replicas, run at the source: s3d admin replication verify --deep --repair
        If they were migrated and the old store still has them, upload them again.
        Or, if no copy exists, give them up:     s3d admin damage give-up
        """;

    public static string Of(DamagedObject item) => $"{item.State,-11}  {NameOf(item)}";

    public static string Of(DamageOutcome outcome)
        => $"{outcome.Result,-11}  {NameOf(outcome.Item)}{(outcome.Note is { } note ? $": {SafeText.Line(note)}" : "")}";

    /// <summary>Such as <c>2 lost, 1 damaged</c>.</summary>
    public static string Counts(IReadOnlyDictionary<string, long> counts)
        => string.Join(", ", counts.Select(count => Plural.Count(count.Value, count.Key, count.Key)));

    public static string NameOf(DamagedObject item)
    {
        string?[] details =
        [
            item.UploadId is { } upload ? $"open upload {upload}" : $"version {item.VersionId}",
            item.Kind switch
            {
                DamageWords.Noncurrent => "noncurrent",
                DamageWords.History => item.BucketDeleted ? "in the rewind history of a deleted bucket" : "in the rewind history",
                _ => null,
            },
            StatusTable.Bytes(item.Size),
            item.Parts.Count > 0 ? $"{Plural.Word(item.Parts.Count, "part")} {string.Join(' ', item.Parts)}" : null,
            item.Locked ? "locked" : null,
        ];
        return SafeText.Line($"{item.Bucket}/{item.Key} ({string.Join(", ", details.OfType<string>())})");
    }
}
