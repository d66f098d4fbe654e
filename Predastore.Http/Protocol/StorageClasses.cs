namespace Predastore.Http.Protocol;

/// <summary>The storage classes of S3. Here a class is only a name: all data stays on the disks of the cluster.</summary>
internal static class StorageClasses
{
    public static IReadOnlyList<string> All { get; } =
    [
        "STANDARD", "REDUCED_REDUNDANCY", "STANDARD_IA", "ONEZONE_IA", "INTELLIGENT_TIERING", "GLACIER", "DEEP_ARCHIVE",
        "GLACIER_IR",
    ];

    /// <summary>For whoever asks to move data to another store.</summary>
    public const string NoTiering =
        "Predastore has no tiering: all data stays on its disks. To keep a copy elsewhere, see docs/guides/replication.md.";
}
