using Microsoft.Extensions.Logging;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;

namespace Predastore.Actors.MetadataCopies;

/// <summary>The dependencies of the code that writes a node's metadata copies.</summary>
internal sealed record MetadataCopyServices(
    IDisk Disk, IMetadataCopySource Source, IMetadata Metadata, MasterKeys Masters, TimeProvider Time, ILogger Log)
{
    /// <summary>The incarnation of the node's replica; 0 without one.</summary>
    public Func<ulong> Replica { get; init; } = static () => 0;

    /// <summary>Keeps room on a disk to replace its copies.</summary>
    public SpaceLedger? Ledger { get; init; }
}
