using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Replication;

/// <summary>Shows how far replication is, and steers it.</summary>
public static class ReplicationActions
{
    public static readonly AdminContract<ReplicationChoice, ReplicationReport> Status = new(
        "replication/status", AdminEffect.Reads, ReplicationJson.Default.ReplicationChoice,
        ReplicationJson.Default.ReplicationReport, "Show up to when everything has arrived, what waits, and what has failed.");

    public static readonly AdminContract<ReplicationCheck, ReplicationReport> Verify = new(
        "replication/verify", AdminEffect.Converges, ReplicationJson.Default.ReplicationCheck,
        ReplicationJson.Default.ReplicationReport, "Begin to compare buckets with their destinations, and send what is missing.");

    public static readonly AdminContract<FindingsRequest, FindingList> Findings = new(
        "replication/findings", AdminEffect.Reads, ReplicationJson.Default.FindingsRequest,
        ReplicationJson.Default.FindingList, "Show the differences that the running or the last comparison has found.");

    public static readonly AdminContract<ReplicationChoice, ReplicationReport> Pause = new(
        "replication/pause", AdminEffect.Converges, ReplicationJson.Default.ReplicationChoice,
        ReplicationJson.Default.ReplicationReport, "Stop sending. Changes wait, and none is dropped.");

    public static readonly AdminContract<ReplicationChoice, ReplicationReport> Resume = new(
        "replication/resume", AdminEffect.Converges, ReplicationJson.Default.ReplicationChoice,
        ReplicationJson.Default.ReplicationReport, "Send again, after a pause or a restore.");

    public static readonly AdminContract<ReplicationChoice, ReplicationReport> Resend = new(
        "replication/resend", AdminEffect.Converges, ReplicationJson.Default.ReplicationChoice,
        ReplicationJson.Default.ReplicationReport,
        "Offer all versions to the destination once more, and repair the copies that a Predastore cannot read.");

    public static readonly AdminContract<ReplicationChoice, ReplicationRemoved> Remove = new(
        "replication/remove", AdminEffect.Changes, ReplicationJson.Default.ReplicationChoice,
        ReplicationJson.Default.ReplicationRemoved,
        "End replication, remove its rules, and name what has not arrived. The destination need not answer.");

    public static readonly AdminContract<ReplicationShare, ReplicationShare> Share = new(
        "replication/share", AdminEffect.Changes, ReplicationJson.Default.ReplicationShare,
        ReplicationJson.Default.ReplicationShare,
        "Let a bucket replicate to a target bucket that has or had another source. Each can overwrite the other's replicas.");
}

// A misspelt member is refused, because a request without "bucket" means all buckets.

/// <summary>Chooses buckets and destinations. Without a member it means all.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ReplicationChoice(string? Bucket = null, string? Remote = null);

/// <summary>Asks for a comparison.</summary>
/// <param name="Deep">True to read the bytes at both ends too.</param>
/// <param name="Repair">True to repair changed replicas, and with <c>deep</c> those whose bytes differ.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ReplicationCheck(
    string? Bucket = null, string? Remote = null, bool Deep = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Repair = false);

/// <summary>The consent to a further source for a target bucket.</summary>
/// <param name="Bucket">The source.</param>
/// <param name="Target">The bucket of the remote.</param>
/// <param name="Revoke">True to take the consent back. The bucket must not replicate there any more.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ReplicationShare(string Bucket, string Remote, string Target, bool Revoke = false);

/// <summary>Asks for a page of findings.</summary>
/// <param name="After"><c>next</c> of the page before.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record FindingsRequest(string? Bucket = null, string? Remote = null, string? After = null);

/// <summary>The JSON form of what the actions for replication take and give, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(ReplicationChoice))]
[JsonSerializable(typeof(ReplicationCheck))]
[JsonSerializable(typeof(ReplicationShare))]
[JsonSerializable(typeof(FindingsRequest))]
[JsonSerializable(typeof(ReplicationReport))]
[JsonSerializable(typeof(ReplicationRemoved))]
[JsonSerializable(typeof(FindingList))]
public sealed partial class ReplicationJson : JsonSerializerContext;
