namespace Predastore.Http.Policies;

/// <summary>
/// What S3 and IAM ask of a policy when it is saved, beyond its grammar. An action that does not exist or a resource of another
/// bucket would never do anything, and whoever wrote it would learn that too late.
/// </summary>
public static class PolicyRules
{
    /// <summary>Checks the policy of a bucket. It may name <c>all</c> actions; by default those of AWS.</summary>
    /// <exception cref="PolicyException">It would not do what it says.</exception>
    public static void CheckBucketPolicy(PolicyDocument document, string bucket, IReadOnlyList<S3Action>? all = null)
    {
        foreach (PolicyStatement statement in document.Statements)
        {
            S3ResourceType[] types = [.. statement.Resources!.Items.SelectMany(item => TypesOf(document, item, bucket)).Distinct()];
            (string Action, S3KeyGroups Keys)[] actions = [.. statement.Actions.Items
                .Select(item => (item.Text, KeysOf(document, item, statement, types, all ?? S3Actions.All)))];
            foreach (ConditionAt condition in statement.Conditions)
            {
                S3KeyGroups group = S3ConditionKeys.GroupOf(condition.Key) ?? throw document.Text.Error(
                    condition.Offset, $"S3 has no condition key \"{condition.Key}\"; those of tags end with the tag, as s3:ExistingObjectTag/TAG does");
                if (group == S3KeyGroups.None || statement.Actions.Not)
                    continue;
                if (Array.Find(actions, action => (action.Keys & group) == 0).Action is { } without)
                {
                    throw document.Text.Error(
                        condition.Offset,
                        $"No request for {without} has the condition key \"{condition.Key}\"; give the actions that have it a statement of their own");
                }
            }
        }
    }

    /// <summary>Checks a policy of a user, group, role or session, or a boundary. It may name actions of services that are not here.</summary>
    /// <exception cref="PolicyException">IAM would refuse it.</exception>
    public static void CheckIdentityPolicy(PolicyDocument document)
    {
        foreach (PolicyStatement statement in document.Statements)
        {
            CheckSid(document, statement);
            foreach (PatternAt item in statement.Actions.Items)
                CheckActionName(document, item);
            foreach (PatternAt item in statement.Resources?.Items ?? [])
            {
                if (item.Text != "*" && (!item.Text.StartsWith("arn:", StringComparison.Ordinal) || !IsArn(document, item)))
                    throw document.Text.Error(item.Offset, $"\"{item.Text}\" is not a resource; write \"*\" or an ARN, such as arn:aws:s3:::BUCKET/*");
            }
        }
    }

    /// <summary>
    /// What a policy says in vain. Such a policy is stored, so this is for people: condition keys that never have a value,
    /// actions that do not exist, and actions on a bucket where only its objects are named. Other stores let <c>BUCKET/*</c> mean
    /// the bucket as well, and their policies come here.
    /// </summary>
    public static IReadOnlyList<PolicyRemark> FindIdle(PolicyDocument document, IReadOnlyList<S3Action>? all = null)
    {
        var remarks = new List<PolicyRemark>();
        foreach (PolicyStatement statement in document.Statements)
        {
            foreach ((int offset, string text) in IdleConditions.Find(statement))
                remarks.Add(new PolicyRemark(document.Text.PlaceOf(offset), text));
            foreach (PatternAt item in statement.Actions.Not ? [] : statement.Actions.Items)
            {
                if (ScopedActions.FindIdle(statement, item) is { } why)
                    remarks.Add(new(document.Text.PlaceOf(item.Offset), $"{item.Text} has no effect in {statement}: {why}"));
            }

            if (document.Kind != PolicyKind.Identity || statement.Actions.Not
                || statement.Resources is not { Not: false } resources)
                continue;
            bool isBucket = Array.Exists(resources.Items, item => !item.Pattern.Has('/'));
            bool isObject = Array.Exists(resources.Items, item => item.Pattern.Has('/') || item.Pattern.HasWildcards || item.Pattern.HasVariables);
            foreach (PatternAt item in statement.Actions.Items)
            {
                if (RewindAction.IsOfService(item.Text)
                    && !RewindAction.Forms.Any(form => item.Pattern.Matches(form.InLowerCase, null)))
                {
                    remarks.Add(new PolicyRemark(document.Text.PlaceOf(item.Offset),
                        $"{item.Text} has no effect in {statement}: the rewind actions are "
                        + $"{RewindAction.Read} and {RewindAction.Restore}"));
                }

                if (!item.Text.StartsWith("s3:", StringComparison.OrdinalIgnoreCase))
                    continue;
                S3ResourceType[] types = [.. (all ?? S3Actions.All)
                    .Where(action => item.Pattern.Matches(action.InLowerCase, null)).Select(action => action.Resource).Distinct()];
                string? reason = types switch
                {
                    [] => $"there is no such action on a bucket or its objects{(Nearest(item.Text) is { } near ? $"; did you mean {near}?" : "")}",
                    [S3ResourceType.Bucket] when !isBucket =>
                        "it applies to the bucket, and Resource names only objects; add the ARN without \"/*\"",
                    [S3ResourceType.Object] when !isObject =>
                        "it applies to objects, and Resource names only buckets; add the ARN with \"/*\"",
                    _ => null,
                };
                if (reason is not null)
                    remarks.Add(new PolicyRemark(document.Text.PlaceOf(item.Offset),
                        $"{item.Text} has no effect in {statement}: {reason}"));
            }
        }

        return remarks;
    }

