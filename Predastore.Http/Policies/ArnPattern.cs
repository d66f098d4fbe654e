namespace Predastore.Http.Policies;

/// <summary>
/// An ARN whose six parts (arn, partition, service, region, account, resource) are compared each by itself: a star never reaches
/// from one into the next, so <c>arn:aws:iam::1*:role/x</c> cannot match an account hidden in a name.
/// </summary>
internal sealed class ArnPattern
{
    private const int PartCount = 6;

    // Null for a single star, which is any ARN.
    private readonly PatternText[]? _parts;

    private ArnPattern(PatternText[]? parts) => _parts = parts;

    public IEnumerable<PatternText> Parts => _parts ?? [];

    /// <exception cref="FormatException">It is not an ARN.</exception>
    public static ArnPattern Parse(string text, bool variables)
    {
        if (text == "*")
            return new ArnPattern(null);
        var parts = new List<PatternText>(PartCount);
        int start = 0;
        for (int at = 0; at < text.Length && parts.Count < PartCount - 1; at++)
        {
            // A variable has a colon of its own.
            if (variables && text.AsSpan(at).StartsWith("${"))
            {
                at = PatternText.EndOfVariable(text, at);
            }
            else if (text[at] == ':')
            {
                parts.Add(PatternText.Parse(text[start..at], variables, wildcards: true));
                start = at + 1;
            }
        }

        if (parts.Count < PartCount - 1)
            throw new FormatException($"\"{text}\" is not an ARN; write arn:PARTITION:SERVICE:REGION:ACCOUNT:RESOURCE, each part may have wildcards");
        parts.Add(PatternText.Parse(text[start..], variables, wildcards: true));
        return new ArnPattern([.. parts]);
    }

    public bool Matches(ReadOnlySpan<char> arn, AccessRequest request)
    {
        if (_parts is null)
            return true;
        foreach (PatternText part in _parts.AsSpan(0, PartCount - 1))
        {
            int colon = arn.IndexOf(':');
            if (colon < 0 || !part.Matches(arn[..colon], request))
                return false;
            arn = arn[(colon + 1)..];
        }

        return _parts[^1].Matches(arn, request);
    }
}
