using System.Text;

namespace Predastore.Http.Policies;

/// <summary>
/// Text of a policy with its variables and wildcards read. What a variable is replaced by is plain text: a star in a tag or in
/// the name of a session stays a star and opens nothing.
/// </summary>
internal sealed class PatternText
{
    private readonly Part[] _parts;

    // Both null where a variable has to be asked for first.
    private readonly string? _plain;
    private readonly Glob? _glob;

    private PatternText(Part[] parts, bool wildcards)
    {
        _parts = parts;
        if (HasVariables = Array.Exists(parts, part => part.Kind == PartKind.Variable))
            return;
        if (wildcards)
            _glob = GlobOf(null, int.MaxValue);
        else
            _plain = TextOf(null, int.MaxValue);
    }

    private enum PartKind
    {
        Text,
        Run,
        One,
        Variable,
    }

    /// <summary>True if what it means depends on the request.</summary>
    public bool HasVariables { get; }

    /// <summary>The keys of its variables, and whether each has a default.</summary>
    public IEnumerable<(ConditionKey Key, bool HasDefault)> Variables
        => _parts.Where(part => part.Kind == PartKind.Variable).Select(part => (part.Key, part.Text is not null));

    /// <summary>True if it has a star or question mark that stands for others.</summary>
    public bool HasWildcards => Array.Exists(_parts, part => part.Kind is PartKind.Run or PartKind.One);

    /// <summary>True if whatever fits has that character in it.</summary>
    public bool Has(char one) => Array.Exists(_parts, part => part.Kind == PartKind.Text && part.Text!.Contains(one, StringComparison.Ordinal));

    /// <param name="text">As the policy has it.</param>
    /// <param name="variables">False for policies of 2008, where a variable is plain text.</param>
    /// <param name="wildcards">False where a star is just a star.</param>
    /// <exception cref="FormatException">A variable is malformed; the message says how.</exception>
    public static PatternText Parse(string text, bool variables, bool wildcards)
    {
        var parts = new List<Part>();
        var plain = new StringBuilder();
        void Add(PartKind kind)
        {
            if (plain.Length > 0)
                parts.Add(new Part(PartKind.Text, plain.ToString()));
            plain.Clear();
            parts.Add(new Part(kind));
        }

        for (int at = 0; at < text.Length; at++)
        {
            if (variables && text[at] == '$' && at + 1 < text.Length && text[at + 1] == '{')
            {
                int end = EndOfVariable(text, at);
                string name = text[(at + 2)..end];
                at = end;
                if (name is "*" or "?" or "$")
                {
                    plain.Append(name);
                    continue;
                }

                Add(PartKind.Variable);
                parts[^1] = VariableOf(name);
            }
            else if (wildcards && (text[at] is '*' or '?'))
            {
                Add(text[at] == '*' ? PartKind.Run : PartKind.One);
            }
            else
            {
                plain.Append(text[at]);
            }
        }

        if (plain.Length > 0)
            parts.Add(new Part(PartKind.Text, plain.ToString()));
        return new PatternText([.. parts], wildcards);
    }

    /// <summary>The pattern that fits only this text, in a policy with variables.</summary>
    public static string Escape(string text)
        => string.Concat(text.Select(one => one is '*' or '?' or '$' ? $"${{{one}}}" : $"{one}"));

    /// <summary>Index of the brace that ends the variable which begins at that index.</summary>
    /// <exception cref="FormatException">It has no end.</exception>
    public static int EndOfVariable(string text, int start)
    {
        // A default value may have a brace in it.
        bool quoted = false;
        for (int at = start + 2; at < text.Length; at++)
        {
            if (text[at] == '\'')
                quoted = !quoted;
            else if (text[at] == '}' && !quoted)
                return at;
        }

        throw new FormatException(
            $"The variable \"{text[start..]}\" has no closing brace; write ${{KEY}}, or ${{$}} for a dollar sign");
    }

    /// <summary>True if the text fits. Never if a variable has no value; without a request none has one.</summary>
    public bool Matches(ReadOnlySpan<char> text, AccessRequest? request)
    {
        if (_glob is not null)
            return _glob.Matches(text);
        if (_parts[0].Kind == PartKind.Text && !text.StartsWith(_parts[0].Text))
            return false;
        return GlobOf(request, text.Length) is { } glob && glob.Matches(text);
    }

    /// <summary>True if it surely fits every text that begins with this one.</summary>
    public bool MatchesAllFrom(string start, AccessRequest request)
        => _parts is [.., { Kind: PartKind.Run }] && !Array.Exists(_parts, part => part.DependsOnObject)
            && Matches(start, request);

