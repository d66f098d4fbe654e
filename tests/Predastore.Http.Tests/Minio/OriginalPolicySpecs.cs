using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Users;
using Predastore.Http.Minio;
using Predastore.Http.Tests.Iam;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Minio;

/// <summary>MinIO's admin API returns the original of a policy only while it describes what is enforced.</summary>
[Trait("Tier", "Full")]
public sealed class OriginalPolicySpecs(IamDoor iam) : IClassFixture<IamDoor>
{
    private const string Reader =
        """{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:GetObject"],"Resource":["arn:aws:s3:::a/*"]}]}""";

    [Fact]
    public async Task Original_should_follow_the_version_that_IAM_puts_in_force()
    {
        (string, string) arn = ("PolicyArn", $"arn:aws:iam::{WireDoor.Main.Account.Id}:policy/app");
        await iam.Door.McAsync("PUT add-canned-policy?name=app", Reader);
        Assert.Equal(Reader, await iam.Other.McAsync("GET info-canned-policy?name=app"));

        await iam.DoneAsync("CreatePolicyVersion", arn, ("PolicyDocument", MinioExport.ReadWrite), ("SetAsDefault", "true"));
        Assert.Equal(MinioExport.ReadWrite, await iam.Door.McAsync("GET info-canned-policy?name=app"));

        await iam.DoneAsync("SetDefaultPolicyVersion", arn, ("VersionId", "v1"));
        Assert.Equal(Reader, await iam.Door.McAsync("GET info-canned-policy?name=app"));
    }

    [Fact]
    public async Task Original_should_not_be_stored_during_an_upgrade()
    {
        await using WireDoor door = await WireDoor.StartAsync();
        door.Store.FeatureLevel = Feature.MinioOriginals - 1;

        await door.McAsync("PUT add-canned-policy?name=app", Reader);

        Assert.Contains("s3:GetObjectVersion", await door.McAsync("GET info-canned-policy?name=app"), StringComparison.Ordinal);
    }

    [Fact]
    public void Import_should_keep_no_original_that_would_hide_a_loss()
    {
        using var export = new MinioExport();
        string lossy = Reader.Replace("[\"s3:", "[\"sts:*\",\"s3:", StringComparison.Ordinal);
        export.Iam["policies.json"] = $$"""{"exact":{{Reader}},"lossy":{{lossy}}}""";

        MinioImport import = MinioImport.Read(export.WriteIam(), null, null, DateTimeOffset.UnixEpoch);

        Assert.Equal([Reader, null], import.Items.OfType<ImportedPolicy>().Select(policy => policy.MinioPolicy));
    }
}
