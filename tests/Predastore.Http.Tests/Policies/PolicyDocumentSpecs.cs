using System.Text;
using Predastore.Http.Policies;

namespace Predastore.Http.Tests.Policies;

/// <summary>What is a policy, and what an error says of one that is none.</summary>
public sealed class PolicyDocumentSpecs
{
    private const string One = """{"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::b/*"}""";

    [Theory]
    [InlineData("""{"Version": "2012-10-17", "Statement": [ONE]}""")]
    [InlineData("""{"Version": "2008-10-17", "Id": "", "Statement": [ONE]}""")]
    [InlineData("""{"ID": "x", "Statement": ONE}""")]
    [InlineData("\uFEFF \r\n {\"Statement\": [ONE, ONE]}")]
    [InlineData("""{"Statement": {"Sid": "", "Effect": "Deny", "Principal": {"AWS": ["111122223333", "*"]}, "NotPrincipal": [], "Action": ["s3:*"], "NotAction": "", "NotResource": [], "Resource": ["*"], "Condition": {}}}""")]
    [InlineData("""{"Statement": {"Effect": "Deny", "NotPrincipal": {"AWS": "111122223333"}, "NotAction": "s3:Get*", "NotResource": "*", "Condition": {"Bool": {"aws:SecureTransport": false}, "NumericEquals": {"s3:max-keys": 5}}}}""")]
    public void What_clients_write_should_be_read(string text)
        => Assert.NotEmpty(PolicyDocument.Parse(Encoding.UTF8.GetBytes(text.Replace("ONE", One)), PolicyKind.Bucket).Statements);

    [Theory]
    [InlineData("", 1, 1, "empty")]
    [InlineData("[]", 1, 1, "A policy must be an object")]
    [InlineData("{\n  \"Statement\": [ONE],\n}", 3, 1, "not valid JSON")]
    [InlineData("{\"Statement\": ONE} x", 1, 112, "not valid JSON")]
    [InlineData("{\"Statement\": [ONE", 1, 111, "not valid JSON")]
    [InlineData("{\"Version\": \"2010-10-17\", \"Statement\": [ONE]}", 1, 13, "Version must be \"2012-10-17\"")]
    [InlineData("{\"Version\": 2012, \"Statement\": [ONE]}", 1, 13, "Version must be")]
    [InlineData("{\"Version\": \"2012-10-17\"}", 1, 1, "no Statement")]
    [InlineData("{\"Statement\": []}", 1, 15, "Statement is empty")]
    [InlineData("{\"Statement\": \"x\"}", 1, 15, "A statement must be an object; this is a string")]
    [InlineData("{\"Statements\": [ONE]}", 1, 2, "no element \"Statements\"")]
    [InlineData("{\"Id\": \"ü\",\n \"Id\": \"ü\", \"Statement\": ONE}", 2, 2, "\"Id\" appears twice")]
    [InlineData("{\"Statement\": {\"Effect\": \"Allow\",\n\n\t\"Effect\": \"Deny\"}}", 3, 2, "appears twice")]
    [InlineData("{\"Id\": \"\\uD800\", \"Statement\": ONE}", 1, 8, "half of a surrogate pair")]
    [InlineData("{\"Statement\": {\"Principal\": \"*\", \"Action\": \"s3:*\", \"Resource\": \"*\"}}", 1, 15, "no Effect")]
    [InlineData("{\"Statement\": {\"Effect\": \"allow\", \"Principal\": \"*\", \"Action\": \"s3:*\", \"Resource\": \"*\"}}", 1, 26, "Effect must be \"Allow\" or \"Deny\"")]
    [InlineData("{\"Statement\": {\"Effect\": \"Allow\", \"Principal\": \"*\", \"Resource\": \"*\"}}", 1, 15, "no Action")]
    [InlineData("{\"Statement\": {\"Effect\": \"Allow\", \"Principal\": \"*\", \"Action\": \"s3:*\"}}", 1, 15, "no Resource")]
    [InlineData("{\"Statement\": {\"Effect\": \"Allow\", \"Action\": \"s3:*\", \"Resource\": \"*\"}}", 1, 15, "no Principal")]
    [InlineData("{\"Statement\": {\"Effect\": \"Allow\", \"Principal\": \"*\", \"Action\": [\"s3:*\", 5], \"Resource\": \"*\"}}", 1, 72, "Action must be a string or a list of strings; this is a number")]
    [InlineData("{\"Statement\": {\"Effect\": \"Allow\", \"Principal\": \"*\", \"Action\": [], \"Resource\": \"*\"}}", 1, 63, "Action is empty")]
    [InlineData("{\"Statement\": {\"Effect\": \"Allow\", \"Principal\": \"*\", \"Action\": \"s3:*\", \"NotAction\": \"s3:Get*\", \"Resource\": \"*\"}}", 1, 15, "has Action and NotAction")]
    [InlineData("{\"Statement\": {\"Effect\": \"Allow\", \"NotPrincipal\": \"*\", \"Action\": \"s3:*\", \"Resource\": \"*\"}}", 1, 51, "NotPrincipal with Allow")]
    [InlineData("{\"Statement\": {\"Effect\": \"Allow\", \"Principal\": \"bob\", \"Action\": \"s3:*\", \"Resource\": \"*\"}}", 1, 48, "Principal must be \"*\" or an object")]
    [InlineData("{\"Statement\": {\"Effect\": \"Allow\", \"Principal\": {\"AWS\": \"arn:aws:iam::111122223333:user/*\"}, \"Action\": \"s3:*\", \"Resource\": \"*\"}}", 1, 56, "wildcards inside one are not allowed")]
    [InlineData("{\"Statement\": {\"Effect\": \"Allow\", \"Principal\": {\"AWS\": \"arn:aws:iam::111122223333:group/g\"}, \"Action\": \"s3:*\", \"Resource\": \"*\"}}", 1, 56, "name its users")]
    [InlineData("{\"Statement\": {\"Effect\": \"Allow\", \"Principal\": {\"User\": \"bob\"}, \"Action\": \"s3:*\", \"Resource\": \"*\"}}", 1, 57, "\"User\" is not a type of principal")]
    public void An_error_should_say_where_and_why(string text, int line, int column, string reason)
    {
        text = text.Replace("ONE", One);
        PolicyException error = Assert.Throws<PolicyException>(() => PolicyDocument.Parse(Encoding.UTF8.GetBytes(text), PolicyKind.Bucket));
        Assert.Contains(reason, error.Message);
        Assert.Equal(new TextPlace(line, column), error.Place);
        Assert.EndsWith($"(line {line}, column {column})", error.Message);
        Assert.Equal(("MalformedPolicy", 400), (error.Code, error.Status));
    }

