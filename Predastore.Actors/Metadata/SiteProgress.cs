namespace Predastore.Actors.Metadata;

/// <content>What the progress of all streams to the other site means.</content>
public sealed partial class SiteProgress
{
    /// <summary>True if no version is left to send: no backlog, no scan, and no migration that may import more.</summary>
    internal bool IsDrained => Backlog == 0 && Scanning == 0 && Moving == 0;
}
