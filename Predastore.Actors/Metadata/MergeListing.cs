namespace Predastore.Actors.Metadata;

/// <content>What the mode of a merge allows.</content>
public sealed partial class MergeListing
{
    /// <summary>True if clients may have changed the keys, so that no row is removed.</summary>
    public bool OnlyAdds => Mode is MergeMode.MergeCheck or MergeMode.MergeVerify;
}
