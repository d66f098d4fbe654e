using System.Text.Json;

namespace Predastore.Http.Policies;

/// <summary>The grammar of policies.</summary>
internal sealed class DocumentReader(PolicyText text)
{
    private const string OldVersion = "2008-10-17", NewVersion = "2012-10-17";

    private static readonly string[] StatementElements =
        ["Sid", "Effect", "Principal", "NotPrincipal", "Action", "NotAction", "Resource", "NotResource", "Condition"];

    // Variables came with the second version.
    private bool _variables;

    public PolicyDocument Read()
    {
        PlacedJson root = PlacedJson.Parse(text);
        Require(root, JsonTokenType.StartObject, "A policy", "an object: {\"Version\": \"2012-10-17\", \"Statement\": [...]}");
        PlacedJson? version = null, statements = null;
        foreach ((PlacedJson name, PlacedJson value) in root.Members)
        {
            switch (name.Text)
            {
                case "Version":
                    version = value;
                    break;
                case "Statement":
                    statements = value;
                    break;
                case "Id" or "ID":
                    Require(value, JsonTokenType.String, name.Text, "a string");
                    break;
                default:
                    throw text.Error(name.Offset, $"A policy has no element \"{name.Text}\"; it has Version, Id and Statement");
            }
        }

        if (version is not null && version is not { Type: JsonTokenType.String, Text: OldVersion or NewVersion })
            throw text.Error(version.Offset, $"Version must be \"{NewVersion}\", or \"{OldVersion}\" for a policy without variables");
        _variables = version?.Text == NewVersion;

        // One statement needs no list.
        IReadOnlyList<PlacedJson> list = statements switch
        {
            null => throw text.Error(root.Offset, "The policy has no Statement"),
            { Type: JsonTokenType.StartArray } => statements.Items,
            _ => [statements],
        };
        if (list.Count == 0)
            throw text.Error(statements.Offset, "Statement is empty; a policy needs at least one statement");
        PolicyStatement[] read = [.. list.Select(StatementOf)];
        var sids = new HashSet<string>(StringComparer.Ordinal);
        foreach (PolicyStatement statement in read)
        {
            // IAM refuses a repeated Sid, and S3 does not.
            if (text.Kind != PolicyKind.Bucket && statement.Sid is { } sid && !sids.Add(sid))
                throw text.Error(statement.Offset, $"Two statements have the Sid \"{sid}\"; give each its own, or none");
        }

        return new PolicyDocument(text, read);
    }

    private PolicyStatement StatementOf(PlacedJson value, int index)
    {
        Require(value, JsonTokenType.StartObject, "A statement", "an object");
        var members = new Dictionary<string, PlacedJson>();
        foreach ((PlacedJson name, PlacedJson member) in value.Members)
        {
            if (!StatementElements.Contains(name.Text))
                throw text.Error(name.Offset, $"A statement has no element \"{name.Text}\"; it can have {string.Join(", ", StatementElements)}");
            members.Add(name.Text, member);
        }

        if (members.TryGetValue("Sid", out PlacedJson? sid))
            Require(sid, JsonTokenType.String, "Sid", "a string");
        if (!members.TryGetValue("Effect", out PlacedJson? effect))
            throw text.Error(value.Offset, "The statement has no Effect; add \"Effect\": \"Allow\" or \"Deny\"");
        if (effect is not { Type: JsonTokenType.String, Text: "Allow" or "Deny" })
            throw text.Error(effect.Offset, "Effect must be \"Allow\" or \"Deny\"");
        PolicyEffect does = effect.Text == "Allow" ? PolicyEffect.Allow : PolicyEffect.Deny;

        PrincipalList? principals = PrincipalsOf(value, members, does);
        PatternList actions = PatternsOf(value, members, "Action", false)
            ?? throw text.Error(value.Offset, "The statement has no Action; add one, such as \"Action\": \"s3:GetObject\"");
        return new PolicyStatement(index + 1, sid?.Text is { Length: > 0 } named ? named : null, does, actions)
        {
            Principals = principals,
            Resources = ResourcesOf(value, members, actions),
            Conditions = members.TryGetValue("Condition", out PlacedJson? condition) ? ConditionsOf(condition) : [],
            Offset = value.Offset,
        };
    }

