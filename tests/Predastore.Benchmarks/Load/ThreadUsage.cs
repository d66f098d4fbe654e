namespace Predastore.Benchmarks.Load;

/// <summary>What one thread has used so far.</summary>
/// <param name="Name">The first 15 characters of its name.</param>
/// <param name="CpuUs">User and system time.</param>
/// <param name="Switches">Context switches.</param>
internal readonly record struct ThreadUsage(string Name, double CpuUs, long Switches)
{
    /// <summary>
    /// False for the threads whose number grows with the machine: the thread pool, those of sockets, disks and QUIC, and all
    /// threads of MinIO. The busiest of the others limits the request rate of a machine with many cores.
    /// </summary>
    public bool IsSerial => Name.Split(' ', '_') is not ([".NET", "TP", "Worker"] or [".NET", "Sockets"]
        or ["disk" or "quic" or "cxplat" or "minio", ..]);
}
