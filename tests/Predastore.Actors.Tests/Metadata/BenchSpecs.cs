namespace Predastore.Actors.Tests.Metadata;

/// <summary>Each test gets a state machine of its own.</summary>
public abstract class BenchSpecs : IDisposable
{
    private protected readonly Bench _bench = new();

    public void Dispose()
    {
        _bench.Dispose();
        GC.SuppressFinalize(this);
    }
}
