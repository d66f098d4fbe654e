using System.Security.Cryptography;
using Predastore.Actors.Foreign;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests.Encryption;

namespace Predastore.Http.Moving;

// Writes and deletes versions.
public sealed partial class ForeignStore
{
    /// <inheritdoc/>
    public async Task<ForeignTrial> TryWriteAsync(ForeignName name, VersionRow row, bool asksEncryption, CancellationToken cancel)
    {
        (string upload, RemoteAnswer answer) = await StartAsync(name, row, cancel);
        try
        {
            string key = answer.Document?.TextOf("Key") ?? "";

            // MinIO names the encryption only when it takes bytes, and Garage refuses an empty part.
            if (asksEncryption && !(row.InnerSeal is null ? IsEncrypted(answer) : IsKms(answer)))
            {
                byte[] part = [0];
                RemoteCall call = ForeignRequests.CallOf(name).WithPart(upload, 1)
                    .WithHeader("content-md5", Convert.ToBase64String(MD5.HashData(part)));
                answer = await WriteAsync(HttpMethod.Put, name, call, "write a part", cancel, new MemoryStream(part), 1);
            }

            return new ForeignTrial(key, IsEncrypted(answer), IsKms(answer));
        }
        finally
        {
            await AbortAsync(name, upload, cancel);
        }

        static bool IsKms(RemoteAnswer answer)
            => answer[KmsHeaders.Method]?.StartsWith(KmsHeaders.Kms, StringComparison.Ordinal) == true;
    }

    /// <inheritdoc/>
    public async Task<ForeignWritten> PutAsync(
        ForeignName name, VersionRow row, PartRow whole, Stream body, CancellationToken cancel)
    {
        RemoteCall call = ForeignRequests.CallOf(name).WithRow(row).WithDigests(whole);
        RemoteAnswer answer = await WriteAsync(HttpMethod.Put, name, call, "write an object", cancel, body, whole.Size);
        return await WrittenAsync(answer, name, answer["ETag"], cancel);
    }

    /// <inheritdoc/>
    public async Task<string> BeginAsync(ForeignName name, VersionRow row, CancellationToken cancel)
        => (await StartAsync(name, row, cancel)).Upload;

    /// <inheritdoc/>
    public async Task<string> PutPartAsync(ForeignName name, string upload, PartRow part, Stream body, CancellationToken cancel)
    {
        RemoteCall call = ForeignRequests.CallOf(name).WithPart(upload, part.Number).WithDigests(part);
        return EtagOf((await WriteAsync(HttpMethod.Put, name, call, "write a part", cancel, body, part.Size))["ETag"]);
    }

    /// <inheritdoc/>
    public async Task<ForeignWritten> CompleteAsync(
        ForeignName name, string upload, VersionRow row, IReadOnlyList<PartRow> parts, CancellationToken cancel)
    {
        RemoteCall call = ForeignRequests.CallOf(name).With("uploadId", upload);
        if (row.Checksum is { Type: ChecksumType.ChecksumFullObject } whole)
            call = call.WithChecksum(whole).WithHeader("x-amz-checksum-type", ChecksumNames.Name(whole.Type));
        RemoteAnswer answer = await WriteXmlAsync(
            HttpMethod.Post, name, call, "complete an upload", "CompleteMultipartUpload", xml => ForeignRequests.WriteParts(
                xml, parts), cancel);
        return await WrittenAsync(answer, name, answer.Document?.TextOf("ETag"), cancel);
    }

    /// <inheritdoc/>
    public async Task AbortAsync(ForeignName name, string upload, CancellationToken cancel)
    {
        RemoteCall call = ForeignRequests.CallOf(name).With("uploadId", upload);
        RemoteAnswer answer = await GuardAsync(_writer.SendAsync(HttpMethod.Delete, call, Stream.Null, 0, cancel));
        if (!answer.IsOk && answer.Code is not ("NoSuchUpload" or "NoSuchKey"))
            throw await FaultAsync(answer, name, "abort an upload", cancel);
    }

