namespace Predastore.Http.Admin.Damage;

/// <summary>Which objects a request is about, and where its page begins.</summary>
public abstract record DamageSelection
{
    /// <summary>Only this bucket, and deleted buckets with its name.</summary>
    public string? Bucket { get; init; }

    /// <summary>Only the keys with this prefix.</summary>
    public string? Prefix { get; init; }

    /// <summary>Instead of a prefix: only this key.</summary>
    public string? Key { get; init; }

    /// <summary><c>next</c> of the previous page.</summary>
    public string? After { get; init; }
}

/// <summary>Requests one page of damaged and lost objects.</summary>
public sealed record DamageQuery : DamageSelection
{
    /// <summary>Some of <c>lost</c>, <c>unavailable</c>, <c>damaged</c> and <c>given-up</c>. Default: all four.</summary>
    public IReadOnlyList<string>? States { get; init; }

    /// <summary>Instead of states: the objects that have one of up to 100 hashes from the log or the consistency check.</summary>
    public IReadOnlyList<string>? Hashes { get; init; }

    /// <summary>The most objects in the page. The default and the maximum are 1,000.</summary>
    public int? Limit { get; init; }
}

/// <summary>One page of a scan of all versions. It may be empty although <c>next</c> is set.</summary>
/// <param name="Objects">Versions by bucket and key, then open uploads, then the rewind history.</param>
/// <param name="OfflineDisks">The disks that did not respond.</param>
/// <param name="Seen">Pass it to <c>damage/give-up</c>, which then spares the objects that were lost later.</param>
/// <param name="Next">Null on the last page.</param>
public sealed record DamagePage(IReadOnlyList<DamagedObject> Objects, IReadOnlyList<uint> OfflineDisks, ulong Seen, string? Next);

/// <summary>A version, an open upload or an entry of the rewind history, with the state of its worst part.</summary>
/// <param name="VersionId">Null for an open upload.</param>
/// <param name="State">
/// <c>lost</c>: too few shards are intact. <c>unavailable</c>: it needs a disk that is offline. <c>damaged</c>: it waits for
/// healing. <c>given-up</c>: it is lost, and a lock keeps it. <c>unreported</c>, only for a hash: no damage is recorded yet.
/// </param>
/// <param name="Kind"><c>current</c>, <c>noncurrent</c>, <c>upload</c> or <c>history</c>.</param>
/// <param name="Size">Of the whole object.</param>
public sealed record DamagedObject(string Bucket, string Key, string? VersionId, string State, string Kind, long Size)
{
    /// <summary>Set for an open upload.</summary>
    public string? UploadId { get; init; }

    /// <summary>True if only the rewind history keeps the bucket.</summary>
    public bool BucketDeleted { get; init; }

    /// <summary>True if Object Lock or a locked rewind history protects it.</summary>
    public bool Locked { get; init; }

    /// <summary>The numbers of the first 64 affected parts; empty for an object without parts.</summary>
    public IReadOnlyList<uint> Parts { get; init; } = [];

    /// <summary>The hashes of the affected data. Copies that share their data have the same hash.</summary>
    public IReadOnlyList<string> Hashes { get; init; } = [];
}

/// <summary>Restores one page of lost objects from their replicas.</summary>
public sealed record ReplicaRestoreRequest : DamageSelection;

/// <summary>Gives up one page of lost objects.</summary>
public sealed record GiveUpRequest : DamageSelection
{
    /// <summary>Required: <c>seen</c> of the first page of the list that the administrator has agreed to.</summary>
    public ulong Seen { get; init; }

    /// <summary>With a key: only this version.</summary>
    public string? VersionId { get; init; }

    /// <summary>True to count the shards of offline disks that are being drained or replaced as lost.</summary>
    public bool AbandonOfflineDisks { get; init; }

    /// <summary>Required at a standby site, whose primary may still have the objects.</summary>
    public bool OnStandby { get; init; }
}

/// <summary>What became of one page of lost objects. Repeat the request with <c>next</c> as <c>after</c>.</summary>
/// <param name="Next">Null on the last page.</param>
public sealed record DamageOutcomes(IReadOnlyList<DamageOutcome> Outcomes, string? Next);

/// <summary>What became of one lost object.</summary>
/// <param name="Item">The object as it was before.</param>
/// <param name="Result">
/// <c>restored</c>; <c>removed</c>; <c>kept</c>, if it was given up and a lock keeps it; <c>readable</c>, if it is not lost after
/// all; or <c>skipped</c>.
/// </param>
/// <param name="Note">Why it was skipped, or what else has changed; null if there is nothing to say.</param>
public sealed record DamageOutcome(DamagedObject Item, string Result, string? Note = null);

/// <summary>The words of the damage actions.</summary>
public static class DamageWords
{
    public const string Lost = "lost", Unavailable = "unavailable", Damaged = "damaged", GivenUp = "given-up";
    public const string Unreported = "unreported";
    public const string Current = "current", Noncurrent = "noncurrent", Upload = "upload", History = "history";
    public const string Restored = "restored", Removed = "removed", Kept = "kept", Readable = "readable", Skipped = "skipped";
}
