using Predastore.Http.Policies;
using static Predastore.Http.Tests.Policies.PolicyCases;

namespace Predastore.Http.Tests.Policies;

/// <summary>Who gets in, and what the answer names as the reason.</summary>
public sealed class PolicyEngineSpecs
{
    private const string Everybody = "\"*\"";

    private static readonly Policy Reader = IdentityPolicy(Statement("Allow", "s3:Get*", "arn:aws:s3:::reports/*"), "reader");

    private static readonly Policy Nothing = IdentityPolicy(Statement("Allow", "s3:ListBucket", "*"), "nothing");

    private static readonly PolicyPrincipal Root = PolicyPrincipal.Root(Home);

    [Theory]
    [InlineData("\"*\"", DecisionReason.ResourcePolicy)]
    [InlineData("{\"AWS\": \"arn:aws:iam::111122223333:user/bob\"}", DecisionReason.ResourcePolicy)]
    [InlineData("{\"AWS\": \"arn:aws:iam:::user/bob\"}", DecisionReason.ResourcePolicy)]
    [InlineData("{\"AWS\": \"AIDABOBBOBBOBBOBBOB22\"}", DecisionReason.ResourcePolicy)]
    [InlineData("{\"AWS\": \"arn:aws:iam::111122223333:user/Bob\"}", DecisionReason.NotAllowed)]
    [InlineData("{\"AWS\": \"arn:aws:iam::111122223333:root\"}", DecisionReason.NotAllowed)]
    [InlineData("{\"AWS\": \"111122223333\"}", DecisionReason.NotAllowed)]
    [InlineData("{\"AWS\": \"444455556666\"}", DecisionReason.NotAllowed)]
    public void In_the_own_account_the_bucket_policy_should_be_enough_unless_it_names_the_account(string principal, DecisionReason reason)
    {
        Decision decision = Decide(Bob, OfBucket(Shared("Allow", principal, "s3:*")));
        Assert.Equal(reason, decision.Reason);
        Assert.Equal(reason == DecisionReason.NotAllowed ? MissingPolicies.Identity : MissingPolicies.None, decision.Missing);

        // With a policy of his own it is that one that counts.
        decision = Decide(Bob with { Policies = [Nothing, Reader] }, OfBucket(Shared("Allow", principal, "s3:*")));
        Assert.Equal((DecisionReason.IdentityPolicy, Reader, 1), (decision.Reason, decision.Policy, decision.Statement!.Number));
    }

    [Fact]
    public void Between_accounts_both_sides_should_have_to_allow()
    {
        Policy bucket = OfBucket(Shared("Allow", "{\"AWS\": \"444455556666\"}", "s3:*"));
        PolicyPrincipal reader = Stranger with { Policies = [Reader] };
        Assert.Equal(MissingPolicies.Identity, Decide(Stranger, bucket).Missing);
        Assert.Equal(MissingPolicies.Resource, Decide(reader, null).Missing);
        Assert.Equal(MissingPolicies.Resource | MissingPolicies.Identity, Decide(Stranger, null).Missing);
        Assert.Equal((DecisionReason.ResourcePolicy, bucket), (Decide(reader, bucket).Reason, Decide(reader, bucket).Policy));
        Assert.Equal(DecisionReason.ResourcePolicy, Decide(PolicyPrincipal.Root(Abroad), bucket).Reason);

        // An access control list stands in for the bucket's policy, and for nothing else.
        Assert.Equal(DecisionReason.Acl, Decide(reader, null, AclGrant.Account).Reason);
        Assert.Equal(MissingPolicies.Identity, Decide(Stranger, null, AclGrant.Group).Missing);
    }

    [Fact]
    public void A_Deny_anywhere_should_end_it()
    {
        string all = Statement("Allow", "*", "*"), deny = $$"""{"Sid": "No", "Effect": "Deny", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::reports/a/*"}""";
        Policy allows = IdentityPolicy(all), denies = IdentityPolicy($"{all}, {deny}", "strict");
        PolicyPrincipal bob = Bob with { Policies = [allows] };
        foreach (PolicyPrincipal one in new[] { bob with { Policies = [allows, denies] }, bob with { Boundary = denies }, bob with { SessionPolicies = [allows, denies] } })
        {
            Decision decision = Decide(one, OfBucket(Shared("Allow", Everybody, "s3:*")));
            Assert.Equal((DecisionReason.ExplicitDeny, denies, "No"), (decision.Reason, decision.Policy, decision.Statement!.Sid));
            Assert.True(Decide(one, null, key: "b").IsAllowed);
        }

        Policy bucket = OfBucket(Shared("Deny", Everybody, "s3:Get*"));
        Assert.Equal((DecisionReason.ExplicitDeny, bucket), (Decide(bob, bucket).Reason, Decide(bob, bucket).Policy));
        Assert.Equal(DecisionReason.ExplicitDeny, Decide(Root, bucket).Reason);
    }

