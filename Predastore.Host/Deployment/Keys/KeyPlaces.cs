namespace Predastore.Host.Deployment.Keys;

/// <summary>The <c>_predastore</c> directories of a host.</summary>
/// <param name="All">The home first, and without removed disks.</param>
/// <param name="Usable">Those that are mounted, and belong to this store.</param>
/// <param name="Data">Those of them with a disk that stays.</param>
internal sealed record KeyPlaces(IReadOnlyList<string> All, IReadOnlyList<string> Usable, IReadOnlyList<string> Data)
{
    /// <summary>True if the host has a disk that is in none of them.</summary>
    public bool LacksDisk { get; init; }

    /// <summary>True if the disk of the home is draining or removed. The node reads its keys until it restarts.</summary>
    public bool IsHomeLeaving { get; init; }

    public bool IsComplete => Usable.Count == All.Count && !LacksDisk;
}
