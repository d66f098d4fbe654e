namespace Predastore.Actors.Health;

/// <summary>The I/O of a <see cref="LatencyMonitor"/>.</summary>
internal interface ILatencyProbes
{
    /// <summary>The open disks of this node.</summary>
    uint[] Disks();

    /// <summary>Writes and syncs one block.</summary>
    Task ProbeDiskAsync(uint storageId);

    /// <summary>Exchanges reports with a peer.</summary>
    Task<LatencyReport> ProbeNodeAsync(uint node, LatencyReport report, CancellationToken cancel);

    /// <summary>Gives no more requests to the present connections to a peer.</summary>
    void DropConnections(uint node)
    {
    }
}