    [Fact]
    public void Only_a_bucket_policy_should_have_one_Sid_twice()
    {
        static byte[] Twice(string statement) => Encoding.UTF8.GetBytes($"{{\"Statement\": [{{\"Sid\": \"a\", {statement[1..]}, {{\"Sid\": \"a\", {statement[1..]}]}}");

        Assert.Null(Record.Exception(() => PolicyDocument.Parse(Twice(One), PolicyKind.Bucket)));
        PolicyException error = Assert.Throws<PolicyException>(
            () => PolicyDocument.Parse(Twice("""{"Effect": "Allow", "Action": "s3:*", "Resource": "*"}"""), PolicyKind.Identity));
        Assert.Contains("Two statements have the Sid \"a\"", error.Message);
    }

    [Theory]
    [InlineData("""{"StringEqual": {"aws:username": "x"}}""", "did you mean")]
    [InlineData("""{"stringEquals": {"aws:username": "x"}}""", "did you mean StringEquals?")]
    [InlineData("""{"NullIfExists": {"aws:username": "true"}}""", "Null has no prefix and no IfExists")]
    [InlineData("""{"ForAnyValue:Null": {"aws:username": "true"}}""", "Null has no prefix")]
    [InlineData("""{"ForSomeValues:StringEquals": {"aws:username": "x"}}""", "ForAnyValue: first")]
    [InlineData("""{"StringEquals": {"username": "x"}}""", "must begin with a service")]
    [InlineData("""{"StringEquals": {"aws:username": []}}""", "aws:username is empty")]
    [InlineData("""{"StringEquals": {"aws:username": null}}""", "this is null")]
    [InlineData("""{"StringEquals": {"aws:username": {"a": "b"}}}""", "this is an object")]
    [InlineData("""{"StringEquals": "x"}""", "StringEquals must be an object")]
    [InlineData("""{"NumericEquals": {"s3:max-keys": "ten"}}""", "\"ten\" is not a number")]
    [InlineData("""{"DateLessThan": {"aws:CurrentTime": "31.1.2026"}}""", "is not a date")]
    [InlineData("""{"Bool": {"aws:SecureTransport": "yes"}}""", "must be \"true\" or \"false\"")]
    [InlineData("""{"BinaryEquals": {"x:y": "?"}}""", "is not base64")]
    [InlineData("""{"IpAddress": {"aws:SourceIp": "10.0.0/8"}}""", "is not an IP address")]
    [InlineData("""{"IpAddress": {"aws:SourceIp": "10.0.0.0/33"}}""", "is not an IP address")]
    [InlineData("""{"ArnLike": {"aws:SourceArn": "arn:aws:s3"}}""", "is not an ARN")]
    [InlineData("""{"StringLike": {"s3:prefix": "${aws:username"}}""", "has no closing brace")]
    [InlineData("""{"StringLike": {"s3:prefix": "${user}"}}""", "is not a variable")]
    [InlineData("""{"StringLike": {"s3:prefix": "${aws:username, x}"}}""", "must be in single quotes")]
    public void A_condition_that_cannot_be_compared_should_be_refused(string condition, string reason)
    {
        PolicyException error = Assert.Throws<PolicyException>(() => PolicyCases.Document(PolicyKind.Identity, PolicyCases.Statement("Allow", "s3:*", "*", condition)));
        Assert.Contains(reason, error.Message);
        Assert.Equal("MalformedPolicyDocument", error.Code);
    }

