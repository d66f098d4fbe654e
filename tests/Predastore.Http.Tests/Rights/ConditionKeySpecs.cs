using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Policies;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Settings;
using Predastore.Http.Tests.Iam;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Rights;

/// <summary>Walks the list of condition keys. Each one has its value in some request, or gets a warning.</summary>
public sealed class ConditionKeySpecs(IamDoor door) : IClassFixture<IamDoor>
{
    private const string Account = "111111111111";
    private const string Tags = "<Tag><Key>k</Key><Value>v</Value></Tag>";
    private static readonly string Until = DateTime.UtcNow.AddDays(5)
        .ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
    private static readonly string Yesterday = DateTime.UtcNow.AddDays(-1)
        .ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    // Only the service that writes access logs has these.
    private static readonly Dictionary<string, string> OfLogs = new()
    {
        ["aws:sourcearn"] = "arn:aws:s3:::source", ["aws:sourceaccount"] = Account, ["aws:sourceowner"] = Account,
        ["aws:principalservicename"] = "logging.s3.amazonaws.com", ["aws:principalservicenameslist"] = "logging.s3.amazonaws.com",
    };

    private static readonly string[] NeverHere =
    [
        "aws:calledvia", "aws:calledviafirst", "aws:calledvialast", "aws:ec2instancesourceprivateipv4",
        "aws:ec2instancesourcevpc", "aws:multifactorauthage", "aws:principalorgid", "aws:principalorgpaths", "aws:resourceorgid",
        "aws:resourceorgpaths", "aws:sourceorgid", "aws:sourceorgpaths", "aws:sourcevpc", "aws:sourcevpcarn", "aws:sourcevpce",
        "aws:vpceaccount", "aws:vpceorgid", "aws:vpceorgpaths", "aws:vpcsourceip", "s3:accessgrantsinstancearn",
        "s3:accesspointnetworkorigin", "s3:dataaccesspointaccount", "s3:dataaccesspointarn",
    ];

    private enum Who
    {
        User,
        Session,
        WebSession,
    }

    [Fact]
    public async Task Every_key_should_have_its_value_in_the_policy_of_a_caller()
    {
        await using FakeProvider login = await FakeProvider.StartAsync();
        Dictionary<Who, (AccessKey Key, string? Token)> callers = await CallersAsync(login);
        string locked = $"<CreateBucketConfiguration><Tags>{Tags}</Tags></CreateBucketConfiguration>";
        await OwnerAsync(Call("PUT", "/walk", locked, ("x-amz-bucket-object-lock-enabled", "true")));
        string version = (await OwnerAsync(Call("PUT", "/walk/k", "x", ("x-amz-tagging", "k=v")))).Headers["x-amz-version-id"];
        Case[] cases = Cases(version, login.Name);
        Assert.Equal(
            S3ConditionKeys.All.Order(),
            cases.Select(
                one => one.Key.ToLowerInvariant().Split('/') is [var family, _] ? family + "/" : one.Key.ToLowerInvariant())
                .Concat(OfLogs.Keys).Concat(NeverHere).Order());

        var wrong = new List<string>();
        foreach (Case one in cases)
        {
            // With a value, the first policy denies. Without one, the second does.
            if (!await IsDeniedAsync(one, one.Operator, one.Value) || await IsDeniedAsync(one, "Null", "true"))
                wrong.Add(one.Key);
        }

        Assert.Empty(wrong);

        async Task<bool> IsDeniedAsync(Case one, string operation, string value)
        {
            string policy = $$"""
                {"Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"},
                 {"Effect": "Deny", "Action": "{{one.Action}}", "Resource": "*", "Condition": {"{{operation}}": {"{{one.Key}}": "{{value}}"} } }]}
                """;
            string holder = one.Caller == Who.User ? "User" : "Role";
            await door.DoneAsync(
                $"Put{holder}Policy", ($"{holder}Name", "walker"), ("PolicyName", "p"), ("PolicyDocument", policy));
            (AccessKey key, string? token) = callers[one.Caller];
            S3Call call = one.Call with { Key = key,
                Headers = token is null ? one.Call.Headers : [.. one.Call.Headers, ("x-amz-security-token", token)] };
            if (!one.OverTls)
                return (await call.SendAsync()).Status == 403;
            using HttpClient client = door.Door.Client();
            using HttpRequestMessage request = (call with { Host = door.Door.Https.Authority }).ToMessage(HttpVersion.Version11);
            using HttpResponseMessage answer = await client.SendAsync(request);
            return answer.StatusCode == HttpStatusCode.Forbidden;
        }
    }

