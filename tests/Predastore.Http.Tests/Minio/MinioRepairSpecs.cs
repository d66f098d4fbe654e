using System.Text.Json;
using System.Text.Json.Nodes;
using Predastore.Http.Minio;
using Predastore.Http.Policies;

namespace Predastore.Http.Tests.Minio;

/// <summary>Policies as version 0.3.0 stored them, and as mc left them there.</summary>
public sealed class MinioRepairSpecs
{
    private const string Objects = "\"Resource\":[\"arn:aws:s3:::b/*\"]", Bucket = "\"Resource\":[\"arn:aws:s3:::b\"]";
    private const string OfMc = "\"Effect\":\"Allow\",\"Principal\":{\"AWS\":[\"*\"]}";
    private const string Everything = """{"Effect":"Allow","Action":["s3:*"],"Resource":["arn:aws:s3:::*"]}""";

    [Fact]
    public void Translated_bucket_policy_should_lose_the_added_actions()
    {
        string stored = Policy(
            $$"""{"Effect":"Allow","Action":["s3:ListBucket","s3:ListBucketVersions"],{{Bucket}},"Principal":"*"}""",
            $$"""{"Effect":"Allow","Action":["s3:GetObject","s3:GetObjectVersion"],{{Objects}},"Principal":"*"}""");

        string repaired = MinioRepair.OfBucket("b", stored)!.Text!;

        Assert.Equal(
            ["s3:ListBucket", "s3:GetObject"],
            JsonNode.Parse(repaired)!["Statement"]!.AsArray().SelectMany(one => one!["Action"]!.AsArray().GetValues<string>()));
        Assert.Null(MinioRepair.OfBucket("b", repaired));
    }

    [Fact]
    public void Half_closed_bucket_policy_should_be_deleted()
    {
        PolicyRepair? repair = MinioRepair.OfBucket("b", Policy(
            $$"""{"Action":["s3:GetBucketLocation","s3:ListBucketVersions"],{{OfMc}},{{Bucket}},"Sid":""}""",
            $$"""{"Action":["s3:DeleteObjectVersion","s3:GetObjectVersion"],{{OfMc}},{{Objects}},"Sid":""}"""));

        Assert.True(repair is { Text: null, IsCertain: true });
    }

    [Fact]
    public void Policy_of_a_default_bucket_should_get_the_form_of_mc()
    {
        string stored = Policy(
            """{"Effect":"Allow","Principal":"*","Action":["s3:GetObject","s3:ListBucket","s3:GetBucketLocation"],"""
            + "\"Resource\":[\"arn:aws:s3:::b\",\"arn:aws:s3:::b/*\"]}");

        Assert.Equal(AnonymousPolicy.Of("b", downloads: true, uploads: false), MinioRepair.OfBucket("b", stored)?.Text);
        Assert.Null(MinioRepair.OfBucket("b", AnonymousPolicy.Of("b", downloads: true, uploads: true)));
    }

    [Theory]
    [InlineData($$"""{"Effect":"Allow","Principal":"*","Action":["s3:GetObjectVersion"],{{Objects}}}""")]
    [InlineData($$"""{"Action":["s3:GetObject","s3:GetObjectVersion"],{{OfMc}},{{Objects}}}""")]
    [InlineData($$"""{"Effect":"Deny","Action":["s3:GetObject"],{{Objects}},"Principal":"*"}""")]
    public void Bucket_policy_of_somebody_else_should_stay(string statement)
        => Assert.Null(MinioRepair.OfBucket("b", Policy(statement)));

    [Fact]
    public void Edit_by_mc_should_keep_an_action_that_it_adds()
    {
        string edited = Policy($$"""{"Action":["s3:GetObjectVersion"],{{OfMc}},{{Objects}}}""");
        Assert.Equal(edited, AnonymousPolicy.AfterEdit(AnonymousPolicy.Of("b", downloads: true, uploads: false), edited));
        Assert.Equal(edited, AnonymousPolicy.AfterEdit(edited, edited));
    }

    [Theory]
    [InlineData($$"""{{Everything}},{"Effect":"Deny","Action":["s3:PutBucketPolicy"],{{Bucket}}}""", "s3:PutObjectAcl")]
    [InlineData($$"""{{Everything}},{"Effect":"Deny","Action":["s3:GetObjectVersion"],{{Objects}}}""", "\"s3:GetObject\"")]
    [InlineData($$"""{"Effect":"Allow","Action":["s3:DeleteObjectVersion"],{{Objects}}}""", "NoEffectInMinIO")]
    public void Translated_policy_of_a_user_should_be_narrowed(string statements, string part)
    {
        PolicyRepair repair = MinioRepair.OfIdentity(Policy(statements))!;

        Assert.Contains(part, repair.Text, StringComparison.Ordinal);
        Assert.False(repair.IsCertain);
        Assert.Null(MinioRepair.OfIdentity(repair.Text!));
    }

    [Theory]
    [InlineData(Everything)]
    [InlineData("""{"Effect":"Allow","Action":["*"],"Resource":["*"]}""")]
    [InlineData($$"""{"Effect":"Allow","Action":["s3:GetObjectVersion","s3:ListBucket"],{{Objects}}}""")]
    public void Repair_should_give_a_user_nothing_new(string statement) => Assert.Null(MinioRepair.OfIdentity(Policy(statement)));

    [Fact]
    public void Policy_that_is_stricter_here_should_say_so()
    {
        var conversion = new MinioPolicy();
        conversion.Convert(JsonElement.Parse(Policy($$"""{"Effect":"Deny","Action":["s3:ListBucket"],{{Bucket}}}""")));

        Assert.Contains("s3:ListBucketVersions", Assert.Single(conversion.Remarks), StringComparison.Ordinal);
        Assert.Empty(conversion.Losses);
    }

    private static string Policy(params string[] statements)
        => $$"""{"Version":"2012-10-17","Statement":[{{string.Join(',', statements)}}]}""";
}
