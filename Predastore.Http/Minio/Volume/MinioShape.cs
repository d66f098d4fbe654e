using System.Globalization;

namespace Predastore.Http.Minio.Volume;

/// <summary>What only the drives of a MinIO together can tell about it. It is recorded when an import begins.</summary>
/// <param name="Id">The deployment ID.</param>
/// <param name="Pools">How many pools it has. Without that number, a pool that is offline would look like deleted
/// objects.</param>
/// <param name="Parity">Of its standard storage class; null for MinIO's default.</param>
public sealed record MinioShape(Guid Id, int Pools, int? Parity)
{
    /// <summary>Reads a storage class such as "EC:4"; null for anything else.</summary>
    public static int? ParseParity(string? storageClass) => storageClass?.Trim() is ['E', 'C', ':', .. var number]
        && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out int parity) ? parity : null;

    /// <summary>The parity shards of a standard object in a set of so many drives.</summary>
    public int ParityOf(int drives) => Math.Min(drives / 2, Parity ?? drives switch { < 4 => 1, < 6 => 2, < 8 => 3, _ => 4 });

    /// <summary>How many more drives a set can lose; negative if it has lost too many.</summary>
    internal int SpareOf(DriveSlot[] set) => ParityOf(set.Length) - set.Count(drive => !drive.IsComplete);
}
