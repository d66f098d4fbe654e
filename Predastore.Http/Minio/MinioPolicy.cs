using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Predastore.Http.Policies;

namespace Predastore.Http.Minio;

/// <summary>
/// Says as this store reads it what a policy meant in MinIO. What cannot be said makes the policy stricter and never wider: an Allow is left
/// out, and a Deny denies more.
/// </summary>
/// <param name="bucket">The bucket of a bucket policy; null for policies of identities.</param>
internal sealed class MinioPolicy(string? bucket = null)
{
    /// <summary>A policy that takes everything away.</summary>
    public const string Nothing = """{"Version":"2012-10-17","Statement":[{"Sid":"NothingIsAllowed","Effect":"Deny","Action":"*","Resource":"*"}]}""";

    private const string TypeKey = "aws:PrincipalType";

    // What is left of a policy that allowed nothing in MinIO. It can replace a wider text, and other policies still count.
    private const string Idle = """
        {"Version":"2012-10-17","Statement":[{"Sid":"NoEffectInMinIO","Effect":"Deny","NotAction":"*","Resource":"*"}]}
        """;

    private static readonly string[] KeysOfCaller = ["${", "aws:user", "aws:principal", "s3:authtype", "s3:signature"];

    private readonly List<string> _losses = [], _remarks = [];
    private bool _hasIdleStatement, _allowsAllAdmin;
    private readonly HashSet<string> _sids = new(StringComparer.Ordinal);

    /// <summary>What does not carry over, and why.</summary>
    public IReadOnlyList<string> Losses => _losses;

    /// <summary>Where it is stricter than in MinIO although every statement carries over.</summary>
    public IEnumerable<string> Remarks => _remarks.Distinct();

    /// <summary>True if anonymous callers lose the access to versions that MinIO implied.</summary>
    public bool LosesVersions { get; private set; }

    /// <summary>See <see cref="MinioRights.OnlyNarrows"/>.</summary>
    public bool OnlyNarrows { get; init; }

    /// <summary>True if directory users may get the policy. See <see cref="MinioUserKeys"/>.</summary>
    public bool HasDirectory { get; init; }

    /// <summary>True if a MinIO has enforced the policy, so that its users must gain nothing.</summary>
    public bool IsImport { get; init; }

    /// <summary>True if the translation allows an admin action.</summary>
    public bool AllowsAdmin { get; private set; }

    /// <summary>How its effect on administration differs from what it says, or from what it did in MinIO.</summary>
    public SortedSet<string> AdminRemarks { get; } = new(StringComparer.Ordinal);

    private bool TranslatesAdmin => bucket is null && !OnlyNarrows;

    /// <summary>True for a policy of a key that stands for none. One that has a version and no statement allows nothing.</summary>
    public static bool IsEmpty(JsonElement policy)
        => policy.ValueKind == JsonValueKind.Object && policy.EnumerateObject().All(member => member.Value.ToString().Length == 0);

    /// <summary>The text here; null if nothing is left of it.</summary>
    public string? Convert(JsonElement policy)
    {
        if (policy.ValueKind != JsonValueKind.Object || JsonObject.Create(policy) is not { } document || document["Statement"] is not (null or JsonArray))
            return Refuse("It is not a policy", denies: true);
        var statements = new JsonArray();
        var texts = new HashSet<string>();
        foreach ((int at, JsonNode? statement) in (document["Statement"] as JsonArray ?? []).Index())
        {
            int before = _losses.Count;
            try
            {
                foreach (JsonObject converted in Convert(statement as JsonObject ?? throw new FormatException(
                    "It is not a statement")))
                {
                    if (texts.Add(converted.ToJsonString()))
                        statements.Add((JsonNode)converted);
                }
            }
            catch (FormatException error)
            {
                if (TextOf((statement as JsonObject)?["Effect"]) != "Allow")
                    return Refuse($"Statement {at + 1}: {error.Message}", denies: true);
                _losses.Add($"{error.Message}. It is left out");
            }

            for (int loss = before; loss < _losses.Count; loss++)
                _losses[loss] = $"Statement {at + 1}: {_losses[loss]}";
        }

        if (statements.Count == 0)
            return _hasIdleStatement && bucket is null ? Idle : null;
        string text = Document(statements);
        if (Problem(text) is { } problem)
            return Refuse(problem, statements.Any(statement => TextOf(statement!["Effect"]) == "Deny"));

        // An admin request has no S3 condition keys in MinIO either.
        _losses.AddRange(Parse(text).Statements
            .SelectMany(statement => IdleConditions.Find(statement).Where(idle => !IsS3KeyOfAdminDeny(statement, idle.Offset)))
            .Select(idle => $"No effect in Predastore: {idle.Text}"));
        return text;
    }

