using System.Text.Json.Nodes;
using Amazon.S3;
using Amazon.S3.Model;
using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Http.Logs;
using Predastore.Http.Requests;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Logs;

public sealed class AccessLogSpecs : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("predastore-access-").FullName;

    private string LogFile => Path.Combine(_folder, "access.log");

    public void Dispose()
    {
        if (Directory.Exists(_folder))
            Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Each_request_should_be_one_line_with_who_what_and_from_where()
    {
        const string Key = "ä \"b\"\n{}\u202E\u009B";
        await using (AccessLog log = AccessLog.Open(LogFile, NullLogger.Instance))
        await using (WireDoor door = await WireDoor.StartAsync(change: options => options with { AccessLog = log }))
        {
            await door.AsMain().PutBucketAsync("bucket");
            await door.AsMain().PutObjectAsync(new PutObjectRequest { BucketName = "bucket", Key = Key, ContentBody = "12345", UseChunkEncoding = false });
            await Assert.ThrowsAnyAsync<AmazonS3Exception>(() => door.AsNobody().GetObjectAsync("bucket", "secret"));
            using HttpResponseMessage health = await door.Http().GetAsync(new Uri("/_/health/live", UriKind.Relative));
        }

        JsonNode[] lines = [.. File.ReadAllLines(LogFile).Select(line => JsonNode.Parse(line)!)];
        Assert.Equal(["CreateBucket", "PutObject", "GetObject"], lines.Select(line => (string)line["operation"]!));
        Assert.Contains("""ä \"b\"\n{}\u202E\u009B""", File.ReadAllText(LogFile), StringComparison.Ordinal);
        JsonNode put = lines[1], denied = lines[2];
        Assert.Equal(("bucket", Key, 200, 5), ((string)put["bucket"]!, (string)put["key"]!, (int)put["status"]!, (int)put["received"]!));
        Assert.Equal(("AKIAMAIN", "arn:aws:iam::111111111111:root", "127.0.0.1"), ((string)put["accessKey"]!, (string)put["principal"]!, (string)put["address"]!));
        Assert.Equal(16, ((string)put["requestId"]!).Length);
        Assert.Equal((403, "AccessDenied"), ((int)denied["status"]!, (string)denied["error"]!));
        Assert.Null(denied["accessKey"]);
    }

    [Fact]
    public async Task File_that_was_renamed_should_be_followed_by_a_new_one()
    {
        string old = LogFile + ".1";
        await using (AccessLog log = AccessLog.Open(LogFile, NullLogger.Instance))
        {
            File.Move(LogFile, old);
            log.Add(Line("after"));
        }

        Assert.Empty(File.ReadAllText(old));
        Assert.Contains("\"requestId\":\"after\"", Assert.Single(File.ReadAllLines(LogFile)));
    }

    [Fact]
    public async Task Lines_that_cannot_be_written_should_be_counted()
    {
        AccessLog log = AccessLog.Open(LogFile, NullLogger.Instance);
        Directory.Delete(_folder, recursive: true);
        log.Add(Line("lost"));
        await log.DisposeAsync();
        log.Add(Line("too late"));

        Assert.Equal(2, log.Dropped);
    }

    private static AccessLine Line(string id) => new(DateTimeOffset.UnixEpoch, id, null, null, null, "GetObject", null, null, 200, null, 0, 0, 1);
}
