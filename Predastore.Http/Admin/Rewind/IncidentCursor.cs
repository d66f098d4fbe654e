using System.Buffers.Text;
using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Rewind;

/// <summary>Where a scan for incidents continues. It has the open bursts, so that any node can serve the next page.</summary>
internal sealed record IncidentCursor(ulong BucketId, byte[] After, IReadOnlyList<BurstSplitter> Open)
{
    private const int JsonBytesMax = 4 << 20, PackedBytesMax = Iam.CallBodies.BytesMax / 2;

    /// <exception cref="AdminException">The text is not a cursor.</exception>
    public static IncidentCursor Parse(string text)
    {
        byte[] json = GC.AllocateUninitializedArray<byte>(JsonBytesMax);
        try
        {
            return BrotliDecoder.TryDecompress(Base64Url.DecodeFromChars(text), json, out int length)
                && JsonSerializer.Deserialize(json.AsSpan(0, length), IncidentCursorJson.Default.IncidentCursor) is { } cursor
                && cursor.Open.All(splitter => splitter is not null) ? cursor : throw new FormatException();
        }
        catch (Exception error) when (error is FormatException or JsonException)
        {
            throw RewindInput.Invalid(RewindInput.BadCursor);
        }
    }

    /// <summary>Null if it does not fit into a request.</summary>
    public string? Format()
    {
        byte[] json = JsonSerializer.SerializeToUtf8Bytes(this, IncidentCursorJson.Default.IncidentCursor);
        byte[] packed = new byte[PackedBytesMax];
        return json.Length <= JsonBytesMax && BrotliEncoder.TryCompress(json, packed, out int length, quality: 4, window: 18)
            ? Base64Url.EncodeToString(packed.AsSpan(0, length))
            : null;
    }
}

[JsonSourceGenerationOptions(RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(IncidentCursor))]
internal sealed partial class IncidentCursorJson : JsonSerializerContext;
