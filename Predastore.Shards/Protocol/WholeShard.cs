namespace Predastore.Shards.Protocol;

/// <summary>A shard that is in memory as a whole before it is opened.</summary>
/// <param name="SealedBytes">All of it.</param>
/// <param name="Digest">As for <see cref="ShardUpload.CommitAsync"/>.</param>
public readonly record struct WholeShard(ReadOnlyMemory<byte> SealedBytes, UInt128 Digest);
