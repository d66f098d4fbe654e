using Predastore.Http.Admin.Reviews;
using Predastore.Http.Auth;
using Predastore.Http.Tests.Iam;
using Predastore.Http.Tests.Rights.Draws;
using Predastore.Http.Tests.Wire;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Http.Tests.Reviews;

/// <summary>
/// Draws policies on every side, and sends real requests. None may be denied where the review says "yes" or names its prefix, and
/// none may be allowed where it says "no", or "only" for other prefixes.
/// </summary>
[Trait("Tier", "Full")]
public sealed class DrawnReviewSpecs(ITestOutputHelper output) : ReviewDoor
{
    private const int RoundsMin = 12, RoundsMax = 100, ChecksMin = 10;
    private const string Bucket = "draw-review";

    private static readonly string[] Keys = ["top", "ben/new", "ben/a/old", "ann/new", "ann/old"];

    private static readonly string[] Principals =
    [
        "111111111111", "222222222222", "arn:aws:iam::111111111111:user/ann", "arn:aws:iam::111111111111:user/ben",
        "arn:aws:iam::111111111111:role/worker", "arn:aws:iam::222222222222:user/guest",
    ];

    private readonly Dictionary<string, int> _checked = new() { ["yes"] = 0, ["no"] = 0, ["prefix"] = 0 };

    [Fact]
    public async Task Review_should_agree_with_real_requests()
    {
        int seed = Seeds.Next();
        var draw = new DrawnPolicies(new Random(seed));
        List<(string Name, AccessKey? Key)> callers = await CastAsync();
        for (int round = 0; round < RoundsMin || (round < RoundsMax && _checked.Values.Min() < ChecksMin); round++)
        {
            string scene = $"seed {seed}, round {round}:\n" + await DrawAsync(draw);
            List<CallerAccess> review = await CallersAsync(Bucket);
            foreach ((string name, AccessKey? key) in callers)
            {
                BucketPermissions? may = review.Find(one => one.Name == name)?.Permissions;
                if (name is "ann" or "ben")
                {
                    UserReview user = await ReviewAsync(ReviewActions.User, new(name));
                    Assert.Equivalent(may, user.Buckets.SingleOrDefault()?.Permissions);
                }

                await CompareAsync(key, may, $"{name}, {scene}");
            }
        }

        output.WriteLine(string.Join(", ", _checked));
        Assert.InRange(_checked.Values.Min(), ChecksMin, int.MaxValue);
    }

    private async Task<List<(string, AccessKey?)>> CastAsync()
    {
        await DoneAsync("PUT", $"/{Bucket}");
        AccessKey ann = await Iam.UserAsync("ann"), ben = await Iam.UserAsync("ben"), maker = await Iam.UserAsync("maker");
        await Iam.DoneAsync("TagUser", ("UserName", "ann"), ("Tags.member.1.Key", "team"), ("Tags.member.1.Value", "ben"));
        await Iam.DoneAsync("CreateGroup", ("GroupName", "staff"));
        await Iam.DoneAsync("AddUserToGroup", ("GroupName", "staff"), ("UserName", "ann"));
        AccessKey limited = KeyOf(await Iam.AdminAsync("AddKey", ("UserName", "ann"), ("MayWrite.member.1", $"{Bucket}/ben/")));
        await Iam.SendAsync(WireDoor.Other, "CreateUser", ("UserName", "guest"));
        IamReply guest = await Iam.SendAsync(WireDoor.Other, "CreateAccessKey", ("UserName", "guest"));
        await Iam.DoneAsync("CreateRole", ("RoleName", "worker"), ("AssumeRolePolicyDocument", Policy(
            "{'Effect': 'Allow', 'Action': 'sts:AssumeRole', 'Principal': {'AWS': 'arn:aws:iam::111111111111:user/maker'}}")));
        AccessKey session = Iam.Session(
            await Iam.SendAsync(maker, "AssumeRole", ("RoleArn", Principals[4]), ("RoleSessionName", "job")));
        return
        [
            ("anonymous", null), ("main", WireDoor.Main), ("other", WireDoor.Other), ("ann", ann), ("ben", ben),
            ("ben", Iam.Session(await Iam.SendAsync(ben, "GetSessionToken"))), (limited.Id, limited), ("worker", session),
            ("guest", new AccessKey(guest["AccessKeyId"], guest["SecretAccessKey"], WireDoor.Other.Account)),
        ];
    }

