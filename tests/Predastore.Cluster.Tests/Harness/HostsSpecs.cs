namespace Predastore.Cluster.Tests.Harness;

/// <summary>Each test gets hosts that have not started yet, and writes their command lines.</summary>
public abstract class HostsSpecs : IDisposable
{
    private protected readonly ServerHosts _hosts = new();

    public void Dispose()
    {
        _hosts.Dispose();
        GC.SuppressFinalize(this);
    }
}
