namespace Predastore.Actors.Metadata.Replica;

/// <summary>The state of the replica is not open, because the replica is starting, stopping or repairing it.</summary>
internal sealed class StateClosedException() : InvalidOperationException("the metadata machine is not open");
