using System.Text.Json;
using System.Text.Json.Nodes;

namespace Predastore.Http.Minio.Volume;

/// <summary>Reads MinIO's own objects. Members throw <see cref="MinioVolumeException"/>. Thread-safe.</summary>
internal sealed class MinioSystem(MinioStore store, MinioKms kms)
{
    public const int ObjectBytesMax = 16 << 20;

    private const string Bucket = MinioDrive.SystemBucket;

    public MinioStore Store => store;

    /// <summary>
    /// Checks that the drives are those of one whole MinIO that can be read. It opens none of the objects of clients.
    /// </summary>
    /// <param name="calls">Reaches the drives of all hosts.</param>
    /// <param name="kms">The key of the command line.</param>
    /// <param name="parity">Of <c>MINIO_STORAGE_CLASS_STANDARD</c>, which overrides the stored configuration.</param>
    /// <param name="cancel">Cancels the check.</param>
    public static async Task<(MinioShape Shape, DriveMap Map)> InspectAsync(
        DriveCalls calls, MinioKms kms, int? parity, CancellationToken cancel)
    {
        DriveMap map = await calls.FreshMapAsync(cancel);
        RequireOneDeployment(map);

        // MinIO's own objects have the highest parity.
        var shape = new MinioShape(map.Id, map.Pools.Count, int.MaxValue);
        var system = new MinioSystem(new MinioStore(calls, shape), kms);
        if (await system.ReadAsync("pool.bin", cancel) is { } pools)
            RequireAllPools(pools, map.Pools.Count);
        _ = await system.ReadAsync("config/iam/format.json", cancel);
        byte[]? configuration = await system.ReadAsync("config/config.json", cancel);
        shape = shape with { Parity = parity ?? ParityIn(configuration) };
        await new MinioStore(calls, shape).ListBucketsAsync(cancel);
        return (shape, map);
    }

    /// <summary>Refuses foreign and duplicate drives, and those of an old format.</summary>
    public static void RequireOneDeployment(DriveMap map)
    {
        if (map.Refusals is [var refusal, ..])
            throw new MinioVolumeException(refusal);
        if (map.Pools.Count == 0)
        {
            throw new MinioVolumeException(map.Failures is [var failure, ..] ? failure
                : $"{Path.Join(map.Unformatted.ElementAtOrDefault(0), Bucket, MinioDrive.FormatName)} does not exist; "
                    + "mount and specify the directory that 'minio server' used");
        }
    }

    /// <summary>The content of one of MinIO's own objects, decrypted; null if it does not exist.</summary>
    public async Task<byte[]?> ReadAsync(string key, CancellationToken cancel)
        => await ReadAsync(await store.ReadKeyAsync(Bucket, key, isStrict: true, cancel), cancel);

    /// <inheritdoc cref="ReadAsync(string, CancellationToken)"/>
    public async Task<byte[]?> ReadAsync(StoredKey key, CancellationToken cancel)
    {
        try
        {
            if ((key.Damage ?? key.Versions.ElementAtOrDefault(0)?.Doubt) is { } doubt)
                throw new InvalidDataException(doubt);
            if (key.Versions is not [{ Version: { IsDeleteMarker: false } version } voted, ..])
                return null;
            string? state = version.Size > ObjectBytesMax ? "too large" : version.Unsupported ?? version.Encryption;
            if (state is not null)
                throw new InvalidDataException($"it is {state}");
            using var content = new MemoryStream();
            var reader = new VersionReader(new ShardReader(store.Calls, Bucket, key, voted), version, null);
            await foreach (ReadOnlyMemory<byte> piece in reader.ReadAsync(0, version.Size, cancel))
                content.Write(piece.Span);
            return key.Key.StartsWith("config/", StringComparison.Ordinal)
                ? kms.OpenConfiguration(key.Key, content.ToArray())
                : content.ToArray();
        }
        catch (InvalidDataException error)
        {
            throw new MinioVolumeException(
                $"cannot read {Bucket}/{key.Key}: {error.Message}; correct that, or {MinioVolumeException.MigrateOnline}", error);
        }
    }

    // Two format numbers, and a map. A pool that MinIO has emptied may be left out.
    private static void RequireAllPools(byte[] file, int given)
    {
        PackedMap[] states = MinioVolumeException.Guard($"{Bucket}/pool.bin", () => file.Length > 4
            ? Array.ConvertAll(PackedMap.Parse(file.AsMemory(4)).Maps("pls"), pool => pool.Map("dec"))
            : throw new InvalidDataException("it is empty"));
        if (states.Any(state => state.Names.Any() && !state.IsTrue("cmp") && !state.IsTrue("cnl") && !state.IsTrue("fl")))
        {
            throw new MinioVolumeException("MinIO is decommissioning a pool; let it finish that, or cancel it with "
                + "'mc admin decommission cancel'");
        }

        if (given != states.Length && given != states.Count(state => !state.IsTrue("cmp")))
        {
            throw new MinioVolumeException($"MinIO has {states.Length} pools, but these are the drives of {given}; specify the "
                + "drives of all pools, as on MinIO's command line")
            { IsOutage = true };
        }
    }

    private static int? ParityIn(byte[]? configuration) => MinioVolumeException.Guard($"{Bucket}/config/config.json", () =>
    {
        JsonObject? all = configuration is null ? null : JsonSerializer.Deserialize(configuration, VolumeJson.Default.JsonObject);
        JsonArray settings = (all?["storage_class"] as JsonObject)?["_"] as JsonArray ?? [];
        return MinioShape.ParseParity(
            settings.OfType<JsonObject>().FirstOrDefault(one => one["key"]?.ToString() == "standard")?["value"]?.ToString());
    });
}
