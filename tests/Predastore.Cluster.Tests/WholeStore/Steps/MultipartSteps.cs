using System.Security.Cryptography;
using Predastore.Cluster.Tests.WholeStore.Checks;
using Predastore.Cluster.Tests.WholeStore.Client;
using Predastore.Cluster.Tests.WholeStore.Model;

namespace Predastore.Cluster.Tests.WholeStore.Steps;

/// <summary>Multipart uploads that stay open across other steps.</summary>
internal static class MultipartSteps
{
    public static readonly Operation[] All =
    [
        new("multipart", 8, StepAsync,
            "CreateMultipartUpload UploadPart UploadPartCopy CompleteMultipartUpload AbortMultipartUpload ListParts "
            + "ListMultipartUploads")
        {
            Percent = 70,
            RunsBeforeUpgrade = true,
        },
    ];

    /// <summary>The element that names an uploaded or copied part in the completion.</summary>
    public static string Element(int number, Response response, string? algorithm)
    {
        string Value(string header, string field) => response.Body.Length == 0 ? response[header]! : response.Field(field)!;
        string name = $"Checksum{algorithm?.ToUpperInvariant()}";
        string checksum = algorithm is null ? "" : $"<{name}>{Value("x-amz-checksum-" + algorithm, name)}</{name}>";
        return $"<Part><PartNumber>{number}</PartNumber><ETag>{Value("etag", "ETag")}</ETag>{checksum}</Part>";
    }

    public static string Completion(IEnumerable<string> elements)
        => $"<CompleteMultipartUpload>{string.Concat(elements)}</CompleteMultipartUpload>";

    /// <summary>Aborts all uploads of a bucket, also those whose creation had an unknown outcome.</summary>
    public static async Task AbortAllAsync(Run run, string bucket)
    {
        Response list = await run.Gateway.MustAsync(new Request("GET", bucket).Ask("uploads"));
        foreach (Upload upload in run.Model.Uploads.Where(one => one.Bucket == bucket))
            Finding.Unless(
                list.Text.Contains(upload.Id), "an open upload is not listed", () => $"{upload} is not in {list.Text}");
        foreach (System.Xml.Linq.XElement upload in list.All("Upload"))
            await AbortAsync(run, bucket, Response.Field(upload, "Key")!, Response.Field(upload, "UploadId")!);
    }

    private static async Task AbortAsync(Run run, string bucket, string key, string id)
    {
        Request request = new Request("DELETE", bucket, key).Ask("uploadId", id);
        Finding.Expect(request, await run.Gateway.SettleAsync(request, run.Random), 204, 404);
        run.Model.Uploads.RemoveAll(one => one.Id == id);
    }

    private static async Task<bool> StepAsync(Run run)
    {
        Upload upload = (run.Model.Uploads.Count > 1 || run.Random.Chance(80) ? run.Random.Any(run.Model.Uploads) : null)
            ?? await CreateAsync(run, run.AnyBucket()!);
        Bucket bucket = run.Model.Buckets.Single(one => one.Name == upload.Bucket);
        await AddPartAsync(run, bucket, upload);
        if (run.Random.Chance(8))
            await AbortAsync(run, upload.Bucket, upload.Key, upload.Id);
        else if (upload.Parts.Count > 0 && run.Random.Chance(45))
            await CompleteAsync(run, bucket, upload);
        return true;
    }

    private static async Task<Upload> CreateAsync(Run run, Bucket bucket)
    {
        (string key, string? algorithm) = (run.Random.Key(), run.Random.Of(null, null, "crc32", "sha256"));
        (Request request, ObjectVersion version) = WriteSteps.Describe(
            run, bucket, new Request("POST", bucket.Name, key), run.Model.Add([]));
        Response response = await run.Gateway.MustAsync(
            request.Ask("uploads").With("x-amz-checksum-algorithm", algorithm?.ToUpperInvariant()), run.Random);
        var upload = new Upload(bucket.Name, key, response.Field("UploadId")!, version, algorithm);
        run.Model.Uploads.Add(upload);
        return upload;
    }

    private static async Task AddPartAsync(Run run, Bucket bucket, Upload upload)
    {
        Random random = run.Random;
        int number = random.Of(1, 1, 2, 10_000);
        Request request = new Request("PUT", bucket.Name, upload.Key).Ask("uploadId", upload.Id).Ask("partNumber", number)
            .WithKeyFor(upload.Version.Encryption);
        byte[] body;
        if (random.Chance(40) && run.AnyVersion() is var (from, key, source))
        {
            body = run.Model.Bodies[source.Name!];
            request = request.CopyOf(from.Name, key, source, namesVersion: source != from.Current(key));
            if (body.Length > Dice.PartBytesMin && random.Chance(70))
            {
                int start = random.Of(0, random.Next(body.Length - Dice.PartBytesMin));
                body = body[start..random.Of(start + Dice.PartBytesMin, body.Length)];
                request = request.With("x-amz-copy-source-range", $"bytes={start}-{start + body.Length - 1}");
            }
        }
        else
        {
            body = random.Body(number == 1 && random.Chance(70) ? Dice.PartBytesMin + random.Of(0, 0, 1, 5000) : null);
            request = request with { Body = body };
            request = upload.Algorithm is null ? request : request.WithTrailer(upload.Algorithm);
        }

        bool isRefused = run.Model.ExceedsQuota(bucket, body.Length - (upload.Parts.GetValueOrDefault(number).Body?.Length ?? 0));
        Response response = Finding.Expect(request, await run.Gateway.SettleAsync(request, random), isRefused ? [403] : []);
        if (!isRefused)
            upload.Parts[number] = (body, Element(number, response, upload.Algorithm));
    }

    private static async Task CompleteAsync(Run run, Bucket bucket, Upload upload)
    {
        Request request = new Request("POST", bucket.Name, upload.Key).Ask("uploadId", upload.Id)
            .WithKeyFor(upload.Version.Encryption);
        Response listed = await run.Gateway.MustAsync(request with { Method = "GET" });
        Finding.Unless(
            listed.All("Size").Select(size => size.Value)
                .SequenceEqual(upload.Parts.Values.Select(part => $"{part.Body.Length}")),
            "wrong list of parts", () => listed.Text);

        bool allowsSmall = run.Random.Chance(10);
        (byte[] Body, string Element)[] parts =
        [
            .. upload.Parts.Where(
                part => allowsSmall || part.Value.Body.Length >= Dice.PartBytesMin || part.Key == upload.Parts.Keys.Max())
                .Select(part => part.Value),
        ];
        run.Model.Bodies[upload.Version.Name!] = [.. parts.SelectMany(part => part.Body)];
        string etag = $"{WriteSteps.ETagOf([.. parts.SelectMany(part => MD5.HashData(part.Body))])[..^1]}-{parts.Length}\"";
        ObjectVersion version
            = upload.Version with { ETag = upload.Version.Encryption == ObjectVersion.CustomerKey ? null : etag };
        int[] refusals = parts[..^1].Any(part => part.Body.Length < Dice.PartBytesMin) ? [400] : [];
        request = request.Sending(Completion(parts.Select(part => part.Element)));
        Response response = await run.ChangeAsync(
            bucket, request, refusals, [(upload.Key, version)],
            freedBytes: upload.Parts.Values.Sum(part => part.Body.LongLength));
        if (response.IsSuccess)
            run.Model.Uploads.Remove(upload);
        else if (response.IsUnknown)
            await AbortAsync(run, upload.Bucket, upload.Key, upload.Id);
    }
}
