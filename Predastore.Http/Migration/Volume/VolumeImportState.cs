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
/// <param name="LastUsed">Of the latest <see cref="VolumeSurvey"/>.</param>
/// <param name="Digest">Of the same survey.</param>
/// <param name="Diverged">True if the volume has changed during the import.</param>
internal sealed record VolumeImportState(VolumeImportPhase Phase, Guid Volume, long LastUsed, ulong Digest, bool Diverged)
{
    private const string CursorName = "minio-volume";

    /// <summary>Null if no import has begun.</summary>
    public static async Task<VolumeImportState?> ReadAsync(IObjectStore store, CancellationToken cancel)
    {
        if (store.FeatureLevel < Feature.JobCursors)
            return null;
        QueryResult found = await store.QueryAsync(new Query { GetJobCursor = new GetJobCursor { Name = CursorName } }, cancel);
        return found.NextAfter is "" ? null : JsonSerializer.Deserialize(found.NextAfter, StateJson.Default.VolumeImportState);
    }

    public VolumeImportState After(VolumeSurvey survey)
        => this with { LastUsed = survey.LastUsed, Digest = survey.Digest, Diverged = Diverged || survey.Digest != Digest };

    public async Task<VolumeImportState> WriteAsync(IObjectStore store, CancellationToken cancel)
    {
        string text = JsonSerializer.Serialize(this, StateJson.Default.VolumeImportState);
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