    [Fact]
    public void Root_should_always_be_able_to_mend_the_policy_of_its_bucket()
    {
        var bucket = new AccessTarget { Owner = Home, Policy = OfBucket(Shared("Deny", Everybody, "s3:*")) };
        foreach (string action in new[] { "s3:GetBucketPolicy", "s3:PutBucketPolicy", "s3:DeleteBucketPolicy" })
        {
            DecisionReason of(PolicyPrincipal caller) => PolicyEngine.Decide(new AccessRequest(caller, action, S3Arn.Bucket(Bucket), new RequestKeys()), bucket).Reason;
            Assert.Equal(DecisionReason.Owner, of(Root));
            Assert.Equal(DecisionReason.ExplicitDeny, of(Bob with { Policies = [IdentityPolicy(Statement("Allow", "*", "*"))] }));
            Assert.Equal(DecisionReason.ExplicitDeny, of(PolicyPrincipal.Root(Abroad)));
            Assert.Equal(DecisionReason.NotAllowed, of(Root with { SessionPolicies = [Reader] }));
        }
    }

    [Fact]
    public void Boundary_and_session_policies_should_only_take_away()
    {
        Assert.Equal(MissingPolicies.Identity, Decide(Bob with { Boundary = Reader, SessionPolicies = [Reader] }, null).Missing);
        PolicyPrincipal bob = Bob with { Policies = [Reader] };
        Assert.Equal(MissingPolicies.Boundary, Decide(bob with { Boundary = Nothing }, null).Missing);
        Assert.Equal(MissingPolicies.Session, Decide(bob with { SessionPolicies = [] }, null).Missing);
        Assert.Equal(MissingPolicies.Session, Decide(Root with { SessionPolicies = [Nothing] }, null).Missing);
        Assert.True(Decide(bob with { Boundary = Reader, SessionPolicies = [Nothing, Reader] }, null).IsAllowed);
    }

    [Theory]
    [InlineData("arn:aws:iam::111122223333:role/ci/builder", false)]
    [InlineData("arn:aws:sts::111122223333:assumed-role/builder/run-7", true)]
    public void A_session_should_outgrow_its_bounds_only_where_the_bucket_policy_names_it(string arn, bool expected)
    {
        Policy bucket = OfBucket(Shared("Allow", $$"""{"AWS": "{{arn}}"}""", "s3:*"));
        Assert.True(Decide(Session, bucket).IsAllowed);
        Assert.Equal(expected, Decide(Session with { SessionPolicies = [Nothing] }, bucket).IsAllowed);
        Assert.Equal(expected, Decide(Session with { Boundary = Nothing }, bucket).IsAllowed);
    }

    [Fact]
    public void A_key_that_may_do_less_than_its_user_should_not_get_it_back_from_a_bucket_policy()
    {
        Policy bucket = OfBucket(Shared("Allow", """{"AWS": ["arn:aws:iam::111122223333:user/bob", "111122223333"]}""", "s3:*"));
        Assert.True(Decide(Bob with { Boundary = Nothing }, bucket).IsAllowed);
        Assert.Equal(MissingPolicies.Session, Decide(Bob with { SessionPolicies = [Nothing] }, bucket).Missing);
        Assert.Equal(MissingPolicies.Session, Decide(Root with { SessionPolicies = [Nothing] }, bucket).Missing);
    }

