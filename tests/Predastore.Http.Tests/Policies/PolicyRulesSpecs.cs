using Predastore.Http.Policies;

namespace Predastore.Http.Tests.Policies;

/// <summary>What S3 and IAM refuse when a policy is saved.</summary>
public sealed class PolicyRulesSpecs
{
    [Theory]
    [InlineData("s3:GetObject", "arn:aws:s3:::reports/*")]
    [InlineData("S3:getobject", "arn:aws:s3:::reports/a/${aws:username}/*")]
    [InlineData("s3:ListBucket", "arn:aws:s3:::reports")]
    [InlineData("s3:ListBucket", "arn:aws:s3:::*")]
    [InlineData("s3:GetObject", "arn:aws:s3:::*/*")]
    [InlineData("s3:*", "arn:aws:s3:::rep*")]
    [InlineData("*", "*")]
    [InlineData("s3:PutObject", "*/x")]
    [InlineData("s3:GetObject", "arn:aws:s3:::${aws:PrincipalTag/bucket}/x")]
    [InlineData("s3:DeleteBucket*", "arn:aws:s3:::report?")]
    public void A_bucket_policy_should_take_what_concerns_its_bucket(string action, string resource) => Check(action, resource);

    [Theory]
    [InlineData("s3:GetObjects", "arn:aws:s3:::reports/*", "did you mean s3:GetObject?")]
    [InlineData("GetObject", "arn:aws:s3:::reports/*", "did you mean s3:GetObject?")]
    [InlineData("ec2:RunInstances", "*", "not an action on a bucket")]
    [InlineData("s3:ListAllMyBuckets", "*", "not an action on a bucket or its objects; move it to a policy of a user")]
    [InlineData("s3:GetObject", "arn:aws:s3:::other/*", "outside this bucket; write arn:aws:s3:::reports ")]
    [InlineData("s3:GetObject", "arn:aws:s3:::reports2/*", "outside this bucket")]
    [InlineData("s3:GetObject", "reports/*", "is not a resource")]
    [InlineData("s3:GetObject", "arn:aws:s3:::reports", "add the ARN with \"/*\"")]
    [InlineData("s3:ListBucket", "arn:aws:s3:::reports/*", "add the ARN without \"/*\"")]
    [InlineData("s3:GetObject", "arn:aws:${aws:username}:::reports/*", "variable before the fifth colon")]
    public void A_bucket_policy_that_would_do_nothing_should_be_refused(string action, string resource, string reason)
        => Assert.Contains(reason, Assert.Throws<PolicyException>(() => Check(action, resource)).Message);

    [Theory]
    [InlineData("s3:ListBucket", "s3:prefix", null)]
    [InlineData("s3:*", "s3:prefix", null)]
    [InlineData("s3:GetObject", "aws:SourceVpce", null)]
    [InlineData("s3:GetObject", "s3:ExistingObjectTag/a/b", null)]
    [InlineData("s3:PutObject", "s3:X-AMZ-ACL", null)]
    [InlineData("s3:GetObject", "s3:prefix", "No request for s3:GetObject has the condition key")]
    [InlineData("s3:Get*", "s3:x-amz-acl", "No request for s3:Get* has")]
    [InlineData("s3:GetObject", "s3:ExistingObjectTag", "no condition key")]
    [InlineData("s3:GetObject", "aws:SourceIp/x", "no condition key")]
    [InlineData("s3:GetObject", "aws:SourceAddress", "no condition key")]
    [InlineData("s3:GetObject", "ec2:Region", "no condition key")]
    public void A_bucket_policy_should_use_keys_that_its_actions_have(string action, string key, string? reason)
    {
        void check() => Check(action, "*", $$$"""{"StringLike": {"{{{key}}}": "x"}}""");
        if (reason is null)
            check();
        else
            Assert.Contains(reason, Assert.Throws<PolicyException>(check).Message);
    }

