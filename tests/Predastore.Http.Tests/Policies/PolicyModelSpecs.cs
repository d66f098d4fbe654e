using System.Text;
using System.Text.Json.Nodes;
using CsCheck;
using Google.Protobuf;
using Predastore.Http.Policies;
using Predastore.Http.Sites;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Http.Tests.Policies;

/// <summary>Random policies and requests are decided as a literal reading of the rules decides them. A seed that fails is printed.</summary>
public sealed class PolicyModelSpecs(ITestOutputHelper output)
{
    private static readonly string[] Actions = ["s3:GetObject", "s3:PutObject", "s3:ListBucket", "s3:GetObjectAcl"];
    private static readonly string[] ActionPatterns = [.. Actions, "s3:Get*", "S3:*", "*", "s3:*Object", "s3:?etObject*"];
    private static readonly string[] Resources = ["arn:aws:s3:::b", "arn:aws:s3:::b/a", "arn:aws:s3:::b/bob/a", "arn:aws:s3:::b/*/a"];
    private static readonly string[] ResourcePatterns =
        ["*", "arn:aws:s3:::b", "arn:aws:s3:::b*", "arn:aws:s3:::b/*", "arn:aws:s3:::b/?", "arn:aws:s3:::b/${aws:username}/*", "arn:aws:s3:::b/${aws:PrincipalTag/team, 'bob'}/a", "arn:aws:s3:::b/${*}/a", "arn:aws:s3:::*/a*a"];

    private static readonly string[] Operators =
        ["StringEquals", "StringNotEquals", "StringEqualsIgnoreCase", "StringLike", "StringNotLike", "NumericLessThan", "NumericNotEquals", "Bool"];

    private static readonly string[] Keys = ["s3:prefix", "s3:max-keys", "aws:SecureTransport", "aws:TagKeys", "aws:username", "aws:PrincipalTag/team", "aws:PrincipalAccount"];
    private static readonly string[] Texts = ["", "a", "A", "bob", "b*", "?", "${aws:username}", "${aws:PrincipalTag/team}x", "${s3:prefix, 'a'}", "*"];

    private static readonly PolicyPrincipal[] Callers =
    [
        PolicyPrincipal.Anonymous, PolicyPrincipal.Root(PolicyCases.Home), PolicyPrincipal.Root(PolicyCases.Abroad), PolicyCases.Bob, PolicyCases.Session, PolicyCases.Stranger,
        PolicyCases.Bob with { Tags = new Dictionary<string, string> { ["team"] = "*" } }, PolicyCases.Session with { Tags = new Dictionary<string, string> { ["Team"] = "bob" } },
    ];

    private static readonly string[] Names =
        [.. Callers.Select(caller => caller.Arn).Where(arn => arn.Length > 0).Distinct(), PolicyCases.Session.RoleArn!, PolicyCases.Home, PolicyCases.Abroad, "*"];

    [Fact]
    public void Engine_should_decide_as_the_rules_say()
    {
        int allowed = 0, samples = 0;
        Gen.Int.Seeded().Sample(
            seed =>
            {
                ModelCase it = CaseOf(new Random(seed));
                bool expected = PolicyModel.IsAllowed(it);
                PolicyPrincipal caller = it.Caller with
                {
                    Policies = [.. it.Identity.Select(text => Compile(text, PolicyKind.Identity))],
                    Boundary = it.Boundary is null ? null : Compile(it.Boundary, PolicyKind.Identity),
                    SessionPolicies = it.Session is null ? null : [.. it.Session.Select(text => Compile(text, PolicyKind.Identity))],
                };
                var keys = new RequestKeys();
                foreach ((string key, string[] values) in it.Keys)
                    keys.Set(key, values);
                var request = new AccessRequest(caller, it.Action, it.Resource, keys);
                Decision decision = PolicyEngine.Decide(request, new AccessTarget { Owner = it.Owner, Acl = it.Acl, Policy = it.Bucket is null ? null : Compile(it.Bucket, PolicyKind.Bucket) });
                if (decision.IsAllowed != expected)
                    throw new InvalidOperationException($"The rules say {expected}, the engine says: {decision.Explain(request)} Missing {decision.Missing}\n{Describe(it)}");

                // What is named as the reason must say so itself.
                if (decision.Statement is { } statement && (statement.Effect == PolicyEffect.Allow) != decision.IsAllowed)
                    throw new InvalidOperationException($"{statement} is no reason: {decision.Explain(request)}");
                Interlocked.Increment(ref samples);
                if (expected)
                    Interlocked.Increment(ref allowed);
            },
            iter: 4_000, threads: 1);
        output.WriteLine($"{samples} requests, {allowed} allowed");
        Assert.InRange(allowed, samples / 10, samples * 9 / 10);
    }

