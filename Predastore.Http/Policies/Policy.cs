using System.Collections.Frozen;

namespace Predastore.Http.Policies;

/// <summary>
/// Facts that cost a query, or that come only with the body. A request gathers them if a policy that applies names them.
/// </summary>
[Flags]
public enum CostlyFacts
{
    None = 0,

    /// <summary>The tags of the stored object.</summary>
    StoredTags = 1 << 0,

    /// <summary>What the request would set, where a document, the source of a copy or the row of an upload says that.</summary>
    Written = 1 << 1,
}

/// <summary>A policy ready to decide: made once, asked by many threads.</summary>
public sealed class Policy
{
    /// <summary>
    /// A value of <c>aws:PrincipalType</c> that no caller has. A Deny of a bucket policy that names it beside <c>Anonymous</c>
    /// also limits what the Allows for everybody give to signed requests. It leaves the callers' own permissions alone.
    /// </summary>
    public const string PublicType = "Public";

    private static readonly string[] OfWritten =
        ["s3:requestobjecttag", "s3:object-lock-", "s3:x-amz-", "s3:locationconstraint", "aws:requesttag", "aws:tagkeys"];

    private readonly Statement[] _statements, _limitsOfPublic;

    private Policy(
        PolicyDocument document, string name, string account, IReadOnlyDictionary<string, string> principalIds, ActionScope scope)
    {
        (Name, Scope) = (name, scope);
        Kind = document.Kind;
        var hash = default(HashCode);
        hash.AddBytes(document.Text.Bytes);
        TextHash = hash.ToHashCode();
        IsPublic = Kind == PolicyKind.Bucket && PublicPolicy.Find(document) is not null;
        AsksFor = (document.MayAskFor("s3:existingobjecttag") ? CostlyFacts.StoredTags : CostlyFacts.None)
            | (Array.Exists(OfWritten, document.MayAskFor) ? CostlyFacts.Written : CostlyFacts.None);
        _statements = [.. document.Statements.Select(statement => new Statement(
            statement, scope,
            [.. (statement.Principals?.Items ?? []).Select(item => (item.Name.In(account), principalIds.GetValueOrDefault(item.Name.Text)))]))];
        _limitsOfPublic = [.. _statements.Where(statement => Kind == PolicyKind.Bucket
            && statement.Source.Effect == PolicyEffect.Deny
            && Array.Exists(statement.Source.Conditions,
                one => one.Key.Name == "aws:principaltype" && one.Values.Contains(PublicType)))];
    }

    /// <summary>What explanations call it: its ARN, or whose inline policy it is.</summary>
    public string Name { get; }

    public PolicyKind Kind { get; }

    public ActionScope Scope { get; }

    /// <summary>Tells two texts of a policy apart within this process.</summary>
    internal int TextHash { get; }

    /// <summary>True if it lets in everybody, or a set of callers that nobody fixed. Only of bucket policies.</summary>
    public bool IsPublic { get; }

    /// <summary>The facts that its conditions and variables name.</summary>
    public CostlyFacts AsksFor { get; }

    internal IEnumerable<PolicyStatement> Statements => _statements.Select(statement => statement.Source);

    /// <summary>A sentence for each condition whose key never has a value.</summary>
    public IEnumerable<string> Warnings
        => _statements.SelectMany(statement => IdleConditions.Find(statement.Source), (_, idle) => $"In {Name}: {idle.Text}.");

    /// <param name="document">What was read.</param>
    /// <param name="name">See <see cref="Name"/>.</param>
    /// <param name="account">Whose bucket or role it belongs to: 12 digits. Fills in ARNs that leave out the account.</param>
    /// <param name="principalIds">
    /// Unique ids of <see cref="PolicyDocument.NamedPrincipals"/> when the policy was saved. One that is missing is compared by its ARN.
    /// </param>
    public static Policy Compile(PolicyDocument document, string name, string account = "", IReadOnlyDictionary<string, string>? principalIds = null)
        => new(document, name, account, principalIds ?? FrozenDictionary<string, string>.Empty, ActionScope.Account);

    /// <summary>Compiles an identity policy that may grant <see cref="ScopedActions"/>.</summary>
    public static Policy Compile(PolicyDocument document, string name, ActionScope scope)
        => new(document, name, "", FrozenDictionary<string, string>.Empty, scope);

    /// <summary>True if an Allow names this scoped action, whatever its resources and conditions.</summary>
    internal bool Names(string action) => Array.Exists(_statements, one => ScopedActions.Names(one.Source, action));

    /// <summary>The first Deny that fits, or else the Allow that reaches furthest.</summary>
    internal PolicyAnswer Ask(AccessRequest request)
    {
        PolicyAnswer answer = default;
        foreach (Statement statement in _statements)
        {
            // One Allow is enough, unless another names the caller himself.
            bool denies = statement.Source.Effect == PolicyEffect.Deny;
            if (!denies && answer.Reach >= (Kind == PolicyKind.Identity ? Reach.Shared : Reach.Direct))
                continue;
            if (statement.Test(request, out Reach reach, out _) != StatementOutcome.Applies)
                continue;
            if (denies)
                return new PolicyAnswer(statement.Source, true, reach);
            if (reach > answer.Reach)
                answer = new PolicyAnswer(statement.Source, false, reach);
        }

        // The limit also voids an Allow for the account, but only beside one for everybody, which a set may only have assumed.
        bool isLimited = _limitsOfPublic.Length > 0 && request.Set switch
        {
            null => answer.Reach == Reach.Shared,
            var set => !set.IsBestCase && answer.Reach is Reach.Shared or Reach.Account,
        };
        return isLimited && IsDeniedToPublic(request.Unsigned()) ? default : answer;
    }

