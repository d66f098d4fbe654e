namespace Predastore.Actors.Metadata;

/// <content>How far a link is.</content>
public sealed partial class LinkRow
{
    /// <summary>
    /// All that was acknowledged before this time is at the target, or is replaced there by something newer. Null while
    /// existing versions are still to be found, or while the bucket is being moved in.
    /// </summary>
    /// <param name="readMs">The time just before this row was read.</param>
    public long? CompleteUntilMs(long readMs) => Walking ? null : Math.Min(
        readMs, Math.Min(Due > Failing ? WaitingSinceMs : long.MaxValue, Failing > 0 ? FailingSinceMs : long.MaxValue));
}