    /// <summary>Checks who may assume a role.</summary>
    /// <exception cref="PolicyException">IAM would refuse it.</exception>
    public static void CheckTrustPolicy(PolicyDocument document)
    {
        foreach (PolicyStatement statement in document.Statements)
        {
            CheckSid(document, statement);
            foreach (PatternAt item in statement.Actions.Items)
            {
                CheckActionName(document, item);
                if (!item.Text.StartsWith("sts:", StringComparison.OrdinalIgnoreCase))
                {
                    throw document.Text.Error(
                        item.Offset, "A trust policy only controls who may assume its role: "
                            + $"\"{item.Text}\" must be an STS action, such as sts:AssumeRole");
                }
            }
        }
    }

    private static void CheckSid(PolicyDocument document, PolicyStatement statement)
    {
        if (statement.Sid is { } sid && !sid.All(char.IsAsciiLetterOrDigit))
            throw document.Text.Error(statement.Offset, $"The Sid \"{sid}\" may have letters and digits only");
    }

    private static void CheckActionName(PolicyDocument document, PatternAt item)
    {
        int colon = item.Text.IndexOf(':', StringComparison.Ordinal);
        if (item.Text != "*" && (colon <= 0 || colon == item.Text.Length - 1 || colon != item.Text.LastIndexOf(':') || item.Text.Any(char.IsWhiteSpace)))
            throw document.Text.Error(item.Offset, $"\"{item.Text}\" is not an action; write SERVICE:ACTION, such as s3:GetObject, or \"*\"");
    }

    // What the resources of a bucket's policy can be: the bucket, objects in it, or both.
    private static IEnumerable<S3ResourceType> TypesOf(PolicyDocument document, PatternAt item, string bucket)
    {
        string right = $"write {S3Arn.Bucket(bucket)} for the bucket and {S3Arn.Object(bucket, "*")} for its objects";
        if (!IsArn(document, item) && !item.Text.StartsWith('*'))
            throw document.Text.Error(item.Offset, $"\"{item.Text}\" is not a resource; {right}");
        bool isBucket = item.Pattern.CanFit(S3Arn.Bucket(bucket), isWhole: true);
        bool isObject = item.Pattern.CanFit(S3Arn.Object(bucket, ""), isWhole: false);
        if (!isBucket && !isObject)
            throw document.Text.Error(item.Offset, $"\"{item.Text}\" is outside this bucket; {right}");
        if (isBucket)
            yield return S3ResourceType.Bucket;
        if (isObject)
            yield return S3ResourceType.Object;
    }

    // Variables are for the last part alone.
    private static bool IsArn(PolicyDocument document, PatternAt item)
    {
        int variable = item.Text.IndexOf("${", StringComparison.Ordinal);
        if (item.Pattern.HasVariables && variable >= 0 && item.Text.AsSpan(0, variable).Count(':') < 5)
            throw document.Text.Error(item.Offset, $"\"{item.Text}\" has a variable before the fifth colon; only the last part of an ARN can have one");
        return item.Text.Count(one => one == ':') >= 5;
    }

    // The condition keys that requests for an action can have. A pattern may also fit actions without a key: it then counts as missing for them.
    private static S3KeyGroups KeysOf(
        PolicyDocument document, PatternAt item, PolicyStatement statement, S3ResourceType[] types, IReadOnlyList<S3Action> all)
    {
        string name = item.Text;
        if (RewindAction.IsOfService(name))
        {
            all = statement.Actions.Not || RewindAction.IsDecidedBy(statement) ? RewindAction.Forms : throw document.Text.Error(
                item.Offset, $"A bucket policy can only deny {name}; allow it in a policy of a user, group or role");
        }

        List<S3Action> known = [.. all
            .Where(action => action.Resource != S3ResourceType.Service && item.Pattern.Matches(action.InLowerCase, null))];
        if (known.Count == 0)
        {
            string right = Nearest(name) switch
            {
                _ when all.Any(action => item.Pattern.Matches(action.InLowerCase, null))
                    => "move it to a policy of a user, group or role",
                { } near => $"did you mean {near}?",
                null => "write one such as s3:GetObject",
            };
            throw document.Text.Error(item.Offset, $"\"{name}\" is not an action on a bucket or its objects; {right}");
        }

        // With the elements that take all others, the actions that are left out need no resource.
        bool isBucket = known[0].Resource == S3ResourceType.Bucket;
        if (!statement.Actions.Not && !statement.Resources!.Not && known.RemoveAll(action => !types.Contains(action.Resource)) > 0 && known.Count == 0)
        {
            throw document.Text.Error(item.Offset, isBucket
                ? $"{name} applies to the bucket, and Resource names only objects; add the ARN without \"/*\""
                : $"{name} applies to objects, and Resource names only the bucket; add the ARN with \"/*\"");
        }

        return known.Aggregate(S3KeyGroups.None, (keys, action) => keys | action.Keys);
    }

    // The action that begins alike for longest, if that is most of it.
    private static string? Nearest(string name)
    {
        static int Alike(string a, string b) => a.Zip(b).TakeWhile(pair => char.ToLowerInvariant(pair.First) == char.ToLowerInvariant(pair.Second)).Count();
        string with = name.Contains(':', StringComparison.Ordinal) ? name : "s3:" + name;
        S3Action best = S3Actions.All.OrderByDescending(action => Alike(action.Name, with)).ThenBy(action => Math.Abs(action.Name.Length - with.Length)).First();
        return Alike(best.Name, with) >= Math.Max(6, with.Length / 2) ? best.Name : null;
    }
}

/// <summary>Something about a policy that is allowed and probably not meant.</summary>
/// <param name="Place">Where.</param>
/// <param name="Text">What, and what to do.</param>
public sealed record PolicyRemark(TextPlace Place, string Text);