    [Theory]
    [InlineData(PolicyKind.Identity, """{"Effect": "Allow", "Principal": "*", "Action": "s3:*", "Resource": "*"}""", "no Principal")]
    [InlineData(PolicyKind.Trust, """{"Effect": "Allow", "Principal": "*", "Action": "sts:AssumeRole", "Resource": "*"}""", "no Resource")]
    [InlineData(PolicyKind.Trust, """{"Effect": "Deny", "NotPrincipal": "*", "Action": "sts:AssumeRole"}""", "cannot have NotPrincipal")]
    public void Elements_that_do_not_belong_to_the_kind_should_be_refused(PolicyKind kind, string statement, string reason)
        => Assert.Contains(reason, Assert.Throws<PolicyException>(() => PolicyCases.Document(kind, statement)).Message);

    [Fact]
    public void Size_should_count_without_white_space()
    {
        string long1 = new('x', PolicyText.SizeMax - One.Count(one => one != ' ') - 22);
        string text = $$"""{"Id": "{{long1}}", "Statement": {{One}}}""";
        PolicyDocument.Parse(Encoding.UTF8.GetBytes(text + new string(' ', 40_000)), PolicyKind.Bucket);
        PolicyException error = Assert.Throws<PolicyException>(() => PolicyDocument.Parse(Encoding.UTF8.GetBytes(text.Replace("xx\"", "xxx\"")), PolicyKind.Bucket));
        Assert.Equal((PolicyFault.TooLarge, "PolicyTooLarge", 400), (error.Fault, error.Code, error.Status));
        error = Assert.Throws<PolicyException>(() => PolicyDocument.Parse(Encoding.UTF8.GetBytes(text + new string(' ', 80_000)), PolicyKind.Identity));
        Assert.Equal((PolicyFault.TooLarge, "LimitExceeded", 409), (error.Fault, error.Code, error.Status));
    }

    [Fact]
    public void Bytes_that_are_no_text_should_be_refused_where_they_stand()
    {
        byte[] text = [.. Encoding.UTF8.GetBytes("{\n\"Id\": \"ü"), 0xC3, .. "\"}"u8];
        PolicyException error = Assert.Throws<PolicyException>(() => PolicyDocument.Parse(text, PolicyKind.Bucket));
        Assert.Equal(new TextPlace(2, 9), error.Place);
    }

    [Fact]
    public void Users_and_roles_that_are_named_should_be_listed_once()
    {
        PolicyDocument document = PolicyCases.Document(PolicyKind.Bucket, """
            {"Effect": "Allow", "Principal": {"AWS": ["arn:aws:iam::111122223333:user/bob", "arn:aws:iam::111122223333:root", "*"]}, "Action": "s3:*", "Resource": "*"},
            {"Effect": "Deny", "NotPrincipal": {"AWS": ["arn:aws:iam::111122223333:user/bob", "arn:aws:iam:::role/x"], "Service": "a.b"}, "Action": "s3:*", "Resource": "*"}
            """);
        Assert.Equal(["arn:aws:iam::111122223333:user/bob", "arn:aws:iam:::role/x"], document.NamedPrincipals);
    }
}
