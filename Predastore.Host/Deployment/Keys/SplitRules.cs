namespace Predastore.Host.Deployment.Keys;

/// <summary>The failures that a host must start after.</summary>
/// <param name="Parity">The number of disks that the objects may lose.</param>
/// <param name="Hosts">The number of hosts with data disks.</param>
internal readonly record struct Tolerance(int Parity, int Hosts);

/// <summary>Where the shares of a host key must be.</summary>
internal enum KeySplit
{
    /// <summary>Nowhere: a failure that the objects survive could leave only one share.</summary>
    None,

    /// <summary>On each drive.</summary>
    Drives,

    /// <summary>Also in the state directory of the host.</summary>
    DrivesAndHost,
}

/// <summary>Decides where the shares must be, so that two are left after every loss that parity covers. Pure.</summary>
internal static class SplitRules
{
    /// <summary>A host with fewer data drives does not begin to split its key.</summary>
    public const int DrivesMin = 3;

    /// <param name="disksPerDrive">The number of data directories on each drive.</param>
    /// <param name="tolerance">Of the store.</param>
    /// <param name="hasStateDrive">True if the state directory lasts, and is on another drive.</param>
    public static KeySplit For(IReadOnlyList<int> disksPerDrive, Tolerance tolerance, bool hasStateDrive)
    {
        int lost = 0, left = disksPerDrive.Order().Count(disks => (lost += disks) > tolerance.Parity);
        return left switch
        {
            >= 2 => KeySplit.Drives,
            _ when hasStateDrive && disksPerDrive.Count > 1 => KeySplit.DrivesAndHost,

            // All those losses are on this host, so the others still serve, and can give it the key again.
            1 when tolerance.Hosts >= 3 && disksPerDrive.Count >= DrivesMin => KeySplit.Drives,
            _ => KeySplit.None,
        };
    }
}