    private async Task<string> DrawAsync(DrawnPolicies draw)
    {
        await DoneAsync("DELETE", $"/{Bucket}?policy");
        string acl = draw.Of("private", "private", "private", "public-read", "public-read-write", "authenticated-read");
        await DoneAsync("PUT", $"/{Bucket}?acl", "", ("x-amz-acl", acl));
        foreach (string key in Keys)
            await DoneAsync("PUT", $"/{Bucket}/{key}", "x", ("x-amz-tagging", $"class={draw.Of("open", "closed")}"));
        List<string> scene = [acl];
        foreach ((string kind, string name) in (ValueTuple<string, string>[])
            [("User", "ann"), ("User", "ben"), ("Group", "staff"), ("Role", "worker"), ("User", "guest")])
        {
            string text = draw.OfIdentity(percentWide: 30);
            IamReply put = await Iam.SendAsync(name == "guest" ? WireDoor.Other : WireDoor.Main, $"Put{kind}Policy",
                ($"{kind}Name", name), ("PolicyName", "drawn"), ("PolicyDocument", text));
            Assert.True(put.Status == 200, put.Document.ToString());
            scene.Add($"{name}: {text}");
        }

        scene.Add(draw.OfBucket(Bucket, Principals));
        await DoneAsync("PUT", $"/{Bucket}?policy", scene[^1]);
        return string.Join('\n', scene);
    }

    // An allowed write fails its precondition, and an allowed deletion has no object, so each caller finds the same bucket.
    private async Task CompareAsync(AccessKey? caller, BucketPermissions? may, string scene)
    {
        await CheckAsync(may?.List, "", "GET", $"/{Bucket}");
        foreach (string key in Keys)
        {
            await CheckAsync(may?.List, key, "GET", $"/{Bucket}?prefix={Uri.EscapeDataString(key)}");
            await CheckAsync(may?.Read, key, "GET", $"/{Bucket}/{key}");
            if (may?.Read.Allowed is null or Permission.No)
                await CheckAsync(may?.Read, key, "GET", $"/{Bucket}/{key}?versionId=null");
            await CheckAsync(may?.Write, key, "PUT", $"/{Bucket}/{key}", ("If-None-Match", "*"));
            await CheckAsync(may?.Delete, $"none/{key}", "DELETE", $"/{Bucket}/none/{key}");
            await CheckAsync(may?.Delete, $"{key}-none", "DELETE", $"/{Bucket}/{key}-none");
        }

        await CheckAsync(may?.SetPolicy, "", "PUT", $"/{Bucket}?policy");

        async Task CheckAsync(Permission? said, string key, string method, string target, params (string, string)[] headers)
        {
            string? promise = said is null ? Permission.No
                : said.Allowed != Permission.Depends ? said.Allowed
                : said.Prefixes.Any(prefix => key.StartsWith(prefix, StringComparison.Ordinal)) ? "prefix"
                : said.OnlyPrefixes ? Permission.No
                : null;
            if (promise is null)
                return;
            RawAnswer answer = await (Call(caller, method, target) with
            {
                Headers = [.. headers, .. caller is null ? [] : Iam.Token(caller)],
            }).SendAsync();
            _checked[promise]++;
            Assert.True(
                answer.Status < 500 && answer.Code == "AccessDenied" == (promise == Permission.No),
                $"The review says {promise}, and {method} {target} got {answer.Status} {answer.Code}: {scene}");
        }
    }
}
