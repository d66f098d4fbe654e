using System.Collections.Frozen;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using Predastore.Http.Protocol;
using static Predastore.Http.Protocol.S3Operation;

namespace Predastore.Http.Routing;

/// <summary>
/// The headers that change the meaning of a request. Each is honoured or refused: if it were ignored, the client would be told
/// of a success that it did not ask for. MinIO adds headers all the time, so an unknown one with its prefix is refused too.
/// </summary>
internal static class RequestHeaders
{
    public const string MinioPrefix = "x-minio-";
    public const string ForceDelete = "x-minio-force-delete";
    public const string ForceCreate = "x-minio-force-create";

    private const string NoArchives = "Predastore does not extract archives. Upload and download whole objects.";
    private const string NoReplica =
        "Predastore does not accept replicas from MinIO. Migrate the bucket with 's3d admin migrate'.";
    private const string NoCondition = "This operation does not check that condition.";

    private static readonly Func<S3Operation, bool> Everywhere = _ => true;

    private static readonly Row Unknown = new("", Everywhere, "It is a MinIO extension. Send the request without it.");

    private static readonly FrozenDictionary<string, Row> Table = new Row[]
    {
        new(ForceDelete, Except(DeleteObject, DeleteBucket), "Only DeleteObject and DeleteBucket accept it.", IsFalse),
        new(ForceCreate, Except(CreateBucket), "Only CreateBucket accepts it.", IsFalse),
        new("x-minio-extract", Everywhere, NoArchives, IsFalse),
        new("x-amz-meta-snowball-auto-extract", On(PutObject), NoArchives, value => !IsTrue(value)),
        new("x-minio-source-mtime", Everywhere,
            "An object's modification time is the time of its upload. Store other timestamps in user metadata."),
        new("x-minio-source-etag", Everywhere, "The store computes the ETag of an object."),
        new("x-minio-source-deletemarker", Everywhere, NoReplica, IsFalse),
        new("x-minio-source-replication-request", Everywhere, NoReplica),
        new("x-minio-source-replication-check", Everywhere, NoReplica),
        new("x-minio-check-replication-ready", Everywhere, NoReplica),

        // It forbids passing a request on to a replication target, which this store never does.
        new("x-minio-source-proxy-request", On(), ""),

        new("x-amz-write-offset-bytes", Everywhere, "Objects cannot be appended to. Upload the whole object."),
        new("Content-Range", On(PutObject), "A part of an object cannot be replaced. Upload the whole object.", IsWhole),
        new("x-amz-rename-source", Except(RenameObject), "Only RenameObject accepts it: PUT with ?renameObject."),
        new("x-amz-if-match-size", Except(DeleteObject), NoCondition),
        new("x-amz-if-match-last-modified-time", Except(DeleteObject), NoCondition),
        new("x-amz-if-match-initiated-time", Except(AbortMultipartUpload), NoCondition),
        new("If-Match", TakesNoCondition, NoCondition, value => value == "*"),
        new("If-None-Match", operation => operation == DeleteObject || TakesNoCondition(operation), NoCondition),
        new(
            "If-Unmodified-Since",
            operation => operation is PutObject or CopyObject or CreateMultipartUpload or CompleteMultipartUpload or DeleteObject
                || TakesNoCondition(operation),
            NoCondition),
    }.ToFrozenDictionary(row => row.Name, StringComparer.OrdinalIgnoreCase);

    /// <summary>Refuses the headers that the operation would ignore.</summary>
    /// <exception cref="S3Exception">NotImplemented.</exception>
    public static void Check(Route route, IHeaderDictionary headers)
    {
        if (route.Operation == Preflight)
            return;
        foreach ((string name, var values) in headers)
        {
            Row? row = Table.GetValueOrDefault(name)
                ?? (name.StartsWith(MinioPrefix, StringComparison.OrdinalIgnoreCase) ? Unknown : null);
            if (row is null || !row.IsRefusedOn(route.Operation))
                continue;
            string value = values.ToString();
            if (row == Unknown || (value.Length > 0 && row.AsksNothing?.Invoke(value) != true))
                throw Refusal(name, row.Advice);
        }
    }

    /// <summary>The value of a header that is true or false; false if it is missing.</summary>
    /// <exception cref="S3Exception">InvalidArgument for any other value.</exception>
    public static bool IsOn(IHeaderDictionary headers, string name) => headers[name].ToString() is { Length: > 0 } value
        && !IsFalse(value)
        && (IsTrue(value) ? true : throw S3Error.InvalidArgument.With("ArgumentName", name, $"{name} must be true or false."));

    /// <summary>The error for a header that the operation would ignore.</summary>
    public static S3Exception Refusal(string name, string advice) => S3Error.NotImplemented.With(
        "Header", SafeText.Line(name),
        $"The header {SafeText.Line(name)} is not implemented for this request, so nothing was done. {advice}");

    private static bool IsTrue(string value) => value == "1" || value.Equals("true", StringComparison.OrdinalIgnoreCase);

    private static bool IsFalse(string value) => value == "0" || value.Equals("false", StringComparison.OrdinalIgnoreCase);

    private static bool IsWhole(string range)
        => ContentRangeHeaderValue.TryParse(range, out ContentRangeHeaderValue? parsed)
            && parsed is { From: 0, To: { } last } && last + 1 == parsed.Length;

    private static bool TakesNoCondition(S3Operation operation) => operation
        is DeleteObjects or DeleteBucket or PutObjectTagging or DeleteObjectTagging or PutObjectAcl or PutObjectRetention
        or PutObjectLegalHold;

    private static Func<S3Operation, bool> On(params S3Operation[] operations) => operations.Contains;

    private static Func<S3Operation, bool> Except(params S3Operation[] operations) => one => !operations.Contains(one);

    /// <param name="Name">Of the header.</param>
    /// <param name="IsRefusedOn">True for the operations that would ignore it.</param>
    /// <param name="Advice">Ends the error message.</param>
    /// <param name="AsksNothing">True for a value that means the same as no header.</param>
    private sealed record Row(
        string Name, Func<S3Operation, bool> IsRefusedOn, string Advice, Func<string, bool>? AsksNothing = null);
}
