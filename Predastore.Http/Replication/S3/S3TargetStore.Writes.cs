using System.Security.Cryptography;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication.S3;
using Predastore.Http.Protocol;
using Predastore.Http.Remotes;
using Predastore.Http.Requests.Encryption;

namespace Predastore.Http.Replication.S3;

// Writes and deletes versions.
public sealed partial class S3TargetStore
{
    /// <inheritdoc/>
    public async Task<S3TargetTrial> TryWriteAsync(
        S3TargetObjectName name, VersionRow row, bool asksEncryption, CancellationToken cancel)
    {
        (string upload, RemoteResponse response) = await StartAsync(name, row, cancel);
        try
        {
            string key = response.Document?.TextOf("Key") ?? "";

            // MinIO reports the encryption only when it receives data, and Garage refuses an empty part.
            if (asksEncryption && !(row.InnerSeal is null ? IsEncrypted(response) : IsKms(response)))
            {
                byte[] part = [0];
                RemoteCall call = S3TargetRequests.CallOf(name).WithPart(upload, 1)
                    .WithHeader("content-md5", Convert.ToBase64String(MD5.HashData(part)));
                response = await WriteAsync(HttpMethod.Put, name, call, "write a part", cancel, new MemoryStream(part), 1);
            }

            return new S3TargetTrial(key, IsEncrypted(response), IsKms(response));
        }
        finally
        {
            await AbortAsync(name, upload, cancel);
        }

        static bool IsKms(RemoteResponse response)
            => response[KmsHeaders.Method]?.StartsWith(KmsHeaders.Kms, StringComparison.Ordinal) == true;
    }

    /// <inheritdoc/>
    public async Task<S3TargetVersion> PutAsync(
        S3TargetObjectName name, VersionRow row, PartRow whole, Stream body, CancellationToken cancel)
    {
        RemoteCall call = S3TargetRequests.CallOf(name).WithRow(row).WithDigests(whole).WithCondition(name);
        RemoteResponse response = await WriteAsync(HttpMethod.Put, name, call, "write an object", cancel, body, whole.Size);
        return await WrittenAsync(response, name, response["ETag"], cancel);
    }

    /// <inheritdoc/>
    public async Task<string> BeginAsync(S3TargetObjectName name, VersionRow row, CancellationToken cancel)
        => (await StartAsync(name, row, cancel)).Upload;

    /// <inheritdoc/>
    public async Task<string> PutPartAsync(
        S3TargetObjectName name, string upload, PartRow part, Stream body, CancellationToken cancel)
    {
        RemoteCall call = S3TargetRequests.CallOf(name).WithPart(upload, part.Number).WithDigests(part);
        return EtagOf((await WriteAsync(HttpMethod.Put, name, call, "write a part", cancel, body, part.Size))["ETag"]);
    }

    /// <inheritdoc/>
    public async Task<S3TargetVersion> CompleteAsync(
        S3TargetObjectName name, string upload, VersionRow row, IReadOnlyList<PartRow> parts, CancellationToken cancel)
    {
        RemoteCall call = S3TargetRequests.CallOf(name).With("uploadId", upload).WithCondition(name);
        if (row.Checksum is { Type: ChecksumType.ChecksumFullObject } whole)
            call = call.WithChecksum(whole).WithHeader("x-amz-checksum-type", ChecksumNames.Name(whole.Type));
        RemoteResponse response = await WriteXmlAsync(
            HttpMethod.Post, name, call, "complete an upload", "CompleteMultipartUpload", xml => S3TargetRequests.WriteParts(
                xml, parts), cancel);
        return await WrittenAsync(response, name, response.Document?.TextOf("ETag"), cancel);
    }

    /// <inheritdoc/>
    public async Task AbortAsync(S3TargetObjectName name, string upload, CancellationToken cancel)
    {
        RemoteCall call = S3TargetRequests.CallOf(name).With("uploadId", upload);
        RemoteResponse response = await GuardAsync(_writer.SendAsync(HttpMethod.Delete, call, Stream.Null, 0, cancel));
        if (!response.IsOk && response.Code is not ("NoSuchUpload" or "NoSuchKey"))
            throw await FaultAsync(response, name, "abort an upload", cancel);
    }