    private static bool IsS3KeyOfAdminDeny(PolicyStatement statement, int offset)
        => statement is { Effect: PolicyEffect.Deny, Actions.Not: false }
            && statement.Actions.Items.All(item => ScopedActions.IsAdmin(item.Text))
            && statement.Conditions.Any(one => one.Offset == offset && one.Key.Name.StartsWith("s3:", StringComparison.Ordinal));

    // Version 0.3.0 put "Version" first, which is how MinioRepair tells its texts from these.
    private static string Document(JsonArray statements)
        => new JsonObject { ["Statement"] = statements, ["Version"] = "2012-10-17" }.ToJsonString();

    // Whoever has the policy must not be able to do more than before.
    private string? Refuse(string reason, bool denies)
    {
        bool deniesAll = denies && bucket is null;
        _losses.Add($"{reason}. "
            + $"{(deniesAll ? "The policy denies everything until its document is replaced" : "The policy is left out")}");
        return deniesAll ? Nothing : null;
    }

    private PolicyDocument Parse(string text)
        => PolicyDocument.Parse(Encoding.UTF8.GetBytes(text), bucket is null ? PolicyKind.Identity : PolicyKind.Bucket);

    // Why this store does not take a policy; null if it does.
    private string? Problem(string text)
    {
        try
        {
            PolicyDocument document = Parse(text);
            if (bucket is null)
                PolicyRules.CheckIdentityPolicy(document);
            else
                PolicyRules.CheckBucketPolicy(document, bucket);
            return null;
        }
        catch (PolicyException error)
        {
            return error.Reason;
        }
    }

    private JsonObject[] Convert(JsonObject from)
    {
        var local = new MinioUserKeys(IsOfDirectory: false, Allows: TextOf(from["Effect"]) == "Allow");
        if (!HasDirectory || !MinioUserKeys.NeedsBoth(from.ToJsonString(), local.Allows))
            return Convert(from, local);
        return [.. Convert(from, local).Select(one => Limit(one, isLocal: true)),
            .. Convert(from, local with { IsOfDirectory = true }).Select(one => Limit(one, isLocal: false))];

        static JsonObject Limit(JsonObject statement, bool isLocal)
        {
            JsonNode absent = (statement["Condition"] ??= new JsonObject())["Null"] ??= new JsonObject();
            return absent.AsObject().TryAdd(MinioUserKeys.Dn, isLocal ? "true" : "false")
                ? statement
                : throw new FormatException($"It has two conditions on {MinioUserKeys.Dn}");
        }
    }

    private JsonObject[] Convert(JsonObject from, MinioUserKeys user)
    {
        bool allows = TextOf(from["Effect"]) is "Allow" or "Deny" ? TextOf(from["Effect"]) == "Allow" : throw new FormatException("Its effect is neither Allow nor Deny");
        if (bucket is not null && !IsForEverybody(from["Principal"]))
        {
            _losses.Add("MinIO ignores principals other than \"*\", so it had no effect in MinIO. "
                + "Grant access to users of this store with 's3d admin bucket-policy set'");
            return [];
        }

        var named = new MinioRights(
            allows, from["NotAction"] is not null, from["NotResource"] is not null,
            TextsOf(from["NotAction"] ?? from["Action"]), TextsOf(from["NotResource"] ?? from["Resource"]))
        { IsOfBucket = bucket is not null, OnlyNarrows = OnlyNarrows };
        string[] idle = [.. named.Foreign
            .Where(action => !TranslatesAdmin || !MinioAdminRights.IsAdmin(action) || MinioAdminRights.IsUnknown(action)),
            .. named.Unknown];
        if (idle.Length > 0)
            _losses.Add($"No effect in Predastore: {string.Join(", ", idle)}");

        if (named.Actions.Count == 0 || ConditionOf(from["Condition"], allows, user) is not { } condition
            || (bucket is not null && !LimitToAnonymous(named, condition)))
            return [];
        MinioRights[] parts = TranslatesAdmin ? PartsWithAdmin(named) : PartsOf(named.WithObjectPatterns());
        JsonObject[] statements = [.. parts.Select(part => new JsonObject
        {
            ["Effect"] = allows ? "Allow" : "Deny",
            [part.HasNotActions ? "NotAction" : "Action"] = ListOf(part.Actions),
            [part.HasNotResources ? "NotResource" : "Resource"] = ListOf(part.Resources.Select(user.OfText)),
        })];
        if (statements.Length == 0)
        {
            _hasIdleStatement = true;
            return [];
        }

        foreach (JsonObject statement in statements)
        {
            if (bucket is not null)
                statement["Principal"] = "*";
            if (condition.Count > 0)
                statement["Condition"] = condition.DeepClone();
            if (Problem(Document([statement.DeepClone()])) is { } problem)
                throw new FormatException(problem);
        }

        string[] granted = [.. parts.Where(part => allows && !part.HasNotActions).SelectMany(part => part.Actions)];
        AllowsAdmin |= granted.Any(ScopedActions.IsAdmin);
        _allowsAllAdmin |= condition.Count == 0 && granted.Contains(MinioAdminRights.All);
        string sid = string.Concat((TextOf(from["Sid"]) ?? "").Where(char.IsAsciiLetterOrDigit));
        if (sid.Length > 0 && _sids.Add(sid))
            statements[0].Insert(0, "Sid", sid);
        return statements;
    }

