using System.Net;
using System.Text.Json;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Exposure;
using Predastore.Http.Auth;
using Predastore.Http.Tests.Iam;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Exposure;

/// <summary>The report of what everybody can reach, compared with what unsigned requests get.</summary>
public sealed class ExposureReportSpecs : ExposureDoor
{
    private const string Enforced
        = "<OwnershipControls><Rule><ObjectOwnership>BucketOwnerEnforced</ObjectOwnership></Rule></OwnershipControls>";

    [Theory]
    [InlineData("", "", "public", 200)]
    [InlineData("", "BlockPublicPolicy", "public", 200)]
    [InlineData("", "RestrictPublicBuckets", "private", 403)]
    [InlineData("""{"IpAddress": {"aws:SourceIp": "127.0.0.1/32"}}""", "RestrictPublicBuckets", "public", 200)]
    [InlineData("""{"StringEquals": {"aws:PrincipalAccount": "222222222222"}}""", "", "private", 403)]
    [InlineData("""{"StringEquals": {"aws:PrincipalType": "Anonymous"}}""", "", "public", 200)]
    [InlineData("""{"StringEquals": {"aws:PrincipalType": "User"}}""", "", "public", 403)]
    public async Task Policy_should_be_reported_as_it_is_enforced(string condition, string block, string access, int status)
    {
        await DoneAsync("PUT", "/photos");
        await DoneAsync("PUT", "/photos/open/a", "x");
        await OpenPrefixAsync(condition);
        if (block.Length > 0)
            await DoneAsync("PUT", "/photos?publicAccessBlock", Block(block));

        BucketExposure found = Assert.Single(await ListAsync());

        Assert.Equal((access, status), (found.Access, await AnonymousAsync("/photos/open/a")));
        Assert.Equal(status == 200, found.Grants.Any(grant => grant is { Who: PublicGrant.Anonymous, BlockedBy: null }));
        Assert.Equal(access == "public", found.Reasons.Any(reason => reason.StartsWith(
            "Bucket policy, statement 1 (Open): allows",
            StringComparison.Ordinal) && reason.Contains("s3:GetObject on photos/open/*", StringComparison.Ordinal)
            && !reason.Contains("No effect", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("", "", null)]
    [InlineData("publicAccessBlock", "BlockPublicAcls", null)]
    [InlineData("publicAccessBlock", "IgnorePublicAcls", "IgnorePublicAcls of the bucket")]
    [InlineData("ownershipControls", "", "the object ownership BucketOwnerEnforced")]
    [InlineData("account", "", "the public access block of the account")]
    public async Task ACL_of_a_noncurrent_version_should_be_reported_as_it_is_enforced(string setting, string flag, string? by)
    {
        await DoneAsync("PUT", "/photos");
        await DoneAsync("PUT", "/photos?versioning",
            "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>");
        string version = VersionId.Format((await PlantAsync("photos", "a", "public-read")).Version);
        await DoneAsync("DELETE", "/photos/a");
        if (setting == "account")
            await Iam.AdminAsync("SetPublicAccess", ("AccountId", WireDoor.Main.Account.Id), ("Block", "all"));
        else if (setting.Length > 0)
            await DoneAsync("PUT", $"/photos?{setting}", flag.Length > 0 ? Block(flag) : Enforced);

        BucketExposure found = Assert.Single(await ListAsync());

        Assert.Equal(
            by is null ? ("public", 200) : ("private", 403),
            (found.Access, await AnonymousAsync($"/photos/a?versionId={version}")));
        Assert.Equal(by, found.AclsIgnoredBy);
        Assert.Equal(by is null, found.Reasons.Contains($"Object ACL of a (version {version}): READ for anonymous callers."));
    }

    [Fact]
    public async Task Bucket_ACL_and_website_should_be_named()
    {
        await DoneAsync("PUT", "/photos", "", ("x-amz-acl", "authenticated-read"));
        await DoneAsync("PUT", "/photos?website",
            "<WebsiteConfiguration><IndexDocument><Suffix>index.html</Suffix></IndexDocument></WebsiteConfiguration>");

        BucketExposure found = Assert.Single(await ListAsync());

        Assert.Equal(("public", true), (found.Access, found.Website));
        Assert.StartsWith("Bucket ACL: allows any authenticated user s3:ListBucket", found.Reasons[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Scan_should_continue_over_pages_and_never_call_the_unread_private()
    {
        const int Versions = 5_500;
        await DoneAsync("PUT", "/large");
        for (int number = 1; number <= Versions; number++)
            await PlantAsync("large", $"{number:d5}", number is > 4_990 and <= 5_010 ? "public-read" : "");
        for (int number = 0; number < 210; number++)
            await ExecuteAsync(new Command { CreateBucket = new() { Name = $"small-{number:d3}", Owner = "222222222222" } });

        Assert.Empty((await AskAsync(PublicAccessActions.List, new ExposureRequest())).Buckets);
        List<BucketExposure> all = await ListAsync();

        Assert.Equal(211, all.DistinctBy(bucket => bucket.Name).Count());
        Assert.Equal(210, all.Count(bucket => bucket.Access == "private"));
        Assert.True(
            all[0] is { Access: "public", Objects: { Scanned: Versions, Current: 20, Complete: true, Examples.Count: 5 } });
        Assert.True(await ListAsync(new ExposureRequest("large", 1500)) is [{ Access: "unknown", Objects.Scanned: 1500 }]);
        Assert.Equal("unknown", (await ConsoleAsync(WireDoor.Main, "large"))!.Value.Access);
        await Assert.ThrowsAsync<AdminException>(() => ListAsync(new ExposureRequest("missing")));
    }

    [Fact]
    public async Task Console_should_show_a_user_only_what_S3_would_show_them()
    {
        await DoneAsync("PUT", "/photos");
        await DoneAsync("PUT", "/photos/secret-name", "x", PublicRead);
        AccessKey user = await Iam.UserAsync("ann");

        Assert.Contains("secret-name", (await ConsoleAsync(WireDoor.Main, "photos"))!.Value.Reasons, StringComparison.Ordinal);
        Assert.Null(await ConsoleAsync(WireDoor.Other, "photos"));
        Assert.Equal(("unknown", false, false), await SeenAsync());
        await OpenPrefixAsync("");
        Assert.Equal(("public", false, false), await SeenAsync());
        await AllowAsync("s3:GetBucketPolicy", "photos");
        await AllowAsync("s3:List*", "photos");
        await AllowAsync("s3:GetObject*", "photos/open/*");
        Assert.Equal(("public", true, false), await SeenAsync());
        await AllowAsync("s3:GetObject*", "photos/*");
        Assert.Equal(("public", true, true), await SeenAsync());
        await AllowAsync("s3:GetObjectAcl", "photos/secret*", "Deny");
        Assert.Equal(("public", true, false), await SeenAsync());

        Task AllowAsync(string action, string resource, string effect = "Allow") => Iam.DoneAsync(
            "PutUserPolicy", ("UserName", "ann"), ("PolicyName", $"p{Guid.NewGuid():n}"),
            ("PolicyDocument", IamDoor.Policy(effect, action, $"arn:aws:s3:::{resource}")));

        async Task<(string, bool Policy, bool Key)> SeenAsync()
        {
            (string access, string reasons) = (await ConsoleAsync(user, "photos"))!.Value;
            return (access, reasons.Contains("open/*", StringComparison.Ordinal),
                reasons.Contains("secret", StringComparison.Ordinal));
        }
    }

    private Task<RawAnswer> OpenPrefixAsync(string condition) => DoneAsync("PUT", "/photos?policy", $$"""
        {"Version": "2012-10-17", "Statement": [{"Sid": "Open", "Effect": "Allow", "Principal": "*", "Action": "s3:GetObject",
        "Resource": "arn:aws:s3:::photos/open/*"{{(condition.Length > 0 ? $", \"Condition\": {condition}" : "")}}}]}
        """);

    private async Task<List<BucketExposure>> ListAsync(ExposureRequest? request = null)
    {
        List<BucketExposure> all = [];
        for (request ??= new ExposureRequest(); request is not null;)
        {
            ExposureReport page = await AskAsync(PublicAccessActions.List, request);
            all.AddRange(page.Buckets);
            request = page.Next is null ? null : request with { After = page.Next };
        }

        return all;
    }

    private async Task<(string Access, string Reasons)?> ConsoleAsync(AccessKey key, string bucket)
    {
        using HttpClient client = Door.Client();
        client.BaseAddress = Door.Console;
        S3Call call = Call(key, "POST", "/_/console/ask/exposure", $$"""{"buckets": ["{{bucket}}"]}""") with
        {
            Host = Door.Console.Authority,
        };
        using HttpRequestMessage message = call.ToMessage(HttpVersion.Version20);
        message.Content = new ByteArrayContent(call.Body);
        using HttpResponseMessage response = (await client.SendAsync(message)).EnsureSuccessStatusCode();
        using JsonDocument answer = JsonDocument.Parse(await response.Content.ReadAsStringAsync());
        return answer.RootElement.GetArrayLength() == 0
            ? null
            : (answer.RootElement[0].GetProperty("access").GetString()!,
                answer.RootElement[0].GetProperty("reasons").GetRawText());
    }
}