    [Theory]
    [InlineData("if-none-match", "*", "\"abc\"")]
    [InlineData("if-match", "\"abc\"", ",")]
    public async Task Policy_that_requires_a_condition_should_allow_no_blind_overwrite(string name, string real, string empty)
    {
        AccessKey user = await door.UserAsync(name);
        await door.DoneAsync("PutUserPolicy", ("UserName", name), ("PolicyName", "p"), ("PolicyDocument", $$"""
            {"Statement": [{"Effect": "Allow", "Action": "s3:*", "Resource": "arn:aws:s3:::{{name}}/tmp"},
             {"Effect": "Allow", "Action": "s3:PutObject", "Resource": "*", "Condition": {"Null": {"s3:{{name}}": "false"} } }]}
            """));
        await OwnerAsync(Call("PUT", $"/{name}"));
        await OwnerAsync(Call("PUT", $"/{name}/k", "original"));
        await OwnerAsync(Call("PUT", $"/{name}/tmp", "other"));
        S3Call[] writes =
        [
            Call("PUT", $"/{name}/k", "other"), Call("PUT", $"/{name}/k", "", ("x-amz-copy-source", $"/{name}/tmp")),
            Call("PUT", $"/{name}/k?renameObject", "", ("x-amz-rename-source", $"/{name}/tmp")),
        ];

        foreach (S3Call write in writes)
        {
            Assert.Equal(412, await StatusAsync(write, real));

            // RenameObject refuses an empty list as malformed.
            Assert.InRange(await StatusAsync(write, empty), 400, 403);
        }

        Assert.Equal("original", (await OwnerAsync(Call("GET", $"/{name}/k"))).Body);

        async Task<int> StatusAsync(S3Call call, string value)
            => (await (call with { Key = user, Headers = [.. call.Headers, (name, value)] }).SendAsync()).Status;
    }

    [Fact]
    public void Keys_of_the_log_service_should_have_their_values()
    {
        Assert.All(OfLogs, key => Assert.Equal([false, true], [Hinders(key.Key, key.Value), Hinders(key.Key, "other")]));

        static bool Hinders(string key, string value)
        {
            string policy = $$"""
                {"Statement": {"Effect": "Allow", "Principal": {"Service": "logging.s3.amazonaws.com"}, "Action": "s3:PutObject",
                 "Resource": "arn:aws:s3:::logs/*", "Condition": {"StringEquals": {"{{key}}": "{{value}}"} } } }
                """;
            var target = new BucketRow { Name = "logs", Owner = Account,
                Documents = { ["policy"] = Google.Protobuf.ByteString.CopyFromUtf8(policy) } };
            return LogRights.Hindrance(
                new BucketRow { Name = "source" }, WireDoor.Main.Account, target, BucketRules.Read(target), "a") is not null;
        }
    }

    [Fact]
    public async Task Policy_with_a_key_that_never_has_a_value_should_be_stored_and_get_a_warning()
    {
        await OwnerAsync(Call("PUT", "/idle"));
        foreach (string key in S3ConditionKeys.All.Select(key => key.EndsWith('/') ? key + "k" : key))
        {
            string policy = $$"""
                {"Statement": {"Effect": "Allow", "Principal": {"AWS": "{{Account}}"}, "Action": "s3:*",
                 "Resource": "*", "Condition": {"StringEquals": {"{{key}}": "x"} } } }
                """;
            await OwnerAsync(Call("PUT", "/idle?policy", policy));
            IEnumerable<string> remarks = PolicyRules.FindIdle(
                PolicyDocument.Parse(Encoding.UTF8.GetBytes(policy), PolicyKind.Bucket)).Select(one => one.Text);
            string warning = $"The condition key {key} in statement 1 never has a value, because Predastore does not support it. "
                + "So the statement never applies";
            Assert.Equal(NeverHere.Contains(key) ? [warning] : [], remarks);
        }
    }

