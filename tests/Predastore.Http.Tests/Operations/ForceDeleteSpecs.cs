using System.Text.Json.Nodes;
using Amazon.S3.Model;
using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Logs;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Migration;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Operations;

/// <summary>MinIO's <c>x-minio-force-delete</c>, which <c>mc rm --purge --force</c> sends.</summary>
public sealed class ForceDeleteSpecs : DoorSpecs
{
    private const string All = "d d d.txt d/a d/e/f dx";

    private string _bucket = "";

    [Theory]
    [InlineData("d", true, "d.txt dx")]
    [InlineData("d", false, "d.txt dx")]
    [InlineData("d/", true, "d d d.txt dx")]
    [InlineData("d/e", true, "d d d.txt d/a dx")]
    [InlineData("missing", true, All)]
    public async Task Forced_delete_should_erase_the_key_and_the_keys_below_it(string key, bool versioned, string left)
    {
        await FillAsync(versioned);
        Assert.Equal(204, (await Force(key).SendAsync()).Status);
        Assert.Equal(left, await LeftAsync());
    }

    [Theory]
    [InlineData("s3:DeleteObjectVersion", "d")]
    [InlineData("s3:DeleteObjectVersion", "d/e/f")]
    [InlineData("s3:DeleteObject", "d")]
    [InlineData("s3:DeleteObject", "d/e/f")]
    public async Task Forced_delete_should_delete_nothing_unless_every_version_is_allowed(string action, string key)
    {
        await FillAsync(versioned: true);
        await _s3.PutBucketPolicyAsync(_bucket, $$"""
            {"Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:*", "Resource": "arn:aws:s3:::{{_bucket}}/*"},
              {"Effect": "Deny", "Principal": "*", "Action": "{{action}}", "Resource": "arn:aws:s3:::{{_bucket}}/{{key}}"}]}
            """);

        foreach (AccessKey? caller in new[] { WireDoor.Other, null })
            Assert.Equal(403, (await (Force("d") with { Key = caller }).SendAsync()).Status);
        Assert.Equal(All, await LeftAsync());
        Assert.Equal(204, (await (Force("dx") with { Key = WireDoor.Other }).SendAsync()).Status);
    }

    [Fact]
    public async Task Forced_delete_should_be_refused_with_object_lock_a_version_or_a_condition_and_for_a_full_bucket()
    {
        await FillAsync(versioned: true);
        S3Call force = Force("d");
        Assert.Equal("InvalidRequest", (await (force with { Query = ["versionId=null"] }).SendAsync()).Code);
        Assert.Equal("InvalidRequest", (await (force with { Unsigned = [("If-Match", "*")] }).SendAsync()).Code);
        Assert.Equal("InvalidArgument", (await (force with { Headers = [("x-minio-force-delete", "yes")] }).SendAsync()).Code);
        Assert.Contains("does not empty a bucket", (await Force("").SendAsync()).Element("Message"), StringComparison.Ordinal);
        Assert.Equal(All, await LeftAsync());

        await FillAsync(versioned: true, objectLock: true);
        Assert.Equal("InvalidRequest", (await Force("d").SendAsync()).Code);
        Assert.Equal(All, await LeftAsync());
    }

    [Fact]
    public async Task Holder_of_a_presigned_delete_should_not_be_able_to_force_it()
    {
        await FillAsync(versioned: true);
        S3Call plain = _door.Call("DELETE", $"/{_bucket}/d") with { Unsigned = Force("d").Headers };
        string expires = $"{DateTimeOffset.UtcNow.AddMinutes(10).ToUnixTimeSeconds()}";
        string signed = $"DELETE\n\n\n{expires}\nx-amz-content-sha256:UNSIGNED-PAYLOAD\n{plain.Path}";
        string signature = Uri.EscapeDataString(SigV2.Sign(WireDoor.Main.Secret, signed));
        string[] version2 = [$"AWSAccessKeyId={WireDoor.Main.Id}", $"Expires={expires}", $"Signature={signature}"];

        Assert.Equal("AccessDenied", (await (plain with { Proof = Proof.Query }).SendAsync()).Code);
        Assert.Equal("AccessDenied", (await plain.SendAsync()).Code);
        S3Call older = plain with { Proof = Proof.None, Query = version2, Payload = "UNSIGNED-PAYLOAD" };
        Assert.Equal("InvalidRequest", (await older.SendAsync()).Code);
        Assert.Equal(All, await LeftAsync());
    }

