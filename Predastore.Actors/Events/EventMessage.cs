using System.Buffers;
using System.Globalization;
using System.Net;
using System.Text.Encodings.Web;
using System.Text.Json;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Events;

/// <summary>Gives the access key ID of the root user with this ARN; null for any other principal.</summary>
public delegate string? RootKeyFinder(string arn);

/// <summary>What a target gets.</summary>
/// <param name="Id">The same whenever the same events are sent to the same target, and never else.</param>
/// <param name="Key">BUCKET/KEY of the first event.</param>
/// <param name="Body">JSON in the format of S3, or of MinIO.</param>
public sealed record EventMessage(string Id, string Key, byte[] Body)
{
    // The default encoder would write the plus of an encoded key as an escape.
    private static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>The bucket and the name of the first event, by which a broker can route. Null for any other message.</summary>
    public (string Bucket, string Name)? Route { get; init; }

    /// <summary>The message of events of objects, or of one test event.</summary>
    public static EventMessage Of(ClusterRow cluster, string target, IReadOnlyList<EventRow> events, RootKeyFinder? roots = null)
    {
        string host = Convert.ToHexStringLower(cluster.ClusterId.Span);
        EventRow first = events[0];
        var body = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(body, Options))
        {
            json.WriteStartObject();
            if (first.Name == EventNames.Test)
            {
                WriteTest(json, first, host);
            }
            else
            {
                if (events.FirstOrDefault(row => row.MinioForm) is { } minio)
                {
                    json.WriteString("EventName", NameOf(minio));
                    json.WriteString("Key"u8, $"{minio.Bucket}/{minio.Key}");
                }

                json.WriteStartArray("Records");
                foreach (EventRow row in events)
                    WriteRecord(json, row, cluster.Region, host, roots);
                json.WriteEndArray();
            }

            json.WriteEndObject();
        }