    [Theory]
    [InlineData("s3:GetObject", "StringEquals", "s3:prefix",
        "no request for these actions has it. So the statement never applies")]
    [InlineData("s3:*", "StringNotEquals", "aws:SourceVpce", "Predastore does not support it. So the condition is always true")]
    [InlineData("s3:*", "StringEquals", "s3:no-such-key", "Predastore does not support it")]
    [InlineData("iam:*", "StringEquals", "iam:PassedToService", "Predastore does not support it")]
    [InlineData("s3:*", "StringEquals", "jwt:groups", "Predastore does not support it")]
    [InlineData("s3:Get*", "StringEquals", "s3:ExistingObjectTag/k", null)]
    [InlineData("iam:*", "StringEquals", "iam:PolicyARN", null)]
    [InlineData("s3:*", "StringEquals", "login.example.org/realms/staff:sub", null)]
    public void Warning_for_the_policy_of_a_user_should_name_the_cause(string action, string operation, string key, string? cause)
    {
        string policy = $$"""{"Statement": {"Effect": "Deny", "Action": "{{action}}", "Resource": "*", "Condition": {"{{operation}}": {"{{key}}": "x"} } } }""";
        IReadOnlyList<PolicyRemark> remarks = PolicyRules.FindIdle(
            PolicyDocument.Parse(Encoding.UTF8.GetBytes(policy), PolicyKind.Identity));
        if (cause is null)
            Assert.Empty(remarks);
        else
            Assert.Contains(cause, Assert.Single(remarks).Text, StringComparison.Ordinal);
    }

    private Case[] Cases(string version, string provider)
    {
        S3Call get = Call("GET", "/walk/k"), list = Call("GET", "/walk?prefix=a&delimiter=b&max-keys=7");
        S3Call create = Call("PUT", "/walk",
            $"<CreateBucketConfiguration><LocationConstraint>{WireDoor.Region}</LocationConstraint><Tags>{Tags}</Tags>"
            + "</CreateBucketConfiguration>", ("x-amz-object-ownership", "ObjectWriter"));
        S3Call retain = Put(("x-amz-object-lock-mode", "GOVERNANCE"), ("x-amz-object-lock-retain-until-date", Until));
        S3Call copy = Call("PUT", "/walk/new", "", ("x-amz-copy-source", "/walk/k"), ("x-amz-metadata-directive", "REPLACE"));
        return
        [
            Read("aws:CurrentTime", Yesterday, "DateGreaterThan"), Read("aws:EpochTime", "1700000000", "NumericGreaterThan"),
            Read("aws:PrincipalAccount", Account), Read("aws:PrincipalArn", $"arn:aws:iam::{Account}:user/walker"),
            Read("aws:PrincipalIsAWSService", "false"), Read("aws:PrincipalTag/k", "v"), Read("aws:PrincipalType", "User"),
            Read("aws:RequestedRegion", WireDoor.Region), Read("aws:ResourceAccount", Account), Read("aws:ResourceTag/k", "v"),
            Read("aws:SecureTransport", "false"), Read("aws:SourceIp", "127.0.0.1/32", "IpAddress"),
            Read("aws:userid", "AIDA*", "StringLike"),
            Read("aws:username", "walker"), Read("aws:ViaAWSService", "false"),
            new("aws:Referer", "https://app.test/", get with { Headers = [("Referer", "https://app.test/")] }),
            new("aws:UserAgent", "walk/1", get with { Headers = [("User-Agent", "walk/1")] }),
            new("aws:RequestTag/k", "v", create), new("aws:TagKeys", "k", create) { Action = "s3:CreateBucket" },
            Read("aws:MultiFactorAuthPresent", "false") with { Caller = Who.Session },
            Read("aws:SourceIdentity", "job-7") with { Caller = Who.Session },
            Read("aws:TokenIssueTime", Yesterday, "DateGreaterThan") with { Caller = Who.Session },
            Read("aws:FederatedProvider", $"*{provider}", "StringLike") with { Caller = Who.WebSession },
            Read("s3:authType", "REST-HEADER"), Read("s3:signatureAge", "600000", "NumericLessThan"),
            Read("s3:signatureversion", "AWS4-HMAC-SHA256"),
            Read("s3:TlsVersion", "1.1", "NumericGreaterThan") with { OverTls = true }, Read("s3:ResourceAccount", Account),
            Read("s3:BucketTag/k", "v"), Read("s3:ExistingObjectTag/k", "v"),
            new("s3:x-amz-content-sha256", "UNSIGNED-PAYLOAD", get with { Proof = Proof.Query }),
            new("s3:VersionId", version, Call("GET", $"/walk/k?versionId={version}")),
            new("s3:prefix", "a", list), new("s3:delimiter", "b", list), new("s3:max-keys", "7", list),
            new("s3:LocationConstraint", WireDoor.Region, create) { Action = "s3:CreateBucket" },
            new("s3:x-amz-object-ownership", "ObjectWriter", create) { Action = "s3:CreateBucket" },
            Write("s3:x-amz-copy-source", "walk/k", copy), Write("s3:x-amz-metadata-directive", "REPLACE", copy),
            Write("s3:RequestObjectTag/k", "v", Put(("x-amz-tagging", "k=v"))),
            Write("s3:RequestObjectTagKeys", "k", Put(("x-amz-tagging", "k=v"))),
            Write("s3:object-lock-mode", "GOVERNANCE", retain), Write("s3:object-lock-remaining-retention-days", "5", retain),
            Write("s3:object-lock-retain-until-date", Until, retain) with { Operator = "DateEquals" },
            Write("s3:object-lock-legal-hold", "OFF", Put(("x-amz-object-lock-legal-hold", "OFF"))),
            Write("s3:if-match", "e", Put(("If-Match", "e"))), Write("s3:if-none-match", "*", Put(("If-None-Match", "*"))),
            Write("s3:ObjectCreationOperation", "true", Put()),
            Header("x-amz-acl", "private"), Header("x-amz-storage-class", "STANDARD_IA"),
            Header("x-amz-website-redirect-location", "/a"),
            Header("x-amz-server-side-encryption", "AES256"), Header("x-amz-server-side-encryption-aws-kms-key-id", "one"),
            Header("x-amz-server-side-encryption-customer-algorithm", "AES256"),
            .. ((string[])["full-control", "read", "read-acp", "write", "write-acp"])
                .Select(grant => Header($"x-amz-grant-{grant}", $"id={new string('2', 64)}")),
        ];

        Case Read(string key, string value, string operation = "StringEquals") => new(key, value, get) { Operator = operation };

        static Case Write(string key, string value, S3Call call) => new(key, value, call) { Action = "s3:PutObject" };

        Case Header(string name, string value) => Write($"s3:{name}", value, Put((name, value)));

        S3Call Put(params (string, string)[] headers) => Call("PUT", "/walk/new", "x", headers);
    }