    /// <inheritdoc/>
    public async Task<string> DeleteAsync(S3TargetObjectName name, bool bypassGovernance, CancellationToken cancel)
    {
        RemoteCall call = S3TargetRequests.CallOf(name).WithBypass(bypassGovernance);
        RemoteResponse response = await WriteAsync(
            HttpMethod.Delete, name, call, name.Id is null ? "delete an object" : "delete a version", cancel);
        return response["x-amz-delete-marker"] == "true" ? IdOf(response) : "";
    }

    /// <inheritdoc/>
    public Task SetTagsAsync(S3TargetObjectName name, IReadOnlyList<Pair> tags, CancellationToken cancel) => WriteXmlAsync(
        HttpMethod.Put, name, S3TargetRequests.CallOf(name).With("tagging"), "set the tags of an object", "Tagging",
        xml => S3TargetRequests.WriteTags(xml, tags), cancel);

    /// <inheritdoc/>
    public Task SetRetentionAsync(S3TargetObjectName name, Retention? retention, bool bypassGovernance, CancellationToken cancel)
        => WriteXmlAsync(
        HttpMethod.Put, name, S3TargetRequests.CallOf(name).With("retention").WithBypass(bypassGovernance), "set a retention",
        "Retention",
        xml => xml.Element("Mode", retention is null ? null : LockModes.Name(retention.Mode))
            .Element("RetainUntilDate", retention is null ? null : HttpDate.FormatIsoExact(retention.UntilMs)),
        cancel);

    /// <inheritdoc/>
    public Task SetHoldAsync(S3TargetObjectName name, bool isHeld, CancellationToken cancel) => WriteXmlAsync(
        HttpMethod.Put, name, S3TargetRequests.CallOf(name).With("legal-hold"), "set a legal hold", "LegalHold",
        xml => xml.Element("Status", isHeld ? "ON" : "OFF"), cancel);

    private static bool IsEncrypted(RemoteResponse response) => response[KmsHeaders.Method] is { Length: > 0 };

    // Any web server may respond with 200, so only an ETag confirms a write.
    private async Task<S3TargetVersion> WrittenAsync(
        RemoteResponse response, S3TargetObjectName name, string? etag, CancellationToken cancel)
        => etag is { Length: > 0 }
            ? new(IdOf(response), EtagOf(etag), IsEncrypted(response))
            : throw await FaultAsync(response, name, "confirm a write", cancel);

    private async Task<(string Upload, RemoteResponse Response)> StartAsync(
        S3TargetObjectName name, VersionRow row, CancellationToken cancel)
    {
        RemoteCall call = S3TargetRequests.CallOf(name).With("uploads").WithRow(row);
        if (row.Checksum is { } kind)
            call = call.WithHeader("x-amz-checksum-algorithm", ChecksumNames.Name(kind.Algorithm))
                .WithHeader("x-amz-checksum-type", ChecksumNames.Name(kind.Type));
        RemoteResponse response = await WriteAsync(HttpMethod.Post, name, call, "write an object", cancel);
        return response.Document?.TextOf("UploadId") is { Length: > 0 } upload
            ? (Plain(upload), response)
            : throw await FaultAsync(response, name, "begin an upload", cancel);
    }

    private Task<RemoteResponse> WriteXmlAsync(
        HttpMethod method, S3TargetObjectName name, RemoteCall call, string what, string root, Action<S3XmlWriter> write,
        CancellationToken cancel)
    {
        byte[] document = S3XmlWriter.BytesOf(xml =>
        {
            write(xml.Root(root));
            xml.Close();
        });
        call = call.WithHeader("content-md5", Convert.ToBase64String(MD5.HashData(document)));
        return WriteAsync(method, name, call, what, cancel, new MemoryStream(document), (ulong)document.Length);
    }

    private async Task<RemoteResponse> WriteAsync(
        HttpMethod method, S3TargetObjectName name, RemoteCall call, string what, CancellationToken cancel, Stream? body = null,
        ulong size = 0)
    {
        // S3 may respond with 200, and then report an error in the body.
        RemoteResponse response = await GuardAsync(_writer.SendAsync(method, call, body ?? Stream.Null, (long)size, cancel));
        return response is { IsOk: true, Code: "" } ? response : throw await FaultAsync(response, name, what, cancel);
    }
}
