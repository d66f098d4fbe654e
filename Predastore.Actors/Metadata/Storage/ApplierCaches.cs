namespace Predastore.Actors.Metadata.Storage;

/// <summary>What one thread that applies commands keeps from batch to batch, because nearly every write asks for it.</summary>
internal sealed class ApplierCaches
{
    public RingHosts Hosts { get; } = new();

    public ParsedRows Parsed { get; } = new();

    /// <summary>By storage id: the state of the disk, and the log index at which it was last renewed.</summary>
    public Dictionary<uint, (StorageState State, ulong Renewed)> Disks { get; } = [];
}