    [Fact]
    public void Each_action_should_have_a_resource_and_the_keys_of_its_statement()
    {
        Check("s3:GetObject\", \"s3:ListBucket", "arn:aws:s3:::reports\", \"arn:aws:s3:::reports/*");
        PolicyException error = Assert.Throws<PolicyException>(() => Check("s3:GetObject\", \"s3:ListBucket", "arn:aws:s3:::reports/*"));
        Assert.Contains("s3:ListBucket applies to the bucket", error.Message);
        error = Assert.Throws<PolicyException>(() => Check("s3:ListBucket\", \"s3:GetObject", "*", """{"StringEquals": {"s3:prefix": "x"}}"""));
        Assert.Contains("No request for s3:GetObject", error.Message);
    }

    [Theory]
    [InlineData("ec2:Run*", "*", "Ab1", null)]
    [InlineData("admin:*", "arn:aws:s3:::*", "", null)]
    [InlineData("s3:*", "arn:aws:s3:::b/${aws:username}", "a", null)]
    [InlineData("s3", "*", "", "is not an action")]
    [InlineData("s3:Get:Object", "*", "", "is not an action")]
    [InlineData("s3:", "*", "", "is not an action")]
    [InlineData("s3:*", "b/*", "", "is not a resource")]
    [InlineData("s3:*", "arn:aws:s3:b", "", "is not a resource")]
    [InlineData("s3:*", "*", "not this", "letters and digits only")]
    public void A_policy_of_an_identity_should_be_what_IAM_takes(string action, string resource, string sid, string? reason)
    {
        PolicyDocument document = PolicyCases.Document(PolicyKind.Identity, $$"""{"Sid": "{{sid}}", "Effect": "Allow", "Action": "{{action}}", "Resource": "{{resource}}"}""");
        if (reason is null)
            PolicyRules.CheckIdentityPolicy(document);
        else
            Assert.Contains(reason, Assert.Throws<PolicyException>(() => PolicyRules.CheckIdentityPolicy(document)).Message);
    }

    [Theory]
    [InlineData("s3:ListBucket", "arn:aws:s3:::b/*", "add the ARN without \"/*\"")]
    [InlineData("s3:GetObject", "arn:aws:s3:::b", "add the ARN with \"/*\"")]
    [InlineData("s3:GetObjects", "*", "did you mean s3:GetObject?")]
    [InlineData("s3:*", "arn:aws:s3:::b/*", null)]
    [InlineData("s3:ListBucket", "arn:aws:s3:::b*", null)]
    [InlineData("s3:GetObject", "arn:aws:s3:::b*", null)]
    [InlineData("s3:ListBucket", "arn:aws:s3:::${aws:PrincipalTag/bucket}", null)]
    [InlineData("s3:ListAllMyBuckets", "*", null)]
    [InlineData("sns:Publish", "arn:aws:s3:::b", null)]
    [InlineData("admin:Info", "*", "no such admin action")]
    [InlineData("admin:Heal", "arn:aws:s3:::b", "the whole cluster; write \"Resource\": \"*\"")]
    public void What_a_policy_says_in_vain_should_be_found(string action, string resource, string? remark)
    {
        IReadOnlyList<PolicyRemark> found = PolicyRules.FindIdle(PolicyCases.Document(PolicyKind.Identity, PolicyCases.Statement("Allow", action, resource)));
        if (remark is null)
            Assert.Empty(found);
        else
            Assert.EndsWith(remark, Assert.Single(found).Text);
    }

    [Fact]
    public void A_trust_policy_should_be_about_assuming_the_role()
    {
        static PolicyDocument document(string action) => PolicyCases.Document(PolicyKind.Trust, $$$"""{"Effect": "Allow", "Principal": {"AWS": "111122223333"}, "Action": "{{{action}}}"}""");
        PolicyRules.CheckTrustPolicy(document("sts:AssumeRole"));
        Assert.Contains("must be an STS action", Assert.Throws<PolicyException>(() => PolicyRules.CheckTrustPolicy(document("s3:GetObject"))).Message);
    }

    private static void Check(string action, string resource, string condition = "{}")
        => PolicyRules.CheckBucketPolicy(
            PolicyCases.Document(PolicyKind.Bucket, $$"""{"Effect": "Allow", "Principal": "*", "Action": ["{{action}}"], "Resource": ["{{resource}}"], "Condition": {{condition}}}"""), PolicyCases.Bucket);
}
