using Predastore.Actors.Migration;
using Predastore.Http.Admin.Migration;

namespace Predastore.Http.Migration;

/// <summary>What the admin actions of migrations need of their node, besides its gateway.</summary>
/// <param name="Service">Its migrations.</param>
/// <param name="IsKeySaved">True if an administrator has confirmed a copy of the current master key.</param>
public sealed record MigrationNode(MigrationService Service, Func<bool> IsKeySaved)
{
    /// <summary>The erasure coding of new objects; null if it is not known.</summary>
    public Func<(int Data, int Parity)?> Scheme { get; init; } = static () => null;

    /// <summary>The state of the drives of <c>--import-minio</c>; null if no migration reads any.</summary>
    public Func<CancellationToken, Task<MinioDriveStatus?>> DrivesAsync { get; init; }
        = static _ => Task.FromResult<MinioDriveStatus?>(null);
}
