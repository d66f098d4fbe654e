using System.Text.Json;
using Amazon.S3;
using Google.Protobuf;
using Predastore.Actors.Backups;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Cluster.Tests.Harness;
using Predastore.Host.Client;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Backups;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Lifecycle;

/// <summary><c>backup/data</c> reads shards with the record that its caller sends.</summary>
public sealed class ForgedBackupReadSpecs(ITestOutputHelper output)
{
    [Fact]
    public async Task False_record_should_count_against_no_disk()
    {
        using ServerHosts cluster = await ServerHosts.StartAsync(ClusterShape.One with { HasMetrics = true }, output);
        await cluster.RunAsync(async () =>
        {
            AmazonS3Client s3 = cluster.Client();
            await s3.PutBucketAsync("data");
            using var body = new MemoryStream(Noise.Next(300_000));
            await s3.PutObjectAsync(new() { BucketName = "data", Key = "key", InputStream = body });
            using HttpResponseMessage metadata = await SendAsync(BackupActions.Metadata, []);
            using var rows = new SnapshotFile(new MemoryStream(await metadata.Content.ReadAsByteArrayAsync()));
            BackupItem item = new BackupRows(rows).Items().Single();

            Assert.False(await ReadsAsync(new DataRow(item.Row) { WriteId = item.Row.WriteId + 1 }, item.Bucket));
            Assert.True(await ReadsAsync(item.Row, item.Bucket));
            string metrics = await cluster.MetricsAsync();
            Assert.Matches("predastore_disk_errors_total{.*checksum.*} 0", metrics);
            Assert.DoesNotMatch("predastore_disk_errors_total{.*} [1-9]", metrics);
        });

        async Task<bool> ReadsAsync(DataRow row, BucketRow bucket)
        {
            var piece = new BackupPiece(row.ToByteArray(), bucket.ToByteArray(), 0);
            using HttpResponseMessage response = await SendAsync(
                BackupActions.Data, JsonSerializer.SerializeToUtf8Bytes(piece, BackupActions.Data.Request));
            return response.IsSuccessStatusCode;
        }

        async Task<HttpResponseMessage> SendAsync(AdminContract action, byte[] json)
        {
            using HttpRequestMessage request = new AdminClient(TimeProvider.System)
                .Sign(cluster.TargetOf(1), cluster.Endpoint(1), action, json);
            return await cluster.Http().SendAsync(request);
        }
    }
}
