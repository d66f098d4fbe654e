using Predastore.Http.Admin;
using Predastore.Http.Admin.Reviews;
using Predastore.Http.Auth;
using Predastore.Http.Tests.Minio;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Reviews;

/// <summary>Who can use a bucket, and what a user can do, in the cases that operators have.</summary>
public sealed class ReviewSpecs : ReviewDoor
{
    private const string All = "{'Effect': 'Allow', 'Action': 's3:*', 'Resource': '*'}";

    [Fact]
    public async Task Bucket_should_list_users_keys_roles_and_other_accounts()
    {
        await DoneAsync("PUT", "/photos");
        await Iam.AdminAsync("AddGroup", ("GroupName", "staff"), ("Policies.member.1", "AmazonS3ReadOnlyAccess"));
        await Iam.AdminAsync("AddUser", ("UserName", "ann"), ("Groups.member.1", "staff"), ("MayWrite.member.1", "photos/ann/"));
        await Iam.AdminAsync("AddUser", ("UserName", "bob"), ("MayWrite.member.1", "other"));
        AccessKey limited = KeyOf(await Iam.AdminAsync("AddKey", ("UserName", "ann"), ("MayRead.member.1", "photos/2026/")));
        AccessKey ofRoot = KeyOf(await Iam.AdminAsync("AddKey", ("MayWrite.member.1", "photos"), ("Description", "restic")));
        AccessKey off = KeyOf(await Iam.AdminAsync("AddKey"));
        await Iam.AdminAsync("SetKeyStatus", ("AccessKeyId", off.Id), ("Status", "Inactive"));
        await Iam.DoneAsync("CreateRole", ("RoleName", "ci"), ("AssumeRolePolicyDocument", Policy(
            "{'Effect': 'Allow', 'Action': 'sts:AssumeRole', 'Principal': {'AWS': 'arn:aws:iam::111111111111:user/bob'}}")));
        await DoneAsync("PUT", "/photos?policy", Policy("""
            {'Effect': 'Allow', 'Principal': {'AWS': '222222222222'}, 'Action': 's3:GetObject', 'Resource': 's3:::photos/*',
             'Condition': {'IpAddress': {'aws:SourceIp': '192.0.2.0/24'}}},
            {'Effect': 'Allow', 'Principal': {'AWS': 'arn:aws:sts::111111111111:assumed-role/ci/nightly'},
             'Action': 's3:PutObject', 'Resource': 's3:::photos/*'}
            """));

        List<CallerAccess> callers = await CallersAsync("photos");

        Assert.Equivalent(new Dictionary<string, string>
        {
            ["root main"] = "yes, yes, yes, yes, yes",
            ["user ann"] = "yes, yes, only ann/, only ann/, no",
            ["role ci/nightly"] = "no, no, yes, no, no",
            [$"key {limited.Id}"] = "only 2026/, only 2026/, no, no, no",
            [$"key {ofRoot.Id}"] = "yes, yes, yes, yes, no",
            ["root other"] = "no, depends, no, no, no",
        }, callers.ToDictionary(one => $"{one.Kind} {one.Name}", one => Words(one.Permissions)), strict: true);
        Assert.Contains("Statement 1 of policy AmazonS3ReadOnlyAccess (group staff) allows: list, read.", Of("ann").Reasons);
        Assert.Equal(
            "Statement 1 of the policy of photos allows: read, if IpAddress aws:sourceip 192.0.2.0/24.",
            Of("other").Reasons.Single());
        Assert.Contains("The policy of the key does not allow: write, delete.", Of(limited.Id).Reasons);
        Assert.Equal("restricted key of the root: restic", callers.Single(one => one.Name == ofRoot.Id).About);
        Assert.Equal("trusts arn:aws:iam::111111111111:user/bob", callers.Single(one => one.Kind == "role").About);
        Assert.Equal(
            ["arn:aws:iam::111111111111:role/ci"], (await ReviewAsync(ReviewActions.User, new("bob"))).Roles);

        BucketPermissions Of(string name) => callers.Single(one => one.Name == name).Permissions;
    }