    private MinioRights[] PartsWithAdmin(MinioRights named)
    {
        if (IsImport && named is { Allows: false, HasNotActions: false } && named.Actions.Contains("*")
            && (named.HasNotResources || !named.Resources.Intersect(["*", S3Arn.Everything]).Any()))
        {
            _losses.Add("MinIO 2025-01-20 ignores the Resource of a Deny of \"*\", so it denies all requests in Predastore too. "
                + "To deny only those resources, write s3:*");
            return [named with { Actions = ["*"], HasNotResources = false, Resources = ["*"] }];
        }

        MinioRights others = named.HasNotActions
            ? named
            : named with { Actions = [.. named.Actions.Where(action => !MinioAdminRights.IsAdmin(action))] };
        MinioRights[] parts = others.Actions.Count == 0 ? [] : PartsOf(others.WithObjectPatterns());
        MinioRights? admin =
            named.Allows ? MinioAdminRights.OfAllow(named, _allowsAllAdmin) : MinioAdminRights.OfDeny(named, parts);
        if (named.Allows && MinioAdminRights.IsImplied(named))
            AdminRemarks.Add("In MinIO its \"*\" or NotAction also allowed admin actions. In Predastore a policy must name them");
        if (admin is null)
            return parts;
        if (admin.Actions.Except(named.Actions).Contains(AdminRoutes.ManageAdministrators))
            AdminRemarks.Add("Stricter in Predastore: it also denies the admin actions that MinIO does not have");
        return [.. parts, admin];
    }

    private MinioRights[] PartsOf(MinioRights named)
    {
        MinioRights rights = named.Convert();
        _remarks.AddRange(named.StricterPatterns()
            .Select(pattern => $"Stricter in Predastore: {pattern} also matches buckets, and in MinIO it matched only objects"));
        if (!named.ListsPermitted || !named.Allows)
        {
            var listed = new MinioActions(named.Actions);
            _remarks.AddRange((named.ListsPermitted ? listed.SparedOnlyThere() : listed.ForbiddenOnlyHere(isDeny: !named.Allows))
                .Select(action => $"Stricter in Predastore: it also denies the requests for {action}, which MinIO allowed"));
        }
        else if (bucket is not null)
        {
            MinioRights implied = (named with { IsOfBucket = false }).Convert();
            LosesVersions |= !implied.HasNotActions && implied.Actions.Except(rights.Actions).Any(AnonymousPolicy.IsOfVersions);
        }

        // S3 refuses such a bucket policy.
        if (bucket is not null)
            rights = rights with { Actions = [.. rights.Actions.Except(named.Foreign).Except(named.Unknown)] };
        if (rights.Actions.Count == 0)
        {
            if (rights is not { Allows: false, HasNotActions: true })
                return [];
            rights = rights with { HasNotActions = false, Actions = ["s3:*"] };
        }

        // Anonymous callers get no right on the bucket from BUCKET/*, but a Deny there covers it.
        bool addsBuckets = bucket is null ? !OnlyNarrows : rights.Allows == rights.HasNotResources;
        IEnumerable<MinioRights> parts = addsBuckets ? rights.WithBuckets() : [rights];
        return named.OfObjectAcls() is { } acls ? [.. parts, acls] : [.. parts];
    }

