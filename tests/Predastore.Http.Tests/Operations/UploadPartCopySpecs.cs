using System.Security.Cryptography;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Operations;

/// <summary>A client cannot tell whether a copied part shares its data. Each copy checks ETag, checksum and content.</summary>
public sealed class UploadPartCopySpecs : DoorSpecs
{
    private const string Content = "0123456789";

    private static readonly (string, string) Kms = ("x-amz-server-side-encryption", "aws:kms");

    private protected override async Task SetUpAsync()
    {
        await SendAsync(_door.Call("PUT", "/source"));
        await SendAsync(_door.Call("PUT", "/target"));
        await PutSourceAsync(Content);
    }

    [Theory]
    [InlineData(null, Content, "shared")]
    [InlineData("bytes=0-9", Content, "shared")]
    [InlineData("bytes=0-8", "012345678", "written")]
    [InlineData("bytes=1-9", "123456789", "written")]
    public async Task Only_a_whole_object_should_be_shared(string? range, string content, string work)
        => Assert.Equal(work, await CopyAsync(await BeginAsync(), content, range));

    [Fact]
    public async Task Only_a_whole_part_should_be_shared_also_beyond_the_first_page()
    {
        await PutSourceInPartsAsync(66);

        Assert.Equal("shared", await CopyAsync(await BeginAsync(), "0002", "bytes=4-7"));
        Assert.Equal("shared", await CopyAsync(await BeginAsync(), "0065", "bytes=256-259"));
        Assert.Equal("written", await CopyAsync(await BeginAsync(), "0020", "bytes=5-8"));
        Assert.Equal("written", await CopyAsync(await BeginAsync(), "00020003", "bytes=4-11"));
    }

    [Fact]
    public async Task Other_checksum_should_be_computed_without_a_write()
    {
        await PutSourceInPartsAsync(3);

        Assert.Equal("read", await CopyAsync(await BeginAsync(ChecksumAlgorithm.ChecksumSha256), "0002", "bytes=4-7"));
    }

    [Fact]
    public async Task Encrypted_upload_or_source_should_get_its_own_data()
    {
        Assert.Equal("written", await CopyAsync(await BeginAsync(headers: Kms), Content));
        await PutSourceAsync(Content, Kms);
        Assert.Equal("written", await CopyAsync(await BeginAsync(), Content));
    }

    [Fact]
    public async Task Cluster_below_level_4_should_share_nothing()
    {
        _door.Store.FeatureLevel = 3;

        Assert.Equal("written", await CopyAsync(await BeginAsync(), Content));
    }

    [Theory]
    [InlineData("00112233445566778899aabbccddeeff-2", "")]
    [InlineData("00112233445566778899aabbccddeeff", "key of the migration source")]
    public async Task Etag_that_is_no_md5_should_not_become_that_of_a_part(string etag, string oldKmsKey)
    {
        _door.Store.Bend = (_, result) =>
        {
            if (result is { Bucket.Name: "source", Version: { } version })
                (version.Etag, version.OldKmsKey) = (etag, oldKmsKey);
        };

        Assert.Equal("written", await CopyAsync(await BeginAsync(), Content));
    }

    [Fact]
    public async Task Replica_should_not_be_shared_because_its_source_can_repair_it()
    {
        _door.Store.Bend = (_, result) => result.Version?.Replica = result.Bucket.Name == "source";

        Assert.Equal("written", await CopyAsync(await BeginAsync(), Content));
    }

    [Fact]
    public async Task Migrated_object_should_not_be_shared_because_its_etag_is_unchecked()
    {
        _door.Store.Bend = (_, result) =>
        {
            if (result is { Bucket.Name: "source", Version: { } version })
                version.Position = new() { Index = Stamp.Imported(version.ModifiedMs) };
        };

        Assert.Equal("written", await CopyAsync(await BeginAsync(), Content));
    }

    [Fact]
    public async Task Source_with_lost_shards_should_become_no_part()
    {
        string upload = $"uploadId={(await BeginAsync()).Id}";
        _door.Store.BeforeRead = () => throw new StoreException(StoreFailure.Damaged, "too few shards");
        S3Call copy = _door.Call("PUT", "/target/key") with { Headers = [("x-amz-copy-source", "/source/key")] };

        Assert.Equal(500, (await (copy with { Query = ["partNumber=1", upload] }).SendAsync()).Status);
        Assert.DoesNotContain("<Part>", (await SendAsync(_door.Call("GET", "/target/key") with { Query = [upload] })).Body);
    }