    [Fact]
    public async Task Prefixes_and_conditions_should_be_told_apart()
    {
        const string Read = "'Action': 's3:GetObject*'", List = "'Action': 's3:ListBucket*', 'Resource': '*', 'Condition'";
        (string Statements, string Expected)[] cases =
        [
            ($"{{'Effect': 'Allow', {Read}, 'Resource': 's3:::photos/${{aws:username}}/*'}}", "no, only ann/"),
            ($"{{'Effect': 'Allow', {Read}, 'Resource': 's3:::photos/*.jpg'}}", "no, depends"),
            ($"{{'Effect': 'Allow', {Read}, 'Resource': ['s3:::photos/a/*', 's3:::photos/*.jpg']}}", "no, a/ and depends"),
            ($"{{'Effect': 'Allow', {Read}, 'Resource': ['s3:::photos/a/*', 's3:::photos/a/b/*']}}", "no, only a/"),
            ($"{All}, {{'Effect': 'Deny', {Read}, 'Resource': 's3:::photos/secret/*'}}", "yes, depends"),
            ($"{All}, {{'Effect': 'Deny', {Read}, 'NotResource': 's3:::photos/open/*'}}", "yes, only open/"),
            ($"{All}, {{'Effect': 'Deny', {Read}, 'Resource': 's3:::photos/*'}}", "yes, no"),
            ($"{All}, {{'Effect': 'Deny', {Read}, 'Resource': 's3:::other/*'}}", "yes, yes"),
            ($"{All}, {{'Effect': 'Deny', {List}: {{'Bool': {{'aws:SecureTransport': 'false'}}}}}}", "depends, yes"),
            ($"{All}, {{'Effect': 'Deny', {List}: {{'StringEquals': {{'aws:username': 'bob'}}}}}}", "yes, yes"),
            ($"{All}, {{'Effect': 'Deny', {List}: {{'StringNotLike': {{'s3:prefix': 'a/*'}}}}}}", "only a/, yes"),
            ($"{{'Effect': 'Allow', {List}: {{'StringLike': {{'s3:prefix': ['', 'a/*']}}}}}}", "a/ and depends, no"),
            ($"{{'Effect': 'Allow', {List}: {{'StringEquals': {{'s3:prefix': 'a/'}}}}}}", "depends, no"),
        ];
        await DoneAsync("PUT", "/photos");
        await Iam.UserAsync("ann");
        foreach ((string statements, string expected) in cases)
        {
            await Iam.DoneAsync("PutUserPolicy", ("UserName", "ann"), ("PolicyName", "p"),
                ("PolicyDocument", Policy(statements)));
            BucketPermissions may = (await ReviewAsync(ReviewActions.User, new("ann"))).Buckets.Single().Permissions;
            Assert.Equal((statements, expected), (statements, $"{Word(may.List)}, {Word(may.Read)}"));
        }
    }

    [Fact]
    public async Task Anonymous_callers_should_follow_the_acls_and_the_public_access_block()
    {
        await DoneAsync("PUT", "/photos");
        Assert.Null(await AnonymousWordsAsync());
        await DoneAsync("PUT", "/photos/cat", "meow", PublicRead);
        Assert.Equal(("no, depends, no, no, no", 200), (await AnonymousWordsAsync(), await AnonymousAsync("/photos/cat")));
        await DoneAsync("PUT", "/photos?acl", "", PublicRead);
        Assert.Equal(("yes, depends, no, no, no", 200), (await AnonymousWordsAsync(), await AnonymousAsync("/photos")));
        await DoneAsync("PUT", "/photos?publicAccessBlock", Block("IgnorePublicAcls"));
        Assert.Equal((null, 403), (await AnonymousWordsAsync(), await AnonymousAsync("/photos/cat")));

        async Task<string?> AnonymousWordsAsync()
            => (await CallersAsync("photos")).Find(one => one.Kind == "anonymous") is { } found ? Words(found.Permissions) : null;
    }

    [Theory]
    [InlineData("'Action': 's3:GetObject', 'Resource': '*'", "yes, depends, yes, yes, yes", "read by version ID")]
    [InlineData("'Action': 's3:GetObject', 'NotResource': 's3:::photos/a/*'", "yes, a/ and depends, yes, yes, yes", "by version")]
    [InlineData("'Action': 's3:ListBucket', 'Resource': '*'", "depends, yes, yes, yes, yes", "list versions")]
    [InlineData("'Action': 's3:DeleteObject', 'Resource': '*'", "yes, yes, yes, depends, yes", "delete by version ID")]
    [InlineData("'Action': 's3:PutBucketPolicy', 'Resource': '*'", "yes, yes, yes, yes, depends", "remove the policy")]
    public async Task Column_should_count_every_action_with_its_effect(string denied, string words, string reason)
    {
        await DoneAsync("PUT", "/photos");
        await Iam.UserAsync("ann");
        await Iam.DoneAsync("PutUserPolicy", ("UserName", "ann"), ("PolicyName", "p"),
            ("PolicyDocument", Policy($"{All}, {{'Effect': 'Deny', {denied}}}")));

        BucketPermissions may = (await CallersAsync("photos")).Single(one => one.Name == "ann").Permissions;

        Assert.Equal(words, Words(may));
        Assert.Contains(reason, string.Join(' ', may.Reasons));
    }

    [Theory]
    [InlineData("x-amz-acl", "authenticated-read", false, true)]
    [InlineData("x-amz-acl", "authenticated-read", true, false)]
    [InlineData("x-amz-grant-read", "emailAddress=other@example.com", false, true)]
    [InlineData("x-amz-grant-read", "emailAddress=other@example.com", true, true)]
    public async Task Object_acl_should_list_those_whom_it_admits(string header, string value, bool ignoresPublic, bool admits)
    {
        await DoneAsync("PUT", "/photos");
        await DoneAsync("PUT", "/photos/cat", "meow", (header, value));
        if (ignoresPublic)
            await DoneAsync("PUT", "/photos?publicAccessBlock", Block("IgnorePublicAcls"));

        IEnumerable<string> outsiders = (await CallersAsync("photos")).Where(one => one.Name != "main")
            .Select(one => $"{one.Name}: {Words(one.Permissions)}");

        Assert.Equal(admits ? ["other: no, depends, no, no, no"] : [], outsiders);
        Assert.Equal(admits ? 200 : 403, (await Call(WireDoor.Other, "GET", "/photos/cat").SendAsync()).Status);
    }

