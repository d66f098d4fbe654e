using Predastore.Http.Policies;

namespace Predastore.Http.Tests.Policies;

/// <summary>Which bucket policies are public.</summary>
public sealed class PublicPolicySpecs
{
    [Theory]
    [InlineData("\"*\"", "{}", true)]
    [InlineData("{\"AWS\": [\"111122223333\", \"*\"]}", "{}", true)]
    [InlineData("{\"Federated\": \"graph.facebook.com\"}", "{}", true)]
    [InlineData("{\"AWS\": \"arn:aws:iam::s3tenant1:root\"}", "{}", false)]
    [InlineData("{\"Service\": \"cloudtrail.amazonaws.com\"}", "{}", false)]
    [InlineData("\"*\"", "{\"StringLike\": {\"aws:SourceVpc\": \"vpc-*\"}}", true)]
    [InlineData("\"*\"", "{\"StringEquals\": {\"aws:SourceVpc\": \"vpc-91237329\"}}", false)]
    [InlineData("\"*\"", "{\"StringEquals\": {\"aws:SourceVpc\": [\"vpc-1\", \"${aws:username}\"]}}", true)]
    [InlineData("\"*\"", "{\"StringNotEquals\": {\"aws:SourceVpc\": \"vpc-1\"}}", true)]
    [InlineData("\"*\"", "{\"StringEqualsIfExists\": {\"aws:SourceVpc\": \"vpc-1\"}}", true)]
    [InlineData("\"*\"", "{\"ForAllValues:StringEquals\": {\"aws:SourceVpc\": \"vpc-1\"}}", true)]
    [InlineData("\"*\"", "{\"StringEquals\": {\"aws:Referer\": \"https://example.com\"}}", true)]
    [InlineData("\"*\"", "{\"StringEquals\": {\"aws:PrincipalOrgID\": \"o-1\"}}", false)]
    [InlineData("\"*\"", "{\"StringEquals\": {\"s3:x-amz-server-side-encryption-aws-kms-key-id\": \"aws/s3\"}}", true)]
    [InlineData("\"*\"", "{\"StringEquals\": {\"aws:userid\": [\"AIDAEXAMPLE\", \"anonymous\"]}}", true)]
    [InlineData("\"*\"", "{\"StringEquals\": {\"aws:userid\": \"AIDAEXAMPLE\"}}", false)]
    [InlineData("\"*\"", "{\"StringLike\": {\"aws:userid\": \"AROAEXAMPLE:*\"}}", true)]
    [InlineData("\"*\"", "{\"ArnLike\": {\"s3:DataAccessPointArn\": \"arn:aws:s3:eu-west-1:123456789012:accesspoint/*\"}}", false)]
    [InlineData("\"*\"", "{\"ArnLike\": {\"s3:DataAccessPointArn\": \"arn:aws:s3:eu-west-1:*:accesspoint/x\"}}", true)]
    [InlineData("\"*\"", "{\"IpAddress\": {\"aws:SourceIp\": \"10.0.0.0/32\"}}", false)]
    [InlineData("\"*\"", "{\"IpAddress\": {\"aws:SourceIp\": \"11.0.0.0/8\"}}", false)]
    [InlineData("\"*\"", "{\"IpAddress\": {\"aws:SourceIp\": [\"10.0.0.0/8\", \"11.0.0.0/7\"]}}", true)]
    [InlineData("\"*\"", "{\"IpAddress\": {\"aws:SourceIp\": \"0.0.0.0/1\"}}", true)]
    [InlineData("\"*\"", "{\"IpAddress\": {\"aws:SourceIp\": \"2001:db8::/32\"}}", false)]
    [InlineData("\"*\"", "{\"IpAddress\": {\"aws:SourceIp\": \"2001::/31\"}}", true)]
    [InlineData("\"*\"", "{\"IpAddress\": {\"aws:SourceIp\": \"::/0\"}}", true)]
    [InlineData("\"*\"", "{\"NotIpAddress\": {\"aws:SourceIp\": \"10.0.0.0/32\"}}", true)]
    public void Only_what_fixes_the_callers_should_keep_a_policy_from_being_public(string principal, string condition, bool expected)
    {
        string allow = $$"""{"Sid": "it", "Effect": "Allow", "Principal": {{principal}}, "Action": "s3:ListBucket", "Resource": "*", "Condition": {{condition}}}""";
        string deny = """{"Effect": "Deny", "Principal": "*", "Action": "s3:*", "Resource": "*"}""";
        Assert.Equal(expected ? "it" : null, PublicPolicy.Find(PolicyCases.Document(PolicyKind.Bucket, $"{deny}, {allow}"))?.Sid);
        Assert.Equal(expected, PolicyCases.OfBucket($"{deny}, {allow}").IsPublic);
    }
}