    [Theory]
    [InlineData(2500, 204, 0)]
    [InlineData(10_001, 400, 10_001)]
    public async Task Forced_delete_should_cross_pages_and_refuse_too_many_versions(int count, int status, int left)
    {
        _bucket = await _door.BucketAsync(versioned: true);
        foreach (int[] chunk in Enumerable.Range(0, count).Chunk(1000))
        {
            var markers =
                new DeleteVersions { Bucket = _bucket, Items = { chunk.Select(at => new DeleteItem { Key = $"d/{at % 7}" }) } };
            await _door.Store.ExecuteAsync(new Command { DeleteVersions = markers }, default);
        }

        Assert.Equal(status, (await Force("d").SendAsync()).Status);
        Assert.Equal(left, (await VersionsAsync()).Count);
    }

    [Fact]
    public async Task Forced_delete_should_fail_if_a_version_is_written_meanwhile_and_audit_what_it_deleted()
    {
        string file = Path.GetTempFileName();
        await FillAsync(versioned: true);
        List<S3ObjectVersion> doomed = [.. (await VersionsAsync()).Where(one => one.Key is "d" or "d/a" or "d/e/f").Reverse()];
        await using (AuditLog log = AuditLog.Open(file, NullLogger.Instance))
        await using (WireDoor audited = await WireDoor.StartAsync(
            beside: _door, change: options => options with { AuditLog = log }))
        {
            _door.Store.BeforeCommand = () => _door.Call("PUT", $"/{_bucket}/d/new", [1]).SendAsync();
            Assert.Equal(409, (await (Force("d") with { Door = audited.Plain }).SendAsync()).Status);
        }

        string[] lines = await File.ReadAllLinesAsync(file);
        File.Delete(file);
        Assert.Equal("d.txt d/new dx", await LeftAsync());
        Assert.Equal(
            [.. doomed.Select(one => $"deletion {one.Key} {one.VersionId} 204"), "deletion d  409"],
            lines.Select(line => JsonNode.Parse(line)!)
                .Select(one => $"{one["kind"]} {one["key"]} {one["versionId"]} {one["status"]}"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Forced_delete_during_a_migration_should_wait_for_the_cutover_and_keep_the_versions_away(bool isNull)
    {
        await using MigratingGateway moving = await MigratingGateway.StartAsync();
        foreach (string key in All.Split(' '))
            moving.PutInSource(key, isNull, "old");
        S3Call force = Force("d") with { Door = moving.Door.Plain, Path = $"/{moving.Bucket}/d" };

        Assert.Equal(503, (await force.SendAsync()).Status);
        await moving.CutAsync();
        Assert.Equal(204, (await force.SendAsync()).Status);
        await moving.FinishAsync();
        Assert.Equal(["d.txt", "dx"], (await moving.VersionsAsync()).Select(version => version.Key));
    }

    private S3Call Force(string key)
        => _door.Call("DELETE", $"/{_bucket}/{key}") with { Headers = [("x-minio-force-delete", "true")] };

    private async Task FillAsync(bool versioned, bool objectLock = false)
    {
        _bucket = await _door.BucketAsync(objectLock, versioned);
        foreach (string key in All.Split(' '))
            Assert.Equal(200, (await _door.Call("PUT", $"/{_bucket}/{key}", [1]).SendAsync()).Status);
    }

    private async Task<List<S3ObjectVersion>> VersionsAsync()
        => await _s3.Paginators.ListVersions(new ListVersionsRequest { BucketName = _bucket }).Responses
            .SelectMany(page => page.Versions ?? []).ToListAsync();

    private async Task<string> LeftAsync() => string.Join(' ', (await VersionsAsync()).Select(version => version.Key));
}