    [Fact]
    public void Common_policy_of_a_rejoin_should_allow_only_what_both_texts_allow()
    {
        int allowed = 0;
        Gen.Int.Seeded().Sample(
            seed =>
            {
                var random = new Random(seed);
                bool isBucket = random.Next(2) == 0;
                JsonObject first = PolicyOf(random, isBucket), second = PolicyOf(random, isBucket);

                // The second text has statements of the first, some with one member changed.
                foreach (JsonObject statement in first["Statement"]!.AsArray().Select(one => one!.DeepClone().AsObject()))
                {
                    string member = OneOf(random, "Action", "Resource", "Condition", "none");
                    if (StatementOf(random, isBucket)[member] is { } other && !statement.ContainsKey("Not" + member))
                        statement[member] = other.DeepClone();
                    second["Statement"]!.AsArray().Add(statement);
                }

                PolicyKind kind = isBucket ? PolicyKind.Bucket : PolicyKind.Identity;
                ByteString ours = ByteString.CopyFromUtf8(first.ToJsonString());
                ByteString theirs = ByteString.CopyFromUtf8(second.ToJsonString());
                (ours, theirs) = random.Next(2) == 0 ? (ours, theirs) : (theirs, ours);
                ByteString common = CommonPolicy.Of(ours, theirs, kind);
                Assert.NotEqual(CommonPolicy.DenyAll(kind), common);
                Assert.Equal(common, CommonPolicy.Of(common, theirs, kind));
                for (int request = 0; request < 10; request++)
                {
                    ModelCase it = CaseOf(random);
                    bool Allows(ByteString text) => PolicyModel.IsAllowed(isBucket
                        ? it with { Bucket = text.IsEmpty ? null : text.ToStringUtf8() }
                        : it with { Identity = text.IsEmpty ? [] : [text.ToStringUtf8()] });
                    if (!Allows(common))
                        continue;
                    allowed += Allows(ByteString.Empty) ? 0 : 1;
                    Assert.True(Allows(ours) && Allows(theirs), $"{common.ToStringUtf8()}\n{first}\n{second}\n{Describe(it)}");
                }
            },
            iter: 1_000, threads: 1);
        Assert.InRange(allowed, 10, int.MaxValue);
    }

    private static Policy Compile(string text, PolicyKind kind) => Policy.Compile(PolicyDocument.Parse(Encoding.UTF8.GetBytes(text), kind), kind.ToString(), PolicyCases.Home);

    private static string Describe(ModelCase it)
        => $"{it.Caller.Arn} {it.Action} {it.Resource} of {it.Owner}, ACL {it.Acl}, {string.Join("; ", it.Keys.Select(key => $"{key.Key}={string.Join(',', key.Value)}"))}\n"
            + $"identity: {string.Join('\n', it.Identity)}\nboundary: {it.Boundary}\nsession: {(it.Session is null ? "" : string.Join('\n', it.Session))}\nbucket: {it.Bucket}";

    private static ModelCase CaseOf(Random random)
    {
        string policy(bool isBucket) => PolicyOf(random, isBucket).ToJsonString();
        var keys = new Dictionary<string, string[]>();
        if (random.Next(2) == 0)
            keys["s3:prefix"] = [OneOf(random, "", "a", "bob", "b*")];
        if (random.Next(2) == 0)
            keys["s3:max-keys"] = [OneOf(random, "1", "10", "x")];
        if (random.Next(2) == 0)
            keys["aws:securetransport"] = [OneOf(random, "true", "false")];
        if (random.Next(2) == 0)
            keys["aws:tagkeys"] = [.. Enumerable.Range(0, random.Next(3)).Select(_ => OneOf(random, "a", "A", "bob"))];
        return new ModelCase(
            OneOf(random, Callers),
            [.. Enumerable.Range(0, random.Next(3)).Select(_ => policy(false))],
            random.Next(4) == 0 ? policy(false) : null,
            random.Next(4) == 0 ? [.. Enumerable.Range(0, random.Next(3)).Select(_ => policy(false))] : null,
            random.Next(4) > 0 ? policy(true) : null,
            OneOf(random, PolicyCases.Home, PolicyCases.Home, PolicyCases.Abroad),
            OneOf(random, AclGrant.None, AclGrant.None, AclGrant.None, AclGrant.Account, AclGrant.Group),
            OneOf(random, Actions),
            OneOf(random, Resources),
            keys);
    }

    private static JsonObject PolicyOf(Random random, bool isBucket)
        => new() { ["Version"] = "2012-10-17", ["Statement"] = new JsonArray([.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => StatementOf(random, isBucket))]) };

    private static JsonObject StatementOf(Random random, bool isBucket)
    {
        bool isDeny = random.Next(5) == 0;
        var statement = new JsonObject
        {
            ["Effect"] = isDeny ? "Deny" : "Allow",
            [random.Next(6) == 0 ? "NotAction" : "Action"] = Some(random, ActionPatterns),
            [random.Next(6) == 0 ? "NotResource" : "Resource"] = Some(random, ResourcePatterns),
        };
        if (isBucket)
            statement[isDeny && random.Next(2) == 0 ? "NotPrincipal" : "Principal"] = random.Next(4) == 0 ? "*" : new JsonObject { ["AWS"] = Some(random, Names) };
        if (random.Next(3) == 0)
        {
            var conditions = new JsonObject();
            for (int count = random.Next(1, 3); count > 0; count--)
                Add(random, conditions);
            statement["Condition"] = conditions;
        }

        return statement;
    }

    private static void Add(Random random, JsonObject conditions)
    {
        string operation = OneOf(random, Operators);
        JsonNode values = operation.StartsWith("Numeric", StringComparison.Ordinal) ? Some(random, "1", "5", "10") : operation == "Bool" ? Some(random, "true", "false") : Some(random, Texts);
        string name = OneOf(random, "", "", "ForAllValues:", "ForAnyValue:") + operation + OneOf(random, "", "", "IfExists");
        if (random.Next(8) == 0)
            (name, values) = ("Null", OneOf(random, "true", "false"));
        conditions[name] = new JsonObject { [OneOf(random, Keys)] = values };
    }

    private static JsonNode Some(Random random, params string[] texts)
        => random.Next(2) == 0 ? OneOf(random, texts) : new JsonArray([.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => (JsonNode)OneOf(random, texts))]);

    private static T OneOf<T>(Random random, params T[] values) => values[random.Next(values.Length)];
}