    /// <summary>True if it can fit a text that begins with this one.</summary>
    public bool CanBeginWith(ReadOnlySpan<char> start, AccessRequest request)
    {
        foreach (Part part in _parts)
        {
            if (start.IsEmpty || part.Kind == PartKind.Run || part.DependsOnObject)
                return true;
            string? text = part.Kind == PartKind.One ? start[..1].ToString() : part.ValueFor(request);
            if (text is null || !(start.StartsWith(text) || text.AsSpan().StartsWith(start)))
                return false;
            start = start[Math.Min(text.Length, start.Length)..];
        }

        return start.IsEmpty;
    }

    /// <summary>What every text that fits begins with: all before the first wildcard, or variable without a value.</summary>
    public string StartFor(AccessRequest request)
        => string.Concat(_parts.Select(part => part.ValueFor(request)).TakeWhile(text => text is not null));

    /// <summary>True if it is that text, for patterns without wildcards. Never if a variable has no value.</summary>
    public bool Is(string text, bool ignoreCase, AccessRequest request)
        => string.Equals(_plain ?? TextOf(request, text.Length), text, ignoreCase ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal);

    private static Part VariableOf(string text)
    {
        int comma = text.IndexOf(',', StringComparison.Ordinal);
        string name = (comma < 0 ? text : text[..comma]).Trim();
        string? otherwise = null;
        if (comma >= 0)
        {
            string value = text[(comma + 1)..].Trim();
            if (value.Length < 2 || value[0] != '\'' || value[^1] != '\'')
                throw new FormatException(
                    $"The default of the variable \"${{{text}}}\" must be in single quotes: ${{{name}, 'VALUE'}}");
            otherwise = value[1..^1];
        }

        if (name.IndexOf(':', StringComparison.Ordinal) is <= 0 || name.Any(char.IsWhiteSpace))
            throw new FormatException($"\"${{{text}}}\" is not a variable; write the name of a condition key, such as ${{aws:username}}");
        return new Part(PartKind.Variable, otherwise, ConditionKey.Parse(name));
    }

    /// <summary>True if it can fit the text, or one that begins with it; a variable may have any value. For checks of a policy that is saved.</summary>
    public bool CanFit(string text, bool isWhole)
    {
        var steps = new List<(PartKind Kind, char Text)>();
        foreach (Part part in _parts)
        {
            if (part.Kind == PartKind.Text)
                steps.AddRange(part.Text!.Select(one => (PartKind.Text, one)));
            else
                steps.Add((part.Kind == PartKind.One ? PartKind.One : PartKind.Run, '\0'));
        }

        // All places in the pattern that can be reached with the text so far.
        bool[] here = new bool[steps.Count + 1];
        here[0] = true;
        for (int read = 0; ; read++)
        {
            for (int at = 0; at < steps.Count; at++)
                here[at + 1] |= here[at] && steps[at].Kind == PartKind.Run;
            if (read == text.Length)
                return isWhole ? here[^1] : here.Contains(true);
            for (int at = steps.Count; at >= 0; at--)
            {
                here[at] = (at < steps.Count && here[at] && steps[at].Kind == PartKind.Run)
                    || (at > 0 && here[at - 1] && (steps[at - 1].Kind == PartKind.One || steps[at - 1] == (PartKind.Text, text[read])));
            }
        }
    }

    // Null if a variable has no value, or if the text would be longer than what it is compared with: values can be long, and many.
    private string? TextOf(AccessRequest? request, int lengthMax)
    {
        if (_parts is [{ Kind: PartKind.Variable } only])
            return only.ValueFor(request);
        var all = new StringBuilder();
        foreach (Part part in _parts)
        {
            if (part.ValueFor(request) is not { } text || text.Length > lengthMax - all.Length)
                return null;
            all.Append(text);
        }

        return all.ToString();
    }

    private Glob? GlobOf(AccessRequest? request, int lengthMax)
    {
        var glob = new Glob.Builder();
        foreach (Part part in _parts)
        {
            if (part.Kind == PartKind.Run)
            {
                glob.Run();
            }
            else if (part.Kind == PartKind.One)
            {
                glob.One();
            }
            else
            {
                if (part.ValueFor(request) is not { } text || text.Length > lengthMax)
                    return null;
                lengthMax -= text.Length;
                glob.Text(text);
            }
        }

        return glob.Build();
    }

    /// <param name="Kind">What it stands for.</param>
    /// <param name="Text">The text; of a variable its default, null if it has none.</param>
    /// <param name="Key">Of a variable: whose value it is.</param>
    private readonly record struct Part(PartKind Kind, string? Text = null, ConditionKey Key = default)
    {
        public bool DependsOnObject => Kind == PartKind.Variable && ConditionKey.OfObject.Contains(Key.Name);

        public string? ValueFor(AccessRequest? request) => Kind == PartKind.Variable ? request?.Find(Key).Single ?? Text : Text;
    }
}
