using Microsoft.Extensions.Hosting;

namespace Predastore.Http.Server;

/// <summary>Leaves signals to the program, because one process can run several servers.</summary>
public sealed class QuietLifetime : IHostLifetime
{
    /// <inheritdoc/>
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