    private async Task<Dictionary<Who, (AccessKey, string?)>> CallersAsync(FakeProvider login)
    {
        AccessKey user = await door.UserAsync("walker");
        await door.DoneAsync("TagUser", ("UserName", "walker"), ("Tags.member.1.Key", "k"), ("Tags.member.1.Value", "v"));
        IamReply provider = await door.DoneAsync(
            "CreateOpenIDConnectProvider", ("Url", login.Issuer), ("ClientIDList.member.1", "build"));
        string trust = $$"""
            {"Statement": {"Effect": "Allow", "Action": "sts:*", "Principal": {"AWS": "{{Account}}", "Federated": "{{provider["OpenIDConnectProviderArn"]}}"} } }
            """;
        IamReply made = await door.DoneAsync("CreateRole", ("RoleName", "walker"), ("AssumeRolePolicyDocument", trust));
        (string, string)[] role = [("RoleArn", made["Arn"]), ("RoleSessionName", "job")];
        IamReply session = await door.DoneAsync("AssumeRole", [.. role, ("SourceIdentity", "job-7")]);
        IamReply web = await door.DoneAsync("AssumeRoleWithWebIdentity", [.. role, ("WebIdentityToken", login.Token())]);
        return new()
        {
            [Who.User] = (user, null),
            [Who.Session] = (door.Session(session), session["SessionToken"]),
            [Who.WebSession] = (door.Session(web), web["SessionToken"]),
        };
    }

    private S3Call Call(string method, string target, string body = "", params (string, string)[] headers)
    {
        string[] parts = target.Split('?');
        byte[] bytes = Encoding.UTF8.GetBytes(body);
        return door.Door.Call(method, parts[0], bytes) with
        {
            Query = parts.Length > 1 ? parts[1].Split('&') : [],
            Headers = body.Length == 0
                ? headers
                : [.. headers, ("x-amz-checksum-sha256", Convert.ToBase64String(SHA256.HashData(bytes)))],
        };
    }

    private static Task<RawAnswer> OwnerAsync(S3Call call) => call.DoneAsync();

    private sealed record Case(string Key, string Value, S3Call Call)
    {
        public string Operator { get; init; } = "StringEquals";

        public string Action { get; init; } = "s3:*";

        public Who Caller { get; init; }

        public bool OverTls { get; init; }
    }
}
