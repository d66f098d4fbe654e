namespace Predastore.Cluster.Tests.Harness;

/// <summary>Each test gets a single server that has not started yet.</summary>
public abstract class OneServerSpecs : IDisposable
{
    private protected readonly OneServer _server = new();

    public void Dispose()
    {
        _server.Dispose();
        GC.SuppressFinalize(this);
    }
}
