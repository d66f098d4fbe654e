using System.Text.RegularExpressions;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Actors.Tracing;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;

namespace Predastore.Cluster.Tests;

[Collection(SharedCluster.Name)]
public sealed class TraceSpecs(SharedCluster shared)
{
    [Fact]
    public Task Trace_should_show_requests_of_another_gate_with_the_disks_of_other_nodes() => shared.Cluster.RunAsync(async () =>
    {
        Administrator admin = shared.Cluster.Admin;
        AmazonS3Client s3 = shared.Cluster.Client(2);
        await s3.PutBucketAsync("traced");
        HashSet<string> missing =
        [
            "PutObject: shard write here", "PutObject: disk sync there", "PutObject: raft sync here", "PutObject: raft quorum here",
            "GetObject: read row here", "GetObject: shard read here", "GetObject: disk read there",
        ];

        // A busy machine may need longer for a request than the trace runs.
        for (int seconds = 1; missing.Count > 0 && seconds <= 32; seconds *= 2)
        {
            Task<string> tracing = admin.AdminAsync("trace", "--json", "--for", $"{seconds}s");
            while (!tracing.IsCompleted)
            {
                await s3.PutObjectAsync(
                    new() { BucketName = "traced", Key = "a", InputStream = new MemoryStream(Noise.Bytes(2 << 20)) });
                using GetObjectResponse got = await s3.GetObjectAsync("traced", "a");
                await got.ResponseStream.CopyToAsync(Stream.Null);
            }

            missing.ExceptWith((await tracing).Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(TracedRequest.Parser.ParseJson)
                .SelectMany(request => request.Spans.Select(span => $"{request.Operation}: {span.Name} {(span.Node == 2 ? "here" : "there")}")));
        }

        Assert.Empty(missing);

        // The status fits a terminal of 80 by 24. Other tests of the shared cluster may leave warnings, which do not count.
        string status = await admin.RunAsync(["status", .. admin.Target]);
        Assert.Contains("3 of 3 voters reachable", status);
        Assert.InRange(status.TrimEnd().Split('\n').Where(line => !line.StartsWith('!')).Sum(line => 1 + ((line.Length - 1) / 80)), 10, 24);
    });

    [Fact]
    public Task Trace_should_name_the_denied_caller_and_statement_and_apply_filters() => shared.Cluster.RunAsync(async () =>
    {
        Administrator admin = shared.Cluster.Admin;
        await admin.RunAsync(["bucket", "create", "denials", .. admin.Target]);
        AmazonS3Client root = shared.Cluster.Client(2);
        AmazonS3Client unknown = shared.Cluster.Client(2, credentials: new BasicAWSCredentials("typo", "secret"));
        await root.PutBucketPolicyAsync("denials", """
            {"Version":"2012-10-17","Statement":[
             {"Sid":"Keep","Effect":"Deny","Principal":"*","Action":"s3:DeleteObject","Resource":"arn:aws:s3:::denials/*"}]}
            """);

        await ExpectAsync("--denied --bucket denials", "DeleteObjects .* 200 .*\n.*\n  denied: .*Keep", "ListObjects|elsewhere");
        await ExpectAsync("--user root --prefix a", "caller: arn.*:root, access key .*\n  denied: .*Keep", "typo|Objects");
        await ExpectAsync("--key-id typo", "not authenticated, access key typo\n  denied: ", ":root");
        unknown = shared.Cluster.Client(2, credentials: new BasicAWSCredentials("a-swapped-secret", "key"));
        await ExpectAsync("--key-id HIDDEN", "not authenticated, access key HIDDEN\n  denied: ", "swapped");
        await ExpectAsync("--operation putobject --bucket denials", @"on disk \d.* \[[\d.]+:\S+\]\n", "DeleteObject");
        await ExpectAsync("--operation deleteobjects", "DeleteObjects", " 403 ");

        // More than may run at once: an ended trace does not count.
        for (int trace = 0; trace < 9; trace++)
            await admin.AdminAsync("trace", "--for", "1ms");
        Assert.Contains(
            "such as GetObject.",
            (await admin.TryAdminAsync("trace", "--operation", "GetObjekt", "--for", "1s")).Error);

        async Task ExpectAsync(string filters, string shown, string hidden)
        {
            string output = "";
            for (int timeMs = 500; !Regex.IsMatch(output, shown) && timeMs <= 32_000; timeMs *= 2)
            {
                Task<string> tracing = admin.AdminAsync(["trace", .. filters.Split(' '), "--for", $"{timeMs}ms"]);
                while (!tracing.IsCompleted)
                    await SendAsync();
                Assert.DoesNotMatch(hidden, output = await tracing);
            }

            Assert.Matches(shown, output);
        }

        async Task SendAsync()
        {
            await root.ListObjectsAsync("denials");
            await root.PutObjectAsync(new() { BucketName = "denials", Key = "b", ContentBody = new string('b', 20_000) });
            await Assert.ThrowsAnyAsync<AmazonS3Exception>(() => root.DeleteObjectAsync("denials", "a"));
            await Assert.ThrowsAnyAsync<AmazonS3Exception>(() => unknown.DeleteObjectAsync("elsewhere", "a"));
            await Assert.ThrowsAnyAsync<AmazonS3Exception>(
                () => root.DeleteObjectsAsync(new() { BucketName = "denials", Objects = [new() { Key = "a" }] }));
        }
    });
}