    [Fact]
    public async Task Source_that_is_deleted_before_the_commit_should_be_copied_as_it_was_opened()
    {
        Upload upload = await BeginAsync();
        _door.Store.BeforeCommand = () => SendAsync(_door.Call("DELETE", "/source/key"));

        Assert.Equal("written", await CopyAsync(upload, Content));
    }

    [Fact]
    public async Task Source_that_is_overwritten_before_the_checksum_should_be_copied_as_it_was_opened()
    {
        int opened = 0;
        _door.Store.BeforeOpen = _ => ++opened == 2 ? PutSourceAsync("abcdefghij") : Task.CompletedTask;

        Assert.Equal("written", await CopyAsync(await BeginAsync(ChecksumAlgorithm.ChecksumSha256), Content));
    }

    private static Task<RawAnswer> SendAsync(S3Call call) => call.DoneAsync();

    private Task<RawAnswer> PutSourceAsync(string content, params (string, string)[] headers)
        => SendAsync(_door.Call("PUT", "/source/key", Encoding.ASCII.GetBytes(content)) with { Headers = headers });

    private async Task PutSourceInPartsAsync(uint count)
    {
        string id = (await SendAsync(_door.Call("POST", "/source/key") with { Query = ["uploads"] })).Element("UploadId");
        List<string> etags = [];
        for (uint number = 1; number <= count; number++)
        {
            S3Call put = _door.Call("PUT", "/source/key", Encoding.ASCII.GetBytes($"{number:0000}"));
            etags.Add((await SendAsync(put with { Query = [$"partNumber={number}", $"uploadId={id}"] })).Headers["ETag"]);
        }

        await CompleteAsync("source", id, etags);
    }

    // Past the gateway, which would refuse such small parts.
    private async Task CompleteAsync(string bucket, string id, List<string> etags)
    {
        Assert.True(Requests.Multipart.TryParse(id, out Google.Protobuf.ByteString uploadId));
        var complete = new CompleteUpload { Bucket = bucket, Key = "key", UploadId = uploadId };
        complete.Parts.AddRange(etags.Select((etag, index) => new CompletePart { Number = (uint)index + 1, Etag = etag }));
        CommandResult result = await _door.Store.ExecuteAsync(new Command { CompleteUpload = complete }, CancellationToken.None);
        Assert.Equal(ResultCode.ResultOk, result.Code);
    }

    private async Task<Upload> BeginAsync(
        ChecksumAlgorithm algorithm = ChecksumAlgorithm.ChecksumCrc64Nvme, params (string, string)[] headers)
    {
        string name = algorithm.ToString()["Checksum".Length..].ToUpperInvariant();
        S3Call create = _door.Call("POST", "/target/key") with { Headers = [("x-amz-checksum-algorithm", name), .. headers] };
        return new Upload((await SendAsync(create with { Query = ["uploads"] })).Element("UploadId"), algorithm, name);
    }

    // Returns what the copy has done with the bytes.
    private async Task<string> CopyAsync(Upload upload, string expected, string? range = null)
    {
        (int bodies, long read) = (_door.Store.Bodies, _door.Store.Answered);
        (string, string) source = ("x-amz-copy-source", "/source/key");
        RawAnswer copy = await SendAsync(_door.Call("PUT", "/target/key") with
        {
            Query = ["partNumber=1", $"uploadId={upload.Id}"],
            Headers = range is null ? [source] : [source, ("x-amz-copy-source-range", range)],
        });
        string work = (_door.Store.Bodies > bodies, _door.Store.Answered > read) switch
        {
            (true, _) => "written",
            (_, true) => "read",
            _ => "shared",
        };

        byte[] bytes = Encoding.ASCII.GetBytes(expected);
        using var checksum = new ChecksumHash(upload.Algorithm);
        checksum.Append(bytes);
        Assert.Equal(Convert.ToBase64String(checksum.Finish()), copy.Element("Checksum" + upload.AlgorithmName));
        await CompleteAsync("target", upload.Id, [Convert.ToHexStringLower(MD5.HashData(bytes))]);
        read = _door.Store.Answered;
        Assert.Equal(expected, (await SendAsync(_door.Call("GET", "/target/key"))).Body);
        await Waiting.UntilAsync(() => _door.Store.Answered > read, "the count of the bytes of the GET");
        return work;
    }

    private sealed record Upload(string Id, ChecksumAlgorithm Algorithm, string AlgorithmName);
}
