namespace Predastore.Host.Tests.Commands;

/// <summary>Tests that run command lines, with a directory for their files.</summary>
public abstract class CommandSpecs : IDisposable
{
    private protected readonly TempFolder _temp = new();
    private protected readonly CommandRunner _runner = new();

    public void Dispose()
    {
        _runner.Dispose();
        _temp.Dispose();
        GC.SuppressFinalize(this);
    }
}
