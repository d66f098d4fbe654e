using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// The precondition of one upload: the target's current object is still the one that was read. With it, the target refuses the
/// request if it arrives after a newer one. Not every store supports that, so <see cref="LateWrites"/> does not rely on it. Not
/// thread-safe.
/// </summary>
/// <param name="key">The key of the upload.</param>
/// <param name="current">The target's current version or delete marker.</param>
internal sealed class WriteCondition(S3TargetKey key, VersionRow? current)
{
    private bool _isBlamed;

    /// <summary>
    /// See <see cref="S3TargetObjectName.Replaces"/>. Stores disagree about delete markers. One that refuses a condition may
    /// just close the connection, so the attempt after a failure has none.
    /// </summary>
    public string? Etag { get; private set; }
        = key.Context.Checks.RefusesConditions || current is { DeleteMarker: true } or { Etag: "" }
            || key.Context.LateWrites.HasFailed(key) ? null : current?.Etag ?? "";

    /// <summary>Gives the condition up if it may be the cause of a refusal. True if the upload is to be repeated.</summary>
    /// <exception cref="S3TargetRefusalException">The condition has failed, so the key must be read again.</exception>
    public async Task<bool> TryDropAsync(S3TargetRefusalException refusal)
    {
        _isBlamed = Etag is not null && !refusal.IsStale && (refusal.Rejection is Rejection.Condition or Rejection.Header
            || refusal is { Rejection: Rejection.None, Error.Fault: ReplicationFaultKind.Unsupported });
        if (!_isBlamed)
            return false;
        if (refusal.Rejection == Rejection.Condition && ((await key.HeadAsync().ConfigureAwait(false))?.Etag ?? "") != Etag)
            throw new S3TargetRefusalException(refusal.Error.Fault, refusal.Message, refusal) { IsStale = true };
        Etag = null;
        return true;
    }

    /// <summary>If only the condition was in the way, later uploads to this target have none.</summary>
    public void OnSuccess() => key.Context.Checks.RefusesConditions |= _isBlamed;
}
