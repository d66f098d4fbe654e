using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Replication;

/// <summary>Shows the status of replication, and controls it.</summary>
public static class ReplicationActions
{
    public static readonly AdminContract<ReplicationChoice, ReplicationReport> Status = new(
        "replication/status", AdminEffect.Reads, ReplicationJson.Default.ReplicationChoice,
        ReplicationJson.Default.ReplicationReport, "Show the recovery point, the backlog and the failed versions.")
    { Needs = ["admin:ServerInfo"], IsStrict = true, Flags = [Bucket, Remote], Examples = ["replication status"] };

    public static readonly AdminContract<ReplicationCheck, ReplicationReport> Verify = new(
        "replication/verify", AdminEffect.Converges, ReplicationJson.Default.ReplicationCheck,
        ReplicationJson.Default.ReplicationReport, "Start comparing buckets with their targets, and resend what is missing.")
    {
        Needs = ["admin:ManageReplication"],
        UnderLock = LockRule.Allowed,
        Flags =
        [
            Bucket,
            Remote,
            new("--deep", "Also read and compare the content on both sides."),
            new("--repair",
                "Repair changed replicas, and with --deep those whose content differs. The target keeps its locks and ACLs."),
        ],
        Examples = ["replication verify --bucket photos --wait"],
    };

    public static readonly AdminContract<FindingsRequest, FindingList> Findings = new(
        "replication/findings", AdminEffect.Reads, ReplicationJson.Default.FindingsRequest,
        ReplicationJson.Default.FindingList, "Show the differences that the running or the last comparison has found.")
    {
        Needs = ["admin:ReplicationDiff"],
        PagedList = "findings",
        IsStrict = true,
        Flags = [Bucket, Remote],
        Examples = ["replication findings --bucket photos"],
    };

    public static readonly AdminContract<ReplicationChoice, ReplicationReport> Pause = new(
        "replication/pause", AdminEffect.Converges, ReplicationJson.Default.ReplicationChoice,
        ReplicationJson.Default.ReplicationReport, "Pause replication. Changes stay in the backlog; none is lost.")
    {
        Needs = ["admin:ManageReplication"],
        UnderLock = LockRule.Allowed,
        Flags = [Bucket, Remote],
        Examples = ["replication pause --remote dr"],
    };

    public static readonly AdminContract<ReplicationChoice, ReplicationReport> Resume = new(
        "replication/resume", AdminEffect.Converges, ReplicationJson.Default.ReplicationChoice,
        ReplicationJson.Default.ReplicationReport, "Resume replication after a pause or a restore.")
    {
        Needs = ["admin:ManageReplication"],
        UnderLock = LockRule.Allowed,
        Flags = [Bucket, Remote],
        Examples = ["replication resume --remote dr"],
    };

    public static readonly AdminContract<ReplicationChoice, ReplicationReport> Resend = new(
        "replication/resend", AdminEffect.Converges, ReplicationJson.Default.ReplicationChoice,
        ReplicationJson.Default.ReplicationReport,
        "Resend all versions to the target, and repair the replicas that a Predastore target cannot read.")
    {
        Needs = ["admin:ManageReplication"],
        UnderLock = LockRule.Allowed,
        Flags = [Bucket, Remote],
        Examples = ["replication resend --bucket photos"],
    };

    public static readonly AdminContract<ReplicationChoice, ReplicationRemoved> Remove = new(
        "replication/remove", AdminEffect.Changes, ReplicationJson.Default.ReplicationChoice,
        ReplicationJson.Default.ReplicationRemoved,
        "Remove replication and its rules, and list the unreplicated versions. The target may be offline.")
    {
        Needs = ["admin:ManageReplication"],
        UnderLock = LockRule.Allowed,
        Flags = [Bucket, Remote],
        Examples = ["replication remove --bucket photos --remote dr"],
    };

    public static readonly AdminContract<ReplicationShare, ReplicationShare> Share = new(
        "replication/share", AdminEffect.Changes, ReplicationJson.Default.ReplicationShare,
        ReplicationJson.Default.ReplicationShare,
        "Let a bucket replicate to a target bucket that has or had another source. Each can overwrite the other's replicas.")
    {
        Needs = ["admin:ManageReplication"],
        UnderLock = LockRule.Allowed,
        Flags =
        [
            new("--bucket NAME", "The source bucket.") { IsRequired = true },
            new("--remote NAME", "The remote.") { IsRequired = true },
            new("--target NAME", "The target bucket on the remote.") { IsRequired = true },
            new("--revoke", "Withdraw the permission to share the target."),
        ],
        Examples = ["replication share --bucket scans --remote dr --target copy-photos"],
    };

    internal static AdminContract[] All => [Status, Verify, Findings, Pause, Resume, Resend, Remove, Share];

    private static AdminFlag Bucket => new("--bucket NAME", "Only this bucket.");

    private static AdminFlag Remote => new("--remote NAME", "Only this remote.");
}

/// <summary>Selects buckets and remotes. An omitted field means all.</summary>
public sealed record ReplicationChoice(string? Bucket = null, string? Remote = null);

/// <summary>Starts a comparison.</summary>
/// <param name="Deep">True to also read and compare the data at both ends.</param>
/// <param name="Repair">True to repair changed replicas, and with <c>deep</c> those whose data differs.</param>
public sealed record ReplicationCheck(
    string? Bucket = null, string? Remote = null, bool Deep = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Repair = false);

/// <summary>Allows an additional source for a target bucket.</summary>
/// <param name="Bucket">The source.</param>
/// <param name="Target">The bucket of the remote.</param>
/// <param name="Revoke">True to revoke the permission. The bucket must no longer replicate to the target.</param>
public sealed record ReplicationShare(string Bucket, string Remote, string Target, bool Revoke = false);

/// <summary>Requests a page of findings.</summary>
/// <param name="After"><c>next</c> of the previous page.</param>
public sealed record FindingsRequest(string? Bucket = null, string? Remote = null, string? After = null);

/// <summary>Source-generated JSON serialization for the replication actions.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(ReplicationChoice))]
[JsonSerializable(typeof(ReplicationCheck))]
[JsonSerializable(typeof(ReplicationShare))]
[JsonSerializable(typeof(FindingsRequest))]
[JsonSerializable(typeof(ReplicationReport))]
[JsonSerializable(typeof(ReplicationRemoved))]
[JsonSerializable(typeof(FindingList))]
public sealed partial class ReplicationJson : JsonSerializerContext;
