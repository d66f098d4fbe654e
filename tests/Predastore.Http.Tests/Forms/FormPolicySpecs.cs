using Predastore.Http.Auth;
using Predastore.Http.Tests.Rights;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Forms;

/// <summary>Whoever has a form can send what its policy allows, until it expires, and nothing else.</summary>
public sealed class FormPolicySpecs(PolicyDoor door) : IClassFixture<PolicyDoor>
{
    private const string InBucket = """{"bucket": "guarded"}""";

    [Theory]
    [InlineData("""{"key": "user/eric/photo.jpg"}""", 204)]
    [InlineData("""{"KeY": "user/eric/photo.jpg"}""", 204)]
    [InlineData("""{"key": "user/eric/Photo.jpg"}""", 403)]
    [InlineData("""{"key": "user/eric/${filename}"}""", 403)]
    [InlineData("""["eq", "$key", "user/eric/photo.jpg"]""", 204)]
    [InlineData("""["EQ", "$Key", "user/eric/photo.jpg"]""", 204)]
    [InlineData("""["eq", "key", "user/eric/photo.jpg"]""", 403)]
    [InlineData("""["starts-with", "$key", "user/eric/"]""", 204)]
    [InlineData("""["starts-with", "$key", "user/ann/"]""", 403)]
    [InlineData("""["ends-with", "$key", ".jpg"]""", 403)]
    [InlineData("""["starts-with", "$key", ""], {"x-amz-meta-a": "1"}""", 403)]
    [InlineData("""["starts-with", "$key", ""], ["starts-with", "$x-amz-meta-a", ""]""", 204)]
    [InlineData("""["starts-with", "$key", ""], ["content-length-range", 1, 19]""", 204)]
    [InlineData("""["starts-with", "$key", ""], ["content-length-range", "19", "19"],""", 204)]
    [InlineData("""["starts-with", "$key", ""], ["content-length-range", 0, 18]""", 400)]
    [InlineData("""["starts-with", "$key", ""], ["content-length-range", 20, 99]""", 400)]
    [InlineData("""["starts-with", "$key", ""], ["content-length-range", 0, 99], ["content-length-range", 20, 999]""", 400)]
    [InlineData("""["starts-with", "$key", ""], ["content-length-range", 0]""", 400)]
    [InlineData("""["starts-with", "$key", ""], ["content-length-range", -1, 99]""", 400)]
    [InlineData("""["starts-with", "$key", ""], ["content-length-range", "few", "many"]""", 403)]
    [InlineData("""["eq", "\$key", "user/eric/photo.jpg"]""", 204)]
    [InlineData("""["eq", "\\$key", "user/eric/photo.jpg"]""", 403)]
    [InlineData("""{"key": "user/eric/photo.jpg\v"}""", 403)]
    [InlineData("""{}""", 400)]
    [InlineData("""{"key": "user/eric/photo.jpg", "acl": "private"}""", 400)]
    [InlineData("""{"key": 1}""", 400)]
    [InlineData("""["eq", "$key"]""", 400)]
    [InlineData("""["eq", "$key", ["user/eric/photo.jpg"]]""", 400)]
    [InlineData("\"key\"", 400)]
    [InlineData("", 403)]
    public async Task Condition_should_hold(string condition, int status)
        => Assert.Equal(status, (await Form(("key", "user/eric/${filename}")).SignV2(WireDoor.Main, condition.Length == 0 ? [InBucket] : [InBucket, condition]).SendAsync()).Status);

    [Theory]
    [InlineData("image/png", 204)]
    [InlineData("image/png, image/jpeg", 204)]
    [InlineData("image/png, text/html", 403)]
    [InlineData("text/html", 403)]
    public async Task Type_of_a_list_should_be_judged_one_by_one(string type, int status)
        => Assert.Equal(status, (await Form(("key", "k"), ("Content-Type", type)).Sign(WireDoor.Main, InBucket, """{"key": "k"}""", """["starts-with", "$Content-Type", "image/"]""").SendAsync()).Status);