        string last = events.Count > 1 ? $"-{events[^1].Sequencer}-{events.Count}" : "";
        string id = $"{host}-{target}-{first.Sequencer}{last}";
        return new EventMessage(id, $"{first.Bucket}/{first.Key}", body.WrittenSpan.ToArray())
        {
            Route = first.Name == EventNames.Test ? null : (first.Bucket, first.MinioForm ? NameOf(first) : "s3:" + first.Name),
        };
    }

    /// <summary>One event as a client gets it that listens. As in MinIO, its key is not encoded.</summary>
    public static void WriteLine(IBufferWriter<byte> output, EventRow row, string region, RootKeyFinder roots)
    {
        using (var json = new Utf8JsonWriter(output, Options))
        {
            json.WriteStartObject();
            json.WriteStartArray("Records");
            WriteRecord(json, row, region, host: "", roots, encodesKey: false);
            json.WriteEndArray();
            json.WriteEndObject();
        }

        output.Write("\n"u8);
    }

    private static void WriteTest(Utf8JsonWriter json, EventRow row, string host)
    {
        json.WriteString("Service", "Amazon S3");
        json.WriteString("Event", "s3:" + row.Name);
        json.WriteString("Time", TimeOf(row));
        json.WriteString("Bucket", row.Bucket);
        json.WriteString("RequestId", row.Origin?.RequestId ?? "");
        json.WriteString("HostId", host);
    }

    private static void WriteRecord(
        Utf8JsonWriter json, EventRow row, string region, string host, RootKeyFinder? roots, bool encodesKey = true)
    {
        json.WriteStartObject();
        json.WriteString("eventVersion", row.MinioForm ? "2.0" : "2.6");
        json.WriteString("eventSource", row.MinioForm ? "minio:s3" : "aws:s3");
        json.WriteString("awsRegion", region);
        json.WriteString("eventTime", TimeOf(row));
        json.WriteString("eventName", NameOf(row));
        if (row.MinioForm)
        {
            WriteMinioCaller(json, row.Origin ?? new EventOrigin(), region, roots);
        }
        else
        {
            WriteGroup(json, "userIdentity", ("principalId", row.Origin?.Principal));
            WriteGroup(json, "requestParameters", ("sourceIPAddress", row.Origin?.Address));
        }

        WriteGroup(json, "responseElements", ("x-amz-request-id", row.Origin?.RequestId), ("x-amz-id-2", host));
        json.WriteStartObject("s3");
        json.WriteString("s3SchemaVersion", "1.0");
        json.WriteString("configurationId", row.Rule);
        json.WriteStartObject("bucket");
        json.WriteString("name", row.Bucket);
        WriteGroup(json, "ownerIdentity", ("principalId", row.Owner));
        json.WriteString("arn", "arn:aws:s3:::" + row.Bucket);
        json.WriteEndObject();
        WriteObject(json, row, encodesKey);
        json.WriteEndObject();
        if (row.StorageClass.Length > 0)
        {
            json.WriteStartObject("lifecycleEventData");
            WriteGroup(json, "transitionEventData", ("destinationStorageClass", row.StorageClass));
            json.WriteEndObject();
        }

        // The class of the fault only: the words of the remote are for administrators.
        if (row.Destination.Length > 0)
        {
            WriteGroup(
                json, "replicationEventData", ("destinationBucket", "arn:aws:s3:::" + row.Destination),
                ("failureReason", $"{(ReplicationFaultKind)row.Fault}"));
        }

        json.WriteEndObject();
    }

    private static void WriteObject(Utf8JsonWriter json, EventRow row, bool encodesKey)
    {
        json.WriteStartObject("object");
        string key = encodesKey ? WebUtility.UrlEncode(row.Key) : row.Key;
        json.WriteString("key", row.MinioForm ? key : key.Replace("%2F", "/", StringComparison.Ordinal));
        if (row.HasSize)
        {
            json.WriteNumber("size", row.Size);
            json.WriteString("eTag", row.Etag);
        }

        if (row.Headers.Count > 0)
        {
            json.WriteString("contentType", row.Headers.FirstOrDefault(header => header.Name == "content-type")?.Value ?? "");
            WriteGroup(json, "userMetadata", [.. row.Headers.Select(header => (MinioSpelling(header.Name), header.Value))]);
        }

        if (row.VersionId.Length > 0)
            json.WriteString("versionId", row.VersionId);
        json.WriteString("sequencer", row.Sequencer.ToUpperInvariant());
        json.WriteEndObject();
    }

    // MinIO calls a user by name, and the root user by the access key.
    private static void WriteMinioCaller(Utf8JsonWriter json, EventOrigin origin, string region, RootKeyFinder? roots)
    {
        string caller = origin.Principal.Contains(":user/", StringComparison.Ordinal)
            ? origin.Principal.Split('/')[^1] : roots?.Invoke(origin.Principal) ?? origin.Principal;
        WriteGroup(json, "userIdentity", ("principalId", caller));
        WriteGroup(json, "requestParameters", ("principalId", caller), ("region", region), ("sourceIPAddress", origin.Address));
        WriteGroup(json, "source", ("host", origin.Address), ("port", ""), ("userAgent", ""));
    }

    /// <summary>The name of a header of an object, as MinIO writes it in events and listings.</summary>
    public static string MinioSpelling(string header) => header.StartsWith("x-amz-meta-", StringComparison.Ordinal)
        ? string.Concat(header.Select((letter, at) => at == 0 || header[at - 1] == '-' ? char.ToUpperInvariant(letter) : letter))
        : header;

    private static string NameOf(EventRow row) => row.MinioForm ? "s3:" + EventNames.OfMinio(row.Name) : row.Name;

    private static void WriteGroup(Utf8JsonWriter json, string group, params ReadOnlySpan<(string Name, string? Value)> members)
    {
        json.WriteStartObject(group);
        foreach ((string name, string? value) in members)
            json.WriteString(name, value ?? "");
        json.WriteEndObject();
    }

    private static string TimeOf(EventRow row)
        => DateTimeOffset.FromUnixTimeMilliseconds(row.TimeMs).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
}
