using Predastore.Actors.Metadata;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Rights;

/// <summary>Parts under policies about encryption, also of uploads that began while the cluster had older nodes.</summary>
public sealed class UploadFactsSpecs(PolicyDoor door) : IClassFixture<PolicyDoor>
{
    private const string Method = "x-amz-server-side-encryption";

    [Theory]
    [InlineData(2, "AES256", "AES256", 200)]
    [InlineData(2, "aws:kms", "aws:kms", 200)]
    [InlineData(2, "aws:kms", "AES256", 403)]
    [InlineData(3, "AES256", "AES256", 200)]
    [InlineData(3, "aws:kms", "aws:kms", 200)]
    [InlineData(3, "", "AES256", 403)]
    public async Task Part_should_be_judged_by_the_encryption_that_its_upload_began_with(
        uint level, string begun, string demanded, int status)
    {
        await door.SetPolicyAsync();
        door.Door.Store.FeatureLevel = level;
        RawAnswer upload = await door.DoneAsync("POST", "k", "uploads", headers: begun.Length > 0 ? [(Method, begun)] : []);
        door.Door.Store.FeatureLevel = FeatureLevels.Max;
        var id = Google.Protobuf.ByteString.CopyFrom(Convert.FromHexString(upload.Element("UploadId")));
        QueryResult stored = await door.Door.Store.QueryAsync(
            new Query { GetUpload = new GetUpload { Bucket = PolicyDoor.Bucket, Key = "k", UploadId = id } },
            CancellationToken.None);
        Assert.Equal(level >= Feature.UploadHeaders, stored.Upload.FirstHeaders is not null);

        await door.SetPolicyAsync(
            PolicyDoor.Statement(
                "Deny", "s3:PutObject", $$""", "Condition": {"StringNotEquals": {"s3:{{Method}}": "{{demanded}}"} }"""));
        string query = $"partNumber=1&uploadId={upload.Element("UploadId")}";
        Assert.Equal(status, (await door.AskAsync(WireDoor.Main, "PUT", "k", query, "x")).Status);

        // The header of a part changes nothing, so it satisfies nothing.
        Assert.Equal(status, (await door.AskAsync(WireDoor.Main, "PUT", "k", query, "x", (Method, demanded))).Status);
    }
}
