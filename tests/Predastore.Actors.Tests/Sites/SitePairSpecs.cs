namespace Predastore.Actors.Tests.Sites;

/// <summary>Each test gets two sites that have not joined yet.</summary>
public abstract class SitePairSpecs : IDisposable
{
    private protected readonly SitePair _pair = new();

    private protected TestSite East => _pair.East;

    private protected TestSite West => _pair.West;

    public void Dispose()
    {
        _pair.Dispose();
        GC.SuppressFinalize(this);
    }
}
