using System.Globalization;

namespace Predastore.Shards.Disk;

/// <summary>The configured reserve of each file system.</summary>
/// <param name="Amount">Bytes or percent.</param>
/// <param name="IsPercent">True for a share of the file system.</param>
public sealed record DiskReserve(long Amount, bool IsPercent = false)
{
    /// <summary>At most half of the file system, so that a size meant for large disks does not block a small one.</summary>
    public long BytesOf(long totalBytes) => IsPercent ? totalBytes / 100 * Amount : Math.Min(Amount, totalBytes / 2);

    /// <summary>As the cluster file has it.</summary>
    public override string ToString() => Amount.ToString(CultureInfo.InvariantCulture) + (IsPercent ? "%" : "");
}
