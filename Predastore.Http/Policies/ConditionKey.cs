namespace Predastore.Http.Policies;

/// <summary>The name of something that a request says of itself: <c>aws:SourceIp</c>, <c>s3:ExistingObjectTag/K</c>.</summary>
/// <param name="Name">In lower case: names have no case.</param>
/// <param name="Detail">What follows the slash, as it was written: the key of a tag. Null if there is no slash.</param>
public readonly record struct ConditionKey(string Name, string? Detail)
{
    /// <summary>The keys whose value depends on the stored object.</summary>
    internal static readonly string[] OfObject = ["s3:existingobjecttag", "s3:versionid"];

    public static ConditionKey Parse(string text)
    {
        // The name of an identity provider may have slashes of its own, before the colon.
        int slash = text.IndexOf('/', Math.Max(0, text.IndexOf(':')));
        return slash < 0 ? new ConditionKey(text.ToLowerInvariant(), null) : new ConditionKey(text[..slash].ToLowerInvariant(), text[(slash + 1)..]);
    }

    public override string ToString() => Detail is null ? Name : $"{Name}/{Detail}";
}

/// <summary>The values that a request has for a key: none, one, or a set. The default is none.</summary>
public readonly struct KeyValues
{
    private readonly string? _one;
    private readonly IReadOnlyList<string>? _many;

    public KeyValues(string? one) => _one = one;

    public KeyValues(IReadOnlyList<string> many) => _many = many;

    /// <summary>Why the values are unknown; null if they are known. An Allow that tests them fails, and a Deny applies.</summary>
    public string? UnknownBecause { get; init; }

    public int Count => _one is null ? _many?.Count ?? 0 : 1;

    /// <summary>The value if there is exactly one; else null.</summary>
    public string? Single => _one ?? (_many is [string only] ? only : null);

    public string this[int at] => _one ?? _many![at];

    public static implicit operator KeyValues(string? one) => new(one);
}

/// <summary>
/// What a request says of itself, asked for key by key: most policies need none, and an object's tags cost a look-up.
/// The keys that describe the principal are not asked for here; <see cref="PolicyPrincipal"/> has them.
/// </summary>
public interface IRequestKeys
{
    /// <summary>No values if the request does not have the key: a header that was not sent, a tag that does not exist.</summary>
    KeyValues Find(ConditionKey key);
}

/// <summary>Keys that were all known beforehand.</summary>
public sealed class RequestKeys : IRequestKeys
{
    private readonly Dictionary<ConditionKey, KeyValues> _values = [];

    /// <summary>Sets the values of a key. None removes it.</summary>
    public RequestKeys Set(string key, params string[] values)
    {
        _values[ConditionKey.Parse(key)] = new KeyValues(values);
        return this;
    }

    /// <inheritdoc/>
    public KeyValues Find(ConditionKey key) => _values.GetValueOrDefault(key);
}