    [Fact]
    public void Somebody_new_under_an_old_name_should_inherit_nothing()
    {
        PolicyDocument document = Document(PolicyKind.Bucket, Shared("Allow", """{"AWS": ["arn:aws:iam::111122223333:user/bob", "arn:aws:iam::111122223333:role/ci/builder"]}""", "s3:*"));
        var saved = Policy.Compile(document, "bucket", Home, new Dictionary<string, string> { [Bob.Arn] = Bob.UniqueId!, [Session.RoleArn!] = Session.UniqueId! });
        Assert.True(Decide(Bob, saved).IsAllowed);
        Assert.True(Decide(Session, saved).IsAllowed);
        Assert.False(Decide(PolicyPrincipal.User(Home, "/", "bob", "AIDANEWNEWNEWNEWNEW22"), saved).IsAllowed);
        Assert.False(Decide(PolicyPrincipal.RoleSession(Home, "/ci/", "builder", "AROANEWNEWNEWNEWNEW22", "run-7"), saved).IsAllowed);

        // Renamed, he is still the one who was meant.
        Assert.True(Decide(PolicyPrincipal.User(Home, "/", "robert", Bob.UniqueId!), saved).IsAllowed);
    }

    [Fact]
    public void Unsigned_requests_should_need_a_policy_or_list_for_everybody()
    {
        Assert.Equal(MissingPolicies.Resource, Decide(PolicyPrincipal.Anonymous, null).Missing);
        Assert.Equal(DecisionReason.Acl, Decide(PolicyPrincipal.Anonymous, null, AclGrant.Group).Reason);
        Assert.Equal(DecisionReason.ResourcePolicy, Decide(PolicyPrincipal.Anonymous, OfBucket(Shared("Allow", Everybody, "s3:GetObject"))).Reason);
        Assert.False(Decide(PolicyPrincipal.Anonymous, OfBucket(Shared("Allow", "{\"AWS\": \"111122223333\"}", "s3:GetObject"))).IsAllowed);
    }

    [Theory]
    [InlineData("\"arn:aws:iam::111122223333:user/bob\"", true, false, false)]
    [InlineData("\"arn:aws:iam::111122223333:role/ci/builder\", \"111122223333\"", false, true, true)]
    [InlineData("\"arn:aws:sts::111122223333:assumed-role/builder/run-7\"", false, true, false)]
    [InlineData("\"111122223333\"", false, false, true)]
    public void NotPrincipal_should_spare_whom_it_names(string names, bool bob, bool session, bool root)
    {
        Policy bucket = OfBucket($$$"""{"Effect": "Deny", "NotPrincipal": {"AWS": [{{{names}}}]}, "Action": "s3:*", "Resource": "*"}""");
        Assert.Equal(bob, Decide(Bob with { Policies = [Reader] }, bucket).IsAllowed);
        Assert.Equal(session, Decide(Session with { Policies = [Reader] }, bucket).IsAllowed);
        Assert.Equal(root, Decide(Root, bucket).IsAllowed);
        Assert.Equal(DecisionReason.ExplicitDeny, Decide(PolicyPrincipal.Anonymous, bucket, AclGrant.Group).Reason);
    }

    [Fact]
    public void A_bucket_policy_should_open_no_object_of_another_owner()
    {
        AccessTarget target(string effect) => new() { Owner = Abroad, BucketOwner = Home, Policy = OfBucket(Shared(effect, Everybody, "s3:*")) };
        Assert.Equal(MissingPolicies.Resource, PolicyEngine.Decide(Get(Root), target("Allow")).Missing);
        Assert.Equal(DecisionReason.IdentityPolicy, PolicyEngine.Decide(Get(Stranger with { Policies = [Reader] }), target("Allow")).Reason);
        Assert.Equal(DecisionReason.Acl, PolicyEngine.Decide(Get(Root), target("Allow") with { Acl = AclGrant.Account }).Reason);
        Assert.Equal(DecisionReason.ExplicitDeny, PolicyEngine.Decide(Get(PolicyPrincipal.Root(Abroad)), target("Deny")).Reason);
    }

