namespace Predastore.Testing.Disk;

/// <summary>Each test gets an empty directory.</summary>
public abstract class FolderSpecs : IDisposable
{
    protected TemporaryFolder Temp { get; } = new();

    public void Dispose()
    {
        Temp.Dispose();
        GC.SuppressFinalize(this);
    }
}