    [Fact]
    public async Task Denial_should_say_which_condition_failed()
    {
        FormCall call = Form(("key", "k"), ("colour", "red"), ("size", "9"));
        Assert.Equal("""Invalid according to Policy: Policy Condition failed: ["eq", "$key", "a \"b\""]""", await MessageAsync(call.Sign(WireDoor.Main, InBucket, """{"key": "a \"b\""}""")));
        Assert.Equal("Invalid according to Policy: Extra input fields: colour, size", await MessageAsync(call.Sign(WireDoor.Main, InBucket, """{"key": "k"}""")));
        Assert.Equal("Invalid according to Policy: Extra input fields: bucket", await MessageAsync(Form(("key", "k")).Sign(WireDoor.Main, """{"key": "k"}""")));
        Assert.Equal("Invalid according to Policy: Policy expired.", await MessageAsync(call.Sign(WireDoor.Main, DateTimeOffset.UtcNow.AddSeconds(-1), null, InBucket)));
        Assert.Equal("""Invalid according to Policy: Policy Condition failed: ["eq", "$bucket", "other"]""", await MessageAsync(Form(("key", "k"), ("bucket", "other")).Sign(WireDoor.Main, """{"bucket": "other"}""")));

        static async Task<string> MessageAsync(FormCall call)
        {
            RawAnswer answer = await call.SendAsync();
            Assert.Equal("403 AccessDenied", answer.ToString());
            return answer.Element("Message").Replace("&quot;", "\"", StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("not base64", "base64")]
    [InlineData("{", "JSON")]
    [InlineData("[]", "object")]
    [InlineData("""{"conditions": []}""", "expiration")]
    [InlineData("""{"EXPIRATION": "2099-01-01T00:00:00Z", "conditions": []}""", "expiration")]
    [InlineData("""{"expiration": "2099-01-01 00:00:00.000001+00:00", "conditions": []}""", "2030-01-31T12:00:00Z")]
    [InlineData("""{"expiration": "2099-01-01T00:00:00Z"}""", "conditions")]
    [InlineData("""{"expiration": "2099-01-01T00:00:00Z", "CONDITIONS": []}""", "conditions")]
    public async Task Document_that_is_no_policy_should_be_refused_with_the_reason(string document, string reason)
    {
        RawAnswer answer = await Form(("key", "k")).SignV2(WireDoor.Main, reason == "base64" ? document : FormCall.Base64(document)).SendAsync();
        Assert.Equal("400 InvalidPolicyDocument", answer.ToString());
        Assert.Contains(reason, answer.Element("Message"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Policy_that_nobody_signed_should_open_nothing()
    {
        FormCall version4 = Form(("key", "forged")).Sign(WireDoor.Main, InBucket, """{"key": "forged"}"""), version2 = Form(("key", "forged")).SignV2(WireDoor.Main, InBucket, """{"key": "forged"}""");
        string forged = FormCall.Policy(DateTimeOffset.UtcNow.AddYears(1), InBucket, """["starts-with", "$key", ""]""");
        AccessKey nobody = WireDoor.Main with { Id = "AKIANOBODY" }, guess = WireDoor.Main with { Secret = "guess" };
        foreach ((FormCall call, string expected) in new[]
        {
            (version4.With("policy", forged), "403 SignatureDoesNotMatch"),
            (version2.With("policy", forged), "403 SignatureDoesNotMatch"),
            (Form(("key", "forged")).Sign(guess, InBucket), "403 SignatureDoesNotMatch"),
            (Form(("key", "forged")).SignV2(guess, InBucket), "403 SignatureDoesNotMatch"),
            (Form(("key", "forged")).Sign(nobody, InBucket), "403 InvalidAccessKeyId"),
            (Form(("key", "forged")).SignV2(nobody, InBucket), "403 InvalidAccessKeyId"),
            (version2.Without("signature"), "400 InvalidArgument"),
            (version2.Without("AWSAccessKeyId"), "400 InvalidArgument"),
            (version2.Without("policy"), "400 InvalidArgument"),
            (version4.Without("x-amz-signature"), "400 InvalidArgument"),
            (version4.Without("x-amz-algorithm"), "400 InvalidArgument"),
            (version4.Without("x-amz-credential"), "400 InvalidArgument"),
            (version4.Without("x-amz-date"), "400 InvalidArgument"),
            (version4.Without("policy"), "400 InvalidArgument"),
            (version4.With("x-amz-algorithm", "AWS4-ECDSA-P256-SHA256"), "400 InvalidArgument"),
            (version4.With("x-amz-date", "20200101T000000Z"), "400 InvalidArgument"),
            (version2.Without("signature").Without("AWSAccessKeyId"), "403 AccessDenied"),
        })
            Assert.Equal(expected, (await call.SendAsync()).ToString());
        Assert.Equal(404, (await door.AskAsync(WireDoor.Main, "GET", "forged")).Status);
    }

    private FormCall Form(params (string, string)[] fields) => new(door.Door, PolicyDoor.Bucket, fields);
}