    // MinIO applies a bucket policy to unsigned requests only. False if the statement could never apply there.
    private bool LimitToAnonymous(MinioRights named, JsonObject condition)
    {
        // mc cannot remove an Allow with this condition. Without it, a signed request gets what it would get unsigned.
        string text = string.Join(' ', named.Resources) + condition.ToJsonString();
        if (named.Allows && !KeysOfCaller.Any(key => text.Contains(key, StringComparison.OrdinalIgnoreCase)))
            return true;
        JsonObject equal = (condition["StringEquals"] ??= new JsonObject()).AsObject();
        var given = equal.Where(one => one.Key.Equals(TypeKey, StringComparison.OrdinalIgnoreCase)).ToList();
        foreach ((string key, JsonNode? values) in given)
        {
            equal.Remove(key);
            if (TextsOf(values).Contains("Anonymous"))
                continue;
            _losses.Add("MinIO applies a bucket policy only to unsigned requests, so it had no effect in MinIO");
            return false;
        }

        equal[TypeKey] = named.Allows ? "Anonymous" : ListOf(["Anonymous", Policy.PublicType]);
        if (!named.Allows)
        {
            _losses.Add("In MinIO it denies only unsigned requests. In Predastore it also limits what the policy grants to "
                + $"signed requests, but not their own permissions. Without its condition {TypeKey} it denies all requests");
        }

        return true;
    }

    // Null if an Allow would be wider without one of its keys.
    private JsonObject? ConditionOf(JsonNode? condition, bool allows, MinioUserKeys user)
    {
        const string Malformed = "Its condition is malformed";
        var converted = new JsonObject();
        foreach ((string name, JsonNode? keys) in condition is null ? [] : condition as JsonObject ?? throw new FormatException(Malformed))
        {
            foreach ((string key, JsonNode? values) in keys as JsonObject ?? throw new FormatException(Malformed))
            {
                (string test, string here) = OnlyNarrows ? (name, key) : user.OfCondition(name, key);
                if (IsKnown(here) && !(TranslatesAdmin && HasValueOnlyInMinio(here)))
                {
                    JsonObject kept = (converted[test] ??= new JsonObject()).AsObject();
                    if (!kept.TryAdd(here, ListOf(ValuesOf(values).Select(value => user.OfValue(key, value)))))
                        throw new FormatException($"It has two conditions on {here}");
                    continue;
                }

                _losses.Add($"Predastore does not support the condition key {key}. "
                    + $"{(allows ? "The statement is left out" : "It denies without this condition, so it denies more")}");
                if (allows)
                    return null;
            }
        }

        return converted;
    }

    // Keys of federated users have no value for others, there as here.
    private static bool IsKnown(string key)
        => S3ConditionKeys.GroupOf(ConditionKey.Parse(key)) is not null || key.Split(':')[0] is "jwt" or "ldap" or "sts" or "svc";

    // A Deny with one of these keys would stop applying. In MinIO, jwt:groups also has the groups of a directory user.
    private bool HasValueOnlyInMinio(string key) => key == "svc:DurationSeconds" || (HasDirectory && key == "jwt:groups");

    private static bool IsForEverybody(JsonNode? principal) => TextOf(principal) == "*" || (principal is JsonObject named && TextsOf(named["AWS"]).Contains("*"));

    private static string? TextOf(JsonNode? node) => node is JsonValue value && value.TryGetValue(out string? text) ? text : null;

    private static List<string> TextsOf(JsonNode? node) => node switch
    {
        null => [],
        JsonArray list => [.. list.Select(item => TextOf(item) ?? throw new FormatException(
            "It has a non-string value where strings are expected"))],
        _ => [TextOf(node) ?? throw new FormatException("It has a non-string value where strings are expected")],
    };

    // MinIO exports the values of Null and of numeric conditions without quotes.
    private static IEnumerable<string> ValuesOf(JsonNode? node)
        => (node is JsonArray list ? list.AsEnumerable() : node is null ? [] : [node])
        .Select(value => value?.GetValueKind() is JsonValueKind.True or JsonValueKind.False or JsonValueKind.Number
            ? value.ToJsonString()
            : TextOf(value) ?? throw new FormatException("A value of its condition is not a string, number or boolean"));

    private static JsonArray ListOf(IEnumerable<string> texts) => new([.. texts.Select(text => JsonValue.Create(text))]);
}
