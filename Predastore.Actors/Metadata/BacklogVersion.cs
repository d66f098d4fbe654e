namespace Predastore.Actors.Metadata;

/// <content>Whether the stream sends the version.</content>
public sealed partial class BacklogVersion
{
    /// <summary>False only in a comparison, for a version that no rule covers.</summary>
    public bool IsCovered => Uncovered == SkipReason.SkipNone;
}
