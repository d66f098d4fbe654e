using System.Text.Json;
using System.Text.Json.Serialization;
using Predastore.Actors.Backups.Repositories;
using Predastore.Host.Config;

namespace Predastore.Host.Features.Backups;

/// <summary>What a backup is: the file <c>backup.json</c>, written last. It only ever grows.</summary>
/// <param name="Format">1.</param>
/// <param name="Cluster">Name of the cluster.</param>
/// <param name="ClusterId">32 hex digits.</param>
/// <param name="Began">Whatever was acknowledged before is in the backup.</param>
/// <param name="Rows">Rows of the metadata.</param>
/// <param name="FeatureLevel">That the cluster had.</param>
/// <param name="Version">Of the program that wrote it.</param>
/// <param name="MasterKeys">Ids of the master keys without which the backup is worth nothing.</param>
/// <param name="Metadata">The snapshot.</param>
/// <param name="Data">The data of objects; null if the backup has none.</param>
/// <param name="Unreadable">Objects and parts that the cluster could not read.</param>
/// <param name="Remote">Versions whose bytes were still in the store that the cluster moved from.</param>
internal sealed record BackupNote(
    int Format, string Cluster, string ClusterId, DateTimeOffset Began, ulong Rows, uint FeatureLevel, string Version, IReadOnlyList<string> MasterKeys,
    Volumes Metadata, Volumes? Data, long Unreadable, long Remote = 0)
{
    public const string FileName = "backup.json";
    public const string MetadataName = "metadata", DataName = "data";

    /// <summary>Buckets whose migration had not listed all keys of its source; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Unlisted { get; init; }

    /// <summary>The master keys under the recovery passphrase; null if the store had none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public byte[]? SealedKeys { get; init; }

    /// <summary>Describes a snapshot of a repository in the same terms.</summary>
    public static BackupNote Of(SnapshotManifest manifest) => new(
        1, manifest.Cluster, manifest.ClusterId, manifest.Began, manifest.Rows, manifest.FeatureLevel, manifest.Version,
        manifest.MasterKeys, new Volumes(0, []), new Volumes(manifest.DataBytes, []), manifest.Unreadable, manifest.Remote)
    {
        Unlisted = manifest.Unlisted.Count > 0 ? manifest.Unlisted : null,
        SealedKeys = manifest.SealedKeys.IsEmpty ? null : manifest.SealedKeys.ToByteArray(),
    };

    /// <exception cref="StartupException">It cannot be read.</exception>
    public static async Task<BackupNote> ReadAsync(IRepositoryFiles place, CancellationToken cancel)
    {
        byte[] json = await place.ReadAsync(FileName, cancel)
            ?? throw new StartupException($"{place.Name} has no {FileName}, so it is not a backup or the backup is unfinished; check the location", ExitCode.Usage);
        try
        {
            BackupNote note = JsonSerializer.Deserialize(json, BackupJson.Default.BackupNote) ?? throw new JsonException("it is null");
            return note.Format == 1 ? note : throw new StartupException($"{place.Name} has format {note.Format}, and this version reads format 1 only: install a newer version");
        }
        catch (JsonException error)
        {
            throw new StartupException($"{place.Name}/{FileName} is damaged: {error.Message}");
        }
    }
}

/// <summary>The JSON form of <see cref="BackupNote"/>, made without reflection.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(BackupNote))]
internal sealed partial class BackupJson : JsonSerializerContext;