    /// <summary>What became of each statement, for explanations.</summary>
    internal IEnumerable<StatementFinding> Trace(AccessRequest request)
        => _statements.Select(statement =>
        {
            StatementOutcome outcome = statement.Test(request, out _, out Condition? condition);
            return new StatementFinding(this, statement.Source, outcome, condition?.ToString());
        });

    private bool IsDeniedToPublic(AccessRequest unsigned)
        => Array.Exists(_limitsOfPublic, statement => statement.Test(unsigned, out _, out _) == StatementOutcome.Applies);

    private sealed class Statement(PolicyStatement source, ActionScope scope, (PrincipalName Name, string? UniqueId)[] principals)
    {
        public PolicyStatement Source { get; } = source;

        // What is cheap and rules out most statements comes first.
        public StatementOutcome Test(AccessRequest request, out Reach reach, out Condition? failed)
        {
            reach = Reach.None;
            failed = null;
            if (!Source.Actions.Matches(request.ActionInLowerCase, request)
                || (RewindAction.IsRead(request.Action) && !RewindAction.IsDecidedBy(Source)))
                return StatementOutcome.OtherAction;
            bool grantsScoped = request.Scope != ActionScope.Account && Source.Effect == PolicyEffect.Allow;
            if (grantsScoped && !ScopedActions.Names(Source, request.Action))
                return StatementOutcome.NotNamed;
            bool oneIsEnough = request.IsPrefix && Source.Effect == PolicyEffect.Deny;
            int known = request.UnknownReads;
            if (!Settle(CoversResource(request, oneIsEnough), request, ref known))
                return StatementOutcome.OtherResource;
            reach = ReachOf(request.Principal);
            if (reach == Reach.None)
                return StatementOutcome.OtherPrincipal;
            foreach (ConditionAt one in Source.Conditions)
            {
                bool holds = request.Set?.Meets(one, Source.Effect, request)
                    ?? (request.IsPrefix && one.DependsOnObject ? oneIsEnough : one.Condition.Holds(request));
                if (!Settle(holds, request, ref known))
                {
                    failed = one.Condition;
                    return StatementOutcome.ConditionFails;
                }
            }

            return grantsScoped && scope < request.Scope ? StatementOutcome.OutOfScope : StatementOutcome.Applies;
        }

        // A test that has read an unknown value goes against the caller. Taken as absent, it would satisfy a negated Allow.
        private bool Settle(bool holds, AccessRequest request, ref int unknownReads)
        {
            bool isGuess = request.UnknownReads != unknownReads;
            unknownReads = request.UnknownReads;
            return isGuess ? Source.Effect == PolicyEffect.Deny : holds;
        }

        private bool CoversResource(AccessRequest request, bool oneIsEnough) => Source.Resources switch
        {
            _ when request.Scope == ActionScope.Cluster => ScopedActions.CoversCluster(Source),
            null => true,
            var resources when request.Set is { } set => set.Covers(resources, Source.Effect, request),
            var resources when request.IsPrefix => resources.MatchesBelow(request, oneIsEnough),
            var resources => resources.Matches(request.Resource, request),
        };

        private Reach ReachOf(PolicyPrincipal caller)
        {
            if (Source.Principals is not { } list)
                return Reach.Shared;
            Reach furthest = Reach.None;
            foreach ((PrincipalName name, string? uniqueId) in principals)
            {
                Reach reach = name.ReachOf(caller, uniqueId);
                if (reach > furthest)
                    furthest = reach;
            }

            // NotPrincipal spares whom it names, and whoever assumed a role that it names. An account's name there spares only its root.
            return !list.Not ? furthest : furthest >= Reach.Shared ? Reach.None : Reach.Shared;
        }
    }
}

/// <summary>What a policy says to a request. The default: nothing.</summary>
/// <param name="Statement">The statement that says it.</param>
/// <param name="IsDenied">True if it is a Deny.</param>
/// <param name="Reach">How an Allow reaches the caller.</param>
internal readonly record struct PolicyAnswer(PolicyStatement? Statement, bool IsDenied, Reach Reach)
{
    public bool IsAllowed => Statement is not null && !IsDenied;
}

/// <summary>What became of a statement when a request was decided.</summary>
public enum StatementOutcome
{
    /// <summary>It fits the request, so its effect counts.</summary>
    Applies,

    /// <summary>It is about other actions.</summary>
    OtherAction,

    /// <summary>It is about the action, on other resources.</summary>
    OtherResource,

    /// <summary>It is about the action and the resource, for other callers.</summary>
    OtherPrincipal,

    /// <summary>Only a condition keeps it from counting.</summary>
    ConditionFails,

    /// <summary>Only a wildcard or NotAction matches an action that must be named.</summary>
    NotNamed,

    /// <summary>It would allow the action, but its policy is not enabled for that.</summary>
    OutOfScope,
}

/// <param name="Policy">Whose statement it is.</param>
/// <param name="Statement">The statement.</param>
/// <param name="Outcome">What became of it.</param>
/// <param name="Condition">Operator and key of the condition that failed; null if none did.</param>
public sealed record StatementFinding(Policy Policy, PolicyStatement Statement, StatementOutcome Outcome, string? Condition);