    private PatternList? ResourcesOf(PlacedJson statement, Dictionary<string, PlacedJson> members, PatternList actions)
    {
        PatternList? resources = PatternsOf(statement, members, "Resource", _variables);
        if (text.Kind == PolicyKind.Trust)
            return resources is null ? null : throw text.Error(resources.Offset,
                $"A trust policy has no {resources.Element}: it applies to its role; remove it");
        if (text.Kind == PolicyKind.Identity && !actions.Not && actions.Items.All(item => ScopedActions.IsAdmin(item.Text)))
            return resources;
        return resources ?? throw text.Error(statement.Offset, "The statement has no Resource; add one, such as \"Resource\": \"arn:aws:s3:::BUCKET/*\"");
    }

    // Consoles write the one that is not used as well, empty.
    private (PlacedJson Value, string Element, bool Not)? EitherOf(PlacedJson statement, Dictionary<string, PlacedJson> members, string element)
    {
        PlacedJson? plain = members.GetValueOrDefault(element), not = members.GetValueOrDefault("Not" + element);
        if (plain is not null && not is not null)
        {
            if (IsEmpty(not))
                not = null;
            else if (IsEmpty(plain))
                plain = null;
            else
                throw text.Error(statement.Offset, $"The statement has {element} and Not{element}; keep one of them");
        }

        return plain is not null ? (plain, element, false) : not is not null ? (not, "Not" + element, true) : null;
    }

    private PatternList? PatternsOf(PlacedJson statement, Dictionary<string, PlacedJson> members, string name, bool variables)
    {
        if (EitherOf(statement, members, name) is not var (value, element, not))
            return null;
        PatternAt[] items = [.. StringsOf(value, element).Select(item =>
        {
            // Actions have no case.
            string pattern = name == "Action" ? item.Text.ToLowerInvariant() : item.Text;
            return new PatternAt(item.Text, At(item.Offset, () => PatternText.Parse(pattern, variables, wildcards: true)), item.Offset);
        })];
        return new PatternList(element, not, items, value.Offset);
    }

    private PrincipalList? PrincipalsOf(PlacedJson statement, Dictionary<string, PlacedJson> members, PolicyEffect effect)
    {
        var found = EitherOf(statement, members, "Principal");
        if (found is not var (value, element, not))
        {
            return text.Kind == PolicyKind.Identity ? null : throw text.Error(
                statement.Offset, "The statement has no Principal; add \"Principal\": \"*\" for everybody, or {\"AWS\": \"arn:aws:iam::ACCOUNT:user/NAME\"}");
        }

        if (text.Kind == PolicyKind.Identity)
            throw text.Error(value.Offset,
                $"An identity-based policy has no {element}: it applies to the identity that it is attached to; remove it");
        if (not && effect == PolicyEffect.Allow)
            throw text.Error(value.Offset, "NotPrincipal with Allow would grant access to everyone else, "
                + "including anonymous requests; list the allowed principals in Principal");
        if (not && text.Kind == PolicyKind.Trust)
            throw text.Error(value.Offset, "A trust policy cannot have NotPrincipal; name in Principal who may assume the role");

        var names = new List<(PrincipalName, int)>();
        if (value.Type == JsonTokenType.String)
        {
            if (value.Text != "*")
                throw text.Error(value.Offset, $"{element} must be \"*\" or an object: {{\"AWS\": \"{value.Text}\"}}");
            names.Add((new PrincipalName(PrincipalNameKind.Everybody, "*"), value.Offset));
        }
        else
        {
            Require(value, JsonTokenType.StartObject, element, "\"*\" or an object: {\"AWS\": \"arn:aws:iam::ACCOUNT:user/NAME\"}");
            foreach ((PlacedJson type, PlacedJson list) in value.Members)
            {
                foreach (PlacedJson item in StringsOf(list, type.Text))
                    names.Add((At(item.Offset, () => PrincipalName.Parse(type.Text, item.Text)), item.Offset));
            }

            if (names.Count == 0)
                throw text.Error(value.Offset, $"{element} is empty; specify a principal, or \"*\" for everybody");
        }

        return new PrincipalList(not, [.. names], value.Offset);
    }

