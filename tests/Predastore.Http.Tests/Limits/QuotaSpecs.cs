using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Imports;
using Predastore.Http.Admin.Quotas;
using Predastore.Http.Admin.Users;
using Predastore.Http.Minio;
using Predastore.Http.Tests.Admin;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Minio;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Limits;

/// <summary>Quotas, as clients and administrators meet them.</summary>
public sealed class QuotaSpecs : DoorSpecs
{
    private const string Full = "QuotaExceeded";

    private IEnumerable<AdminAction> Admin => new QuotaAdmin(_door.Gate).Actions();

    private protected override async Task SetUpAsync()
    {
        await _door.Store.ExecuteAsync(new Command { CountUsage = new CountUsage() }, default);
        Assert.Equal(["200", "200"], [await PutAsync("/one", 0), await PutAsync("/two", 0)]);
    }

    [Fact]
    public async Task Bucket_should_take_its_quota_to_the_byte_and_always_what_makes_it_smaller()
    {
        await SetAsync(new QuotaChange("one", Bytes: 100));
        Assert.Equal(["200", Full, "200", "200"], [await PutAsync("/one/a", 60), await PutAsync("/one/b", 41), await PutAsync("/one/b", 40), await PutAsync("/one/a", 60)]);
        Assert.Equal(Full, (await (_door.Call("PUT", "/one/c") with { Headers = [("x-amz-copy-source", "/one/b")] }).SendAsync()).Code);
        await SetAsync(new QuotaChange("one", Bytes: 50));
        Assert.Equal("200", await PutAsync("/one/a", 59));
        await _door.Call("DELETE", "/one/a").SendAsync();
        Assert.Equal(["200", Full, "200"], [await PutAsync("/one/c", 10), await PutAsync("/one/d", 1), await PutAsync("/two/d", 500)]);
        Assert.Null((await SetAsync(new QuotaChange("one"))).Buckets[0].Quota);
        Assert.Equal("200", await PutAsync("/one/d", 1));
    }

    [Fact]
    public async Task Account_should_pay_for_all_its_buckets_and_their_open_uploads()
    {
        await SetAsync(new QuotaChange(Account: WireDoor.Main.Account.Id, Bytes: 100));
        string upload = await BeginAsync("/one/big");
        Assert.Equal(["200", "200"], [await PutAsync("/one/big", 70, upload, "partNumber=1"), await PutAsync("/one/big", 80, upload, "partNumber=1")]);
        Assert.Equal([Full, Full], [await PutAsync("/one/big", 21, upload, "partNumber=2"), await PutAsync("/two/a", 21)]);
        Assert.Equal(204, (await _door.Call("DELETE", "/one").SendAsync()).Status);
        Assert.Equal("200", await PutAsync("/two/a", 100));
        Assert.Equal(new UsedAmount(100, 1, 0, 0, 0), Assert.Single((await Admin.AskAsync(QuotaActions.Usage, new UsageRequest())).Accounts).Used);
    }

    [Fact]
    public async Task Upload_should_complete_in_a_full_bucket_unless_it_is_one_object_too_many()
    {
        await SetAsync(new QuotaChange("one", Bytes: 100, Objects: 1));
        Assert.Equal(["200", Full], [await PutAsync("/one/a", 0), await PutAsync("/one/b", 0)]);
        string upload = await BeginAsync("/one/big");
        RawAnswer part = await (_door.Call("PUT", "/one/big", new byte[100]) with { Query = [upload, "partNumber=1"] }).SendAsync();
        string parts = $"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{part.Headers["ETag"]}</ETag></Part></CompleteMultipartUpload>";
        S3Call complete = _door.Call("POST", "/one/big", Encoding.UTF8.GetBytes(parts)) with { Query = [upload] };
        Assert.Equal(Full, (await complete.SendAsync()).Code);
        await _door.Call("DELETE", "/one/a").SendAsync();
        Assert.Equal(200, (await complete.SendAsync()).Status);
    }

    [Fact]
    public async Task Large_object_should_be_refused_before_its_body()
    {
        await SetAsync(new QuotaChange("one", Bytes: 100));
        RawAnswer answer = await (_door.Call("PUT", "/one/a") with { Length = 1 << 30, Payload = "UNSIGNED-PAYLOAD", Unsigned = [("Expect", "100-continue")] }).SendAsync();
        Assert.Equal((403, Full, 0), (answer.Status, answer.Code, _door.Store.Bodies));
    }

    [Fact]
    public async Task Wrong_change_should_be_refused_and_a_right_one_audited()
    {
        await RefusedAsync(new QuotaChange(Bytes: 1), AdminFault.Invalid);
        await RefusedAsync(new QuotaChange("one", Bytes: -1), AdminFault.Invalid);
        await RefusedAsync(new QuotaChange("missing", Bytes: 1), AdminFault.NotFound);
        await RefusedAsync(new QuotaChange(Account: "999", Bytes: 1), AdminFault.NotFound);
        await SetAsync(new QuotaChange("one", Bytes: 1));
        QueryResult found = await _door.Store.QueryAsync(new Query { ListAudit = new ListAudit() }, default);
        Assert.Equal("bucket one", Assert.Single(found.Audit, row => row.IsOfAdministrator).Target);
        _door.Store.FeatureLevel = 1;
        await RefusedAsync(new QuotaChange("one", Bytes: 2), AdminFault.Refused);

        async Task RefusedAsync(QuotaChange change, AdminFault fault) => Assert.Equal(fault, (await Assert.ThrowsAsync<AdminException>(() => SetAsync(change))).Fault);
    }

    [Theory]
    [InlineData("""{"quota":100,"quotatype":"hard"}""", 100L, 0)]
    [InlineData("""{"quota":0,"size":200,"rate":5,"quotatype":"hard"}""", 200L, 1)]
    [InlineData("""{"quota":100,"quotatype":"fifo"}""", null, 1)]
    [InlineData("""{"quota":0}""", null, 0)]
    public async Task Hard_quota_of_MinIO_should_carry_over(string file, long? bytes, int losses)
    {
        using var export = new MinioExport();
        var import = MinioImport.Read(export.WriteIam(), export.Write("buckets.zip", ("moved/quota.json", Encoding.UTF8.GetBytes(file))), "minioadmin", DateTimeOffset.UtcNow);
        await new BucketImport(_door.Gate, WireDoor.Main.Account.Id, dryRun: false, replace: false).RunAsync(import.Items.OfType<ImportedBucket>().Single(), default);
        Assert.Equal((bytes, losses), ((await Admin.AskAsync(QuotaActions.Usage, new UsageRequest("moved"))).Buckets[0].Quota?.Bytes, import.Losses.Count));
    }

    private Task<UsageList> SetAsync(QuotaChange change) => Admin.AskAsync(QuotaActions.Set, change);

    private async Task<string> BeginAsync(string path) => "uploadId=" + (await (_door.Call("POST", path) with { Query = ["uploads"] }).SendAsync()).Element("UploadId");

    private async Task<string> PutAsync(string path, int bytes, params string[] query)
    {
        RawAnswer answer = await (_door.Call("PUT", path, new byte[bytes]) with { Query = query }).SendAsync();
        return answer.Status == 200 ? "200" : $"{answer.Code}";
    }
}
