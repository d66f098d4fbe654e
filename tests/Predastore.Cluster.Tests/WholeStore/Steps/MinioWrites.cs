using Predastore.Cluster.Tests.WholeStore.Checks;
using Predastore.Cluster.Tests.WholeStore.Client;
using Predastore.Cluster.Tests.WholeStore.Model;
using Predastore.Cluster.Tests.WholeStore.Servers;

namespace Predastore.Cluster.Tests.WholeStore.Steps;

/// <summary>
/// Lets a real MinIO fill the drives before a takeover. The model takes what was sent, and not what MinIO lists, because its
/// listings hide <c>b/1</c> behind <c>b</c>.
/// </summary>
internal static class MinioWrites
{
    private const int WritesPerBucket = 12, SegmentBytesMax = 255;

    public static async Task FillDrivesAsync(Run run)
    {
        Site site = run.Site;
        await site.StartMinioAsync(site.Hosts[0]);
        await Finding.UnlessWithinAsync(120, "MinIO does not start", async () =>
        {
            site.RequireRunning();
            Request ready = new("GET", "minio", "health/cluster") { Caller = Caller.Anonymous };
            return await run.Gateway.SendAsync(ready, site.Hosts[0]) is { IsSuccess: false } response ? $"{response}" : null;
        });
        run.Log("== MinIO writes");
        bool replicates = run.Deployment.Peer == PeerRole.ReplicationTarget;
        await FillAsync(run, new Bucket("first"));
        await FillAsync(
            run, new(replicates ? "source" : "versions") { Versioning = Versioning.Enabled, IsReplicated = replicates });
        await FillAsync(run, new Bucket("locks") { Versioning = Versioning.Enabled, HasObjectLock = true });
        await site.StopAsync(site.Hosts[0], isOrderly: false);

        // A power cut must not take what MinIO has left unsynced.
        await run.Machines.ShellAsync($"sync -f {string.Join(' ', site.Hosts.SelectMany(site.Directories))}");
        run.Minio = new MinioFiles(
            run.Machines.Drives, [.. site.Hosts.SelectMany(host => host.Drives)], [.. run.Model.Buckets.Select(one => one.Name)]);
        site.ImportsMinio = true;
        run.Log("== the store takes MinIO's drives over");
    }

    private static async Task<Response> SendAsync(Run run, Request request)
    {
        Response response = await run.Gateway.SendAsync(request, run.Site.Hosts[0]);
        run.Log($"{request}: {response} {response["x-amz-version-id"]}");
        return Finding.Expect(request, response);
    }

    private static async Task FillAsync(Run run, Bucket bucket)
    {
        await SendAsync(
            run, new Request("PUT", bucket.Name).With("x-amz-bucket-object-lock-enabled", bucket.HasObjectLock ? "true" : null));
        if (bucket is { Versioning: Versioning.Enabled, HasObjectLock: false })
            await SendAsync(run, BucketSteps.VersioningOf(bucket));
        int multipart = run.Random.Next(2 * WritesPerBucket);
        for (int write = 0; write < WritesPerBucket; write++)
        {
            // MinIO keeps no versions of a key that ends with a slash, and its older releases delete b/1 together with b.
            string key = Request.Brief(run.Random.Key(), SegmentBytesMax - 3);
            bool deletes = write != multipart && run.Random.Chance(20) && bucket.Current(key) is not null;
            if (key.EndsWith('/') ? !bucket[key].IsEmpty : deletes && key == "b" && bucket.Versioning == Versioning.Off)
                continue;
            (ObjectVersion version, Response response) = deletes
                ? (ObjectVersion.Marker, await SendAsync(run, new Request("DELETE", bucket.Name, key)))
                : await UploadAsync(run, bucket, key, write == multipart && !key.EndsWith('/'));
            bucket[key] = bucket.After(bucket[key], version);
            if (bucket[key] is [var newest, ..])
                bucket[key] = bucket[key].SetItem(0, newest with { Id = response["x-amz-version-id"] ?? ObjectVersion.NullId });
        }

        run.Model.Buckets.Add(bucket with { Source = Source.MinioDrives, InMinio = bucket });
    }

    private static async Task<(ObjectVersion, Response)> UploadAsync(Run run, Bucket bucket, string key, bool isMultipart)
    {
        Random random = run.Random;
        byte[] body = random.Body(key.EndsWith('/') ? 0 : random.Size() + (isMultipart ? Dice.PartBytesMin + 1 : 0));
        (Request request, ObjectVersion version)
            = WriteSteps.Describe(run, bucket, new Request("PUT", bucket.Name, key), run.Model.Add(body), isForMinio: true);

        // MinIO compresses by the content type.
        request = request.With("content-type", random.Of("text/plain", "image/png"));
        string? checksum = !isMultipart && body.Length > 0 && random.Chance(25) ? UploadStyles.Checksum("crc32", body) : null;
        Response response = isMultipart
            ? await UploadPartsAsync(run, request, body)
            : await SendAsync(run, request.Sending(body).With("x-amz-checksum-crc32", checksum));
        string etag = isMultipart ? response.Field("ETag")! : WriteSteps.ETagOf(body);
        return (version with { ETag = etag, Checksum = checksum is null ? "none" : $"crc32 {checksum}" }, response);
    }

    private static async Task<Response> UploadPartsAsync(Run run, Request described, byte[] body)
    {
        Response created = await SendAsync(run, described.Ask("uploads") with { Method = "POST" });
        Request upload = new Request("PUT", described.Bucket, described.Key).Ask("uploadId", created.Field("UploadId"));
        List<string> parts = [];
        foreach (byte[] part in body.Chunk(Dice.PartBytesMin))
        {
            int number = parts.Count + 1;
            parts.Add(MultipartSteps.Element(number, await SendAsync(run, upload.Ask("partNumber", number).Sending(part)), null));
        }

        return await SendAsync(run, upload.Sending(MultipartSteps.Completion(parts)) with { Method = "POST" });
    }
}
