namespace Predastore.Actors.Metadata;

/// <content>The rule that the worker and the state machine of a former primary share.</content>
public sealed partial class SettleRejoin
{
    /// <summary>True if versions can move into this site's replica of a lost-and-found bucket with their data keys.</summary>
    /// <param name="source">The bucket that has the versions.</param>
    /// <param name="target">The lost-and-found bucket of the primary.</param>
    /// <param name="local">This site's bucket with that name, if any.</param>
    internal static bool CanKeep(BucketRow source, BucketRow target, BucketRow? local)
        => local is null || (Equals(local.Uid, target.Uid) && local.Keys.Equals(source.Keys));
}