    [Fact]
    public async Task Caller_with_only_an_unusual_action_should_be_listed()
    {
        await DoneAsync("PUT", "/photos");
        await Iam.UserAsync("ann");
        await Iam.DoneAsync("PutUserPolicy", ("UserName", "ann"), ("PolicyName", "old"),
            ("PolicyDocument", Policy("{'Effect': 'Allow', 'Action': 's3:GetObjectTagging', 'Resource': '*'}")));

        BucketPermissions may = (await CallersAsync("photos")).Single(one => one.Kind == "user").Permissions;

        Assert.Equal(["s3:GetObjectTagging"], may.OtherActions);
        Assert.Equal(["Statement 1 of old of user ann allows: other actions."], may.Reasons);
    }

    [Fact]
    public async Task User_should_have_the_policies_of_groups_and_lose_all_when_disabled()
    {
        await DoneAsync("PUT", "/photos");
        await DoneAsync("PUT", "/salaries");
        await Iam.AdminAsync("AddGroup", ("GroupName", "staff"), ("MayWrite.member.1", "photos"));
        await Iam.AdminAsync(
            "AddUser", ("UserName", "ann"), ("Groups.member.1", "staff"), ("Policies.member.1", "ClusterMonitoring"));
        AccessKey key = KeyOf(await Iam.AdminAsync("AddKey", ("UserName", "ann"), ("MayRead.member.1", "photos")));

        UserReview ann = await ReviewAsync(ReviewActions.User, new("Ann"));

        Assert.Equal([new("ClusterMonitoring", false, null), new HeldPolicy("bucket-rights", true, "staff")], ann.Policies);
        Assert.Equal("photos: yes, yes, yes, yes, no", Buckets(ann));
        Assert.Equal((true, false), (ann.AdminActions.Contains("admin:ServerInfo"), ann.AdminActions.Contains("admin:Heal")));
        Assert.Equal((2, key.Id), (ann.Keys.Count, ann.Keys.Single(one => one.Restricted).Id));
        UserReview ofKey = await ReviewAsync(ReviewActions.User, new("ann", key.Id));
        Assert.Equal(("photos: yes, yes, no, no, no", 0), (Buckets(ofKey), ofKey.AdminActions.Count));

        await Door.McAsync("PUT set-group-status?status=disabled&group=staff");
        ann = await ReviewAsync(ReviewActions.User, new("ann"));
        Assert.Equal((true, "", 0), (ann.Disabled, Buckets(ann), ann.AdminActions.Count));

        static string Buckets(UserReview user)
            => string.Join("; ", user.Buckets.Select(one => $"{one.Name}: {Words(one.Permissions)}"));
    }

    [Fact]
    public async Task Pages_should_have_each_caller_and_bucket_once()
    {
        string[] names = [.. Enumerable.Range(10, 25).Select(number => $"name-{number}")];
        foreach (string name in names)
            await Iam.AdminAsync("AddUser", ("UserName", name), ("Policies.member.1", "AmazonS3ReadOnlyAccess"));
        foreach (string name in names[..3])
            await DoneAsync("PUT", $"/{name}");
        PageTime = TimeSpan.Zero;

        Assert.Equal(["main", .. names], (await CallersAsync(names[0])).Select(one => one.Name));
        UserReview page = await ReviewAsync(ReviewActions.User, new(names[0]));
        Assert.Equal((names[0], names[0]), (page.Buckets.Single().Name, page.Next));
        page = await ReviewAsync(ReviewActions.User, new(names[0], After: names[1]));
        Assert.Equal((names[2], null), (page.Buckets.Single().Name, page.Next));
    }

    [Fact]
    public async Task Unknown_names_should_be_refused()
    {
        await DoneAsync("PUT", "/photos");
        await Iam.UserAsync("ann");
        AccessKey ofBob = await Iam.UserAsync("bob");
        await RefusedAsync("no bucket none", ReviewAsync(ReviewActions.Bucket, new("none")));
        await RefusedAsync("unchanged value of next", ReviewAsync(ReviewActions.Bucket, new("photos", "x")));
        await RefusedAsync("no user eve", ReviewAsync(ReviewActions.User, new("eve")));
        await RefusedAsync("no user ann", ReviewAsync(ReviewActions.User, new("ann", Account: WireDoor.Other.Account.Id)));
        await RefusedAsync("no such access key", ReviewAsync(ReviewActions.User, new("ann", ofBob.Id)));

        static async Task RefusedAsync(string words, Task review)
            => Assert.Contains(words, (await Assert.ThrowsAsync<AdminException>(() => review)).Message, StringComparison.Ordinal);
    }
}
