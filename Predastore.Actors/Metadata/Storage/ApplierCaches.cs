namespace Predastore.Actors.Metadata.Storage;

/// <summary>What one thread that applies commands keeps from batch to batch, because nearly every write asks for it.</summary>
internal sealed class ApplierCaches
{
    public RingHosts Hosts { get; } = new();

    public ParsedRows Parsed { get; } = new();

    /// <summary>By storage id: true if the disk was removed.</summary>
    public Dictionary<uint, bool> RemovedDisks { get; } = [];
}