    /// <inheritdoc/>
    public async Task<string> DeleteAsync(ForeignName name, bool bypasses, CancellationToken cancel)
    {
        RemoteCall call = ForeignRequests.CallOf(name).WithBypass(bypasses);
        RemoteAnswer answer = await WriteAsync(
            HttpMethod.Delete, name, call, name.Id is null ? "delete an object" : "delete a version", cancel);
        return answer["x-amz-delete-marker"] == "true" ? IdOf(answer) : "";
    }

    /// <inheritdoc/>
    public Task SetTagsAsync(ForeignName name, IReadOnlyList<Pair> tags, CancellationToken cancel) => WriteXmlAsync(
        HttpMethod.Put, name, ForeignRequests.CallOf(name).With("tagging"), "set the tags of an object", "Tagging",
        xml => ForeignRequests.WriteTags(xml, tags), cancel);

    /// <inheritdoc/>
    public Task SetRetentionAsync(ForeignName name, Retention? retention, bool bypasses, CancellationToken cancel)
        => WriteXmlAsync(
        HttpMethod.Put, name, ForeignRequests.CallOf(name).With("retention").WithBypass(bypasses), "set a retention", "Retention",
        xml => xml.Element("Mode", retention is null ? null : LockModes.Name(retention.Mode))
            .Element("RetainUntilDate", retention is null ? null : HttpDate.FormatIsoExact(retention.UntilMs)),
        cancel);

    /// <inheritdoc/>
    public Task SetHoldAsync(ForeignName name, bool isHeld, CancellationToken cancel) => WriteXmlAsync(
        HttpMethod.Put, name, ForeignRequests.CallOf(name).With("legal-hold"), "set a legal hold", "LegalHold",
        xml => xml.Element("Status", isHeld ? "ON" : "OFF"), cancel);

    private static bool IsEncrypted(RemoteAnswer answer) => answer[KmsHeaders.Method] is { Length: > 0 };

    // Any web server may answer 200, so only an ETag confirms a write.
    private async Task<ForeignWritten> WrittenAsync(RemoteAnswer answer, ForeignName name, string? etag, CancellationToken cancel)
        => etag is { Length: > 0 }
            ? new(IdOf(answer), EtagOf(etag), IsEncrypted(answer))
            : throw await FaultAsync(answer, name, "confirm a write", cancel);

    private async Task<(string Upload, RemoteAnswer Answer)> StartAsync(
        ForeignName name, VersionRow row, CancellationToken cancel)
    {
        RemoteCall call = ForeignRequests.CallOf(name).With("uploads").WithRow(row);
        if (row.Checksum is { } kind)
            call = call.WithHeader("x-amz-checksum-algorithm", ChecksumNames.Name(kind.Algorithm))
                .WithHeader("x-amz-checksum-type", ChecksumNames.Name(kind.Type));
        RemoteAnswer answer = await WriteAsync(HttpMethod.Post, name, call, "write an object", cancel);
        return answer.Document?.TextOf("UploadId") is { Length: > 0 } upload
            ? (Plain(upload), answer)
            : throw await FaultAsync(answer, name, "begin an upload", cancel);
    }

    private Task<RemoteAnswer> WriteXmlAsync(
        HttpMethod method, ForeignName name, RemoteCall call, string what, string root, Action<S3XmlWriter> write,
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

    private async Task<RemoteAnswer> WriteAsync(
        HttpMethod method, ForeignName name, RemoteCall call, string what, CancellationToken cancel, Stream? body = null,
        ulong size = 0)
    {
        // S3 may answer 200, and then fail.
        RemoteAnswer answer = await GuardAsync(_writer.SendAsync(method, call, body ?? Stream.Null, (long)size, cancel));
        return answer is { IsOk: true, Code: "" } ? answer : throw await FaultAsync(answer, name, what, cancel);
    }
}
