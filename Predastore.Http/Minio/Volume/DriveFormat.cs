using System.Text.Json;
using Predastore.Actors.Migration;

namespace Predastore.Http.Minio.Volume;

/// <summary>What the <c>format.json</c> of a drive says. It knows only the pool of its own drive.</summary>
/// <param name="Deployment">The ID of the whole MinIO.</param>
/// <param name="Drive">The UUID of the drive.</param>
/// <param name="Sets">The drive UUIDs of each erasure set of the pool.</param>
internal sealed record DriveFormat(Guid Deployment, string Drive, string[][] Sets)
{
    /// <summary>Tells the pools of a deployment apart.</summary>
    public string Pool => Sets[0][0];

    /// <summary>The same on all drives of a pool.</summary>
    public string Layout => string.Join('\n', Sets.Select(set => string.Join(' ', set)));

    /// <summary>Null if the drive has no format, or cannot be read.</summary>
    /// <exception cref="MinioVolumeException">The format is damaged, or of a kind that cannot be imported.</exception>
    public static DriveFormat? Of(DriveState drive)
    {
        if (drive.Format.IsEmpty)
            return null;
        VolumeFormat? format = MinioVolumeException.Guard(
            Path.Join(drive.Path, MinioDrive.SystemBucket, MinioDrive.FormatName),
            () => JsonSerializer.Deserialize(drive.Format.Span, VolumeJson.Default.VolumeFormat));
        if (format is not { Format: "xl-single" or "xl", Xl: { This: { } id, Sets: { } sets } }
            || sets is not [{ Length: > 0 and <= XlMeta.ShardsMax } first, ..])
        {
            throw Refusal(format?.Format == "fs"
                ? "has the format of MinIO's old filesystem mode"
                : "has an unknown MinIO format");
        }

        // A drive that is listed twice would vote twice.
        HashSet<string> drives = [];
        if (!sets.All(set => set?.Length == first.Length && set.All(one => one is { Length: > 0 } && drives.Add(one)))
            || !drives.Contains(id))
            throw Refusal("has an invalid list of erasure sets");

        // With one set, nothing depends on how MinIO chooses the set of a key.
        if (sets.Length > 1 && format.Xl.DistributionAlgo?.StartsWith("SIPMOD", StringComparison.Ordinal) != true)
            throw Refusal($"assigns keys to erasure sets by the old method {format.Xl.DistributionAlgo}");
        return sets.Length == 1 || format.Id != Guid.Empty
            ? new DriveFormat(format.Id, id, sets)
            : throw Refusal("has several erasure sets without a deployment ID");

        MinioVolumeException Refusal(string problem)
            => new($"{drive.Path} {problem}, which cannot be imported; {MinioVolumeException.MigrateOnline}");
    }
}