    private ConditionAt[] ConditionsOf(PlacedJson value)
    {
        Require(value, JsonTokenType.StartObject, "Condition", "an object: {\"StringEquals\": {\"aws:username\": \"NAME\"}}");
        var conditions = new List<ConditionAt>();
        foreach ((PlacedJson name, PlacedJson keys) in value.Members)
        {
            ConditionOperator operation = ConditionOperator.Find(name.Text) ?? throw text.Error(name.Offset, UnknownOperator(name.Text));
            Require(keys, JsonTokenType.StartObject, name.Text, "an object of keys and values: {\"aws:SourceIp\": \"203.0.113.0/24\"}");
            foreach ((PlacedJson key, PlacedJson list) in keys.Members)
            {
                if (key.Text.IndexOf(':', StringComparison.Ordinal) <= 0)
                    throw text.Error(key.Offset, $"\"{key.Text}\" is not a condition key; it must begin with a service, as aws:SourceIp and s3:prefix do");
                PlacedJson[] texts = [.. StringsOf(list, key.Text, scalars: true)];
                ConditionValue[] values = [.. texts.Select(item => At(item.Offset, () => ConditionValue.Parse(operation, item.Text, _variables)))];
                ConditionKey parsed = ConditionKey.Parse(key.Text);
                var condition = new Condition(name.Text, operation, parsed, values);
                conditions.Add(new ConditionAt(condition, operation, parsed, [.. texts.Select(item => item.Text)], key.Offset));
            }
        }

        return [.. conditions];
    }

    private static string UnknownOperator(string name)
    {
        string bare = name[(name.IndexOf(':', StringComparison.Ordinal) + 1)..];
        string? near = ConditionOperator.AllNames
            .Where(one => bare.StartsWith(one, StringComparison.OrdinalIgnoreCase) || (bare.Length > 3 && one.StartsWith(bare, StringComparison.OrdinalIgnoreCase)))
            .MinBy(one => Math.Abs(one.Length - bare.Length));
        return $"There is no condition operator \"{name}\"; " + (near switch
        {
            null => "use one such as StringEquals, StringLike, NumericLessThan, DateGreaterThan, Bool, IpAddress, ArnLike or Null",
            "Null" => "Null has no prefix and no IfExists",
            _ => $"did you mean {near}? Operators are case-sensitive, IfExists comes last, and ForAllValues: or ForAnyValue: "
                + "first",
        });
    }

    private static bool IsEmpty(PlacedJson value) => value is { Type: JsonTokenType.String, Text: "" } or { Type: JsonTokenType.StartArray, Items.Count: 0 };

    // One value needs no list. Numbers and truth values may stand for their text where a condition compares them.
    private IEnumerable<PlacedJson> StringsOf(PlacedJson value, string element, bool scalars = false)
    {
        IReadOnlyList<PlacedJson> items = value.Type == JsonTokenType.StartArray ? value.Items : [value];
        if (items.Count == 0)
            throw text.Error(value.Offset, $"{element} is empty; give it at least one value");
        foreach (PlacedJson item in items)
        {
            if (item.Type != JsonTokenType.String && !(scalars && item.Type is JsonTokenType.Number or JsonTokenType.True or JsonTokenType.False))
                throw text.Error(item.Offset, $"{element} must be a string or a list of strings; this is {item.Kind}");
        }

        return items;
    }

    private void Require(PlacedJson value, JsonTokenType type, string element, string what)
    {
        if (value.Type != type)
            throw text.Error(value.Offset, $"{element} must be {what}; this is {value.Kind}");
    }

    private T At<T>(int offset, Func<T> parse)
    {
        try
        {
            return parse();
        }
        catch (FormatException error)
        {
            throw text.Error(offset, error.Message);
        }
    }
}
