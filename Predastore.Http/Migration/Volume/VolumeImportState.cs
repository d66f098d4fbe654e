using System.Text.Json;
using System.Text.Json.Serialization;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Minio.Volume;

namespace Predastore.Http.Migration.Volume;

/// <summary>The phase only advances. The numbers are stored.</summary>
internal enum VolumeImportPhase
{
    /// <summary>Users and buckets are being created, and the server is not ready.</summary>
    Preparing = 0,

    /// <summary>Clients use the store, so no user or bucket is created again.</summary>
    Copying = 1,

    /// <summary>All migrations have ended.</summary>
    Ended = 2,
}

/// <summary>The progress of an import. It is a job cursor, so a backup has it together with the rows that it describes.</summary>
/// <param name="Phase">The phase.</param>
/// <param name="Volume">MinIO's deployment ID.</param>
/// <param name="LastUsed">When MinIO had last used its drives, at the latest comparison. In ticks.</param>
/// <param name="Diverged">True if MinIO has changed buckets or users during the import.</param>
internal sealed record VolumeImportState(VolumeImportPhase Phase, Guid Volume, long LastUsed, bool Diverged)
{
    private const string CursorName = "minio-volume";

    /// <summary>Versions up to 0.6.0 wrote a hash of all metadata here. It is kept, and no longer compared.</summary>
    public ulong Digest { get; init; }

    /// <summary>This and the following are written from feature level 7. Before, a MinIO had one drive.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Pools { get; init; }

    /// <inheritdoc cref="MinioShape.Parity"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int? Parity { get; init; }

    /// <summary>No file of MinIO was newer than this when the import began. In ticks.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Began { get; init; }

    /// <summary>True if MinIO has started or written since then.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasRun { get; init; }

    /// <inheritdoc cref="VolumeImportMode.Takeover"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsTakeover { get; init; }

    [JsonIgnore]
    public MinioShape Shape => new(Volume, Math.Max(1, Pools), Parity);

    /// <summary>A file with a later time was changed by MinIO after a migration had been cut over. In ticks.</summary>
    public long ChangedAfter(MigrationRow migration)
        => Math.Max(Began, DateTimeOffset.FromUnixTimeMilliseconds(migration.CutMs).UtcTicks);

    /// <summary>Null if no import has begun.</summary>
    public static async Task<VolumeImportState?> ReadAsync(IObjectStore store, CancellationToken cancel)
    {
        if (store.FeatureLevel < Feature.JobCursors)
            return null;
        QueryResult found = await store.QueryAsync(new Query { GetJobCursor = new GetJobCursor { Name = CursorName } }, cancel);
        return found.NextAfter is "" ? null : JsonSerializer.Deserialize(found.NextAfter, StateJson.Default.VolumeImportState);
    }

    public async Task<VolumeImportState> WriteAsync(IObjectStore store, CancellationToken cancel)
    {
        VolumeImportState known = store.FeatureLevel >= Feature.MinioDrives
            ? this
            : new VolumeImportState(Phase, Volume, LastUsed, Diverged) { Digest = Digest };
        string text = JsonSerializer.Serialize(known, StateJson.Default.VolumeImportState);
        CommandResult result = await store.ExecuteAsync(
            new Command { SetJobCursor = new SetJobCursor { Name = CursorName, Cursor = text } }, cancel);
        return result.Code == ResultCode.ResultOk
            ? this
            : throw new MinioVolumeException($"this store cannot record the import: {result.Code} {result.Message}");
    }
}

/// <summary>The stored form of <see cref="VolumeImportState"/>.</summary>
[JsonSerializable(typeof(VolumeImportState))]
internal sealed partial class StateJson : JsonSerializerContext;