    [Fact]
    public void A_restricted_public_policy_should_let_in_its_own_account_alone()
    {
        string named = Shared("Allow", "{\"AWS\": \"444455556666\"}", "s3:*"), service = Shared("Allow", "{\"Service\": \"a.b\"}", "s3:*");
        PolicyPrincipal reader = Stranger with { Policies = [Reader] };
        var target = new AccessTarget { Owner = Home, RestrictsPublicPolicy = true, Policy = OfBucket($"{named}, {service}") };
        Assert.True(PolicyEngine.Decide(Get(reader), target).IsAllowed);
        target = target with { Policy = OfBucket($"{named}, {service}, {Shared("Allow", Everybody, "s3:*")}") };
        Decision decision = PolicyEngine.Decide(Get(reader), target);
        Assert.Equal((DecisionReason.PublicPolicyRestricted, 3), (decision.Reason, decision.Statement!.Number));
        Assert.Equal(DecisionReason.PublicPolicyRestricted, PolicyEngine.Decide(Get(PolicyPrincipal.Anonymous), target).Reason);
        Assert.True(PolicyEngine.Decide(Get(PolicyPrincipal.Service("a.b")), target).IsAllowed);
        Assert.True(PolicyEngine.Decide(Get(Bob), target).IsAllowed);
    }

    [Fact]
    public void Nobody_should_assume_a_role_that_does_not_trust_him()
    {
        Policy all = IdentityPolicy(Statement("Allow", "sts:*", "*"));
        Decision assume(PolicyPrincipal caller, string principal, string action = "sts:AssumeRole") => PolicyEngine.Decide(
            new AccessRequest(caller, action, "arn:aws:iam::111122223333:role/r", new RequestKeys()),
            new AccessTarget { Owner = Home, Policy = Policy.Compile(Document(PolicyKind.Trust, $$"""{"Effect": "Allow", "Principal": {{principal}}, "Action": "{{action}}"}"""), "trust", Home) });
        Assert.Equal(MissingPolicies.Resource, assume(Bob with { Policies = [all] }, "{\"AWS\": \"444455556666\"}").Missing);
        Assert.Equal(MissingPolicies.Identity, assume(Bob, "{\"AWS\": \"111122223333\"}").Missing);
        Assert.True(assume(Bob with { Policies = [all] }, "{\"AWS\": \"111122223333\"}").IsAllowed);
        Assert.True(assume(Bob, "{\"AWS\": \"arn:aws:iam::111122223333:user/bob\"}").IsAllowed);
        Assert.Equal(MissingPolicies.Identity, assume(Stranger, "{\"AWS\": \"arn:aws:iam::444455556666:user/eve\"}").Missing);
        const string Provider = "arn:aws:iam::111122223333:oidc-provider/issuer.example";
        Assert.True(assume(PolicyPrincipal.Federated(Provider), $$"""{"Federated": "{{Provider}}"}""", "sts:AssumeRoleWithWebIdentity").IsAllowed);
        Assert.False(assume(PolicyPrincipal.Federated("other"), $$"""{"Federated": "{{Provider}}"}""", "sts:AssumeRoleWithWebIdentity").IsAllowed);
    }

    [Fact]
    public void Explanations_should_name_what_decided_and_what_nearly_did()
    {
        Policy almost = IdentityPolicy($$"""
            {{Statement("Allow", "s3:PutObject", "*")}}, {{Statement("Allow", "s3:GetObject", "arn:aws:s3:::reports")}},
            {{Statement("Allow", "s3:GetObject", "*", """{"StringEquals": {"aws:username": "alice"}}""")}}
            """, "almost");
        AccessRequest request = Get(Bob with { Policies = [almost] });
        var target = new AccessTarget { Owner = Home, Policy = OfBucket(Shared("Allow", "{\"AWS\": \"444455556666\"}", "s3:GetObject")) };
        Assert.Equal(
            "arn:aws:iam::111122223333:user/bob may not perform s3:GetObject on arn:aws:s3:::reports/a/b.txt: no statement of the caller's policies allows it.",
            PolicyEngine.Decide(request, target).Explain(request));
        Assert.Equal(
            [("almost", 1, StatementOutcome.OtherAction, null), ("almost", 2, StatementOutcome.OtherResource, null), ("almost", 3, StatementOutcome.ConditionFails, "StringEquals aws:username"), ("bucket", 1, StatementOutcome.OtherPrincipal, null)],
            PolicyEngine.Trace(request, target).Select(found => (found.Policy.Name, found.Statement.Number, found.Outcome, found.Condition)));
    }

    private static Decision Decide(PolicyPrincipal caller, Policy? bucket, AclGrant acl = AclGrant.None, string key = "a/b.txt")
        => PolicyEngine.Decide(Get(caller, key), new AccessTarget { Owner = Home, Policy = bucket, Acl = acl });
}
