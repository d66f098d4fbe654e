using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Predastore.Http.Protocol;

namespace Predastore.Http.Requests;

/// <summary>One request, as the access log writes it. No query and no header: they hold signatures.</summary>
/// <param name="Time">When it came.</param>
/// <param name="RequestId">What the client saw as <c>x-amz-request-id</c>.</param>
/// <param name="Address">The client's IP address; of a proxy if it came through one that is not trusted.</param>
/// <param name="Principal">ARN of who signed it; null for nobody.</param>
/// <param name="AccessKey">The id of the key that signed it.</param>
/// <param name="Operation">As in the metrics.</param>
/// <param name="Bucket">Null if it named none.</param>
/// <param name="Key">Null if it named none.</param>
/// <param name="Status">HTTP status.</param>
/// <param name="Error">S3 error code.</param>
/// <param name="Received">Bytes of its body.</param>
/// <param name="Sent">Bytes of the answer's body.</param>
/// <param name="DurationMs">Until the end of the answer.</param>
internal sealed record AccessLine(
    DateTimeOffset Time, string RequestId, string? Address, string? Principal, string? AccessKey, string Operation, string? Bucket, string? Key,
    int Status, string? Error, long Received, long Sent, double DurationMs)
{
    /// <summary>In the audit log: change, deletion or denial.</summary>
    public string? Kind { get; init; }

    /// <summary>In the audit log: the version that the request named, or else the one that it made.</summary>
    public string? VersionId { get; init; }

    /// <summary>In the audit log: see <see cref="AuditedCall.Target"/>.</summary>
    public string? Target { get; init; }

    /// <summary>In the audit log: who has assumed the role of the session.</summary>
    public string? Person { get; init; }

    /// <summary>Appends it to a batch, with the end of the line.</summary>
    public void WriteTo(Utf8JsonWriter json, ArrayBufferWriter<byte> batch)
    {
        json.Reset(batch);
        JsonSerializer.Serialize(json, this, AccessLineJson.Default.AccessLine);
        json.Flush();
        batch.Write("\n"u8);
    }
}

/// <summary>How lines are written.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    Converters = [typeof(SafeStrings)])]
[JsonSerializable(typeof(AccessLine))]
internal sealed partial class AccessLineJson : JsonSerializerContext
{
    // Keys stay readable. Control characters are escaped all the same, so no key can begin a line.
    public static readonly JsonWriterOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };
}

/// <summary>Also escapes the characters that turn the direction of writing, which the encoder takes for readable.</summary>
internal sealed class SafeStrings : JsonConverter<string>
{
    public override string? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        => reader.GetString();

    public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options)
    {
        if (SafeText.Line(value) == value)
            writer.WriteStringValue(value);
        else
            writer.WriteRawValue($"\"{SafeText.Line(JavaScriptEncoder.UnsafeRelaxedJsonEscaping.Encode(value))}\"");
    }
}
