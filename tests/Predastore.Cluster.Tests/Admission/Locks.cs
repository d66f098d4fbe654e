using Amazon.S3;
using Amazon.S3.Model;

namespace Predastore.Cluster.Tests.Admission;

/// <summary>The legal hold and the retention of a version.</summary>
internal sealed record Locks(bool LegalHold = false, DateTime? Until = null, bool Compliance = false)
{
    public static readonly Locks None = new();

    public ObjectLockMode? Mode => Until is null ? null : Compliance ? ObjectLockMode.Compliance : ObjectLockMode.Governance;

    public ObjectLockLegalHoldStatus? HoldHeader => LegalHold ? ObjectLockLegalHoldStatus.On : null;

    /// <summary>A retention that ends in an hour to a month, at a whole second.</summary>
    public static Locks RandomRetention(Random random, bool compliance) => new(
        Until: DateTime.UnixEpoch.AddSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds()).AddHours(random.Next(1, 720)),
        Compliance: compliance);

    public static Locks Of(GetObjectMetadataResponse head) => new(
        head.ObjectLockLegalHoldStatus == ObjectLockLegalHoldStatus.On,
        head.ObjectLockRetainUntilDate?.ToUniversalTime(),
        head.ObjectLockMode == ObjectLockMode.Compliance);

    /// <summary>True if these locks protect a version at least as long and as strictly as the other ones.</summary>
    public bool Include(Locks other) => (LegalHold || !other.LegalHold)
        && (other.Until is null || (Until >= other.Until && (Compliance || !other.Compliance)));

    public override string ToString() => $"hold {LegalHold}, retention {Mode} {Until:u}";
}
