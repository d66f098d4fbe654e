namespace Predastore.Http.Protocol;

/// <summary>
/// What an element of a request document may contain. Everything else is refused: a condition that the server passed over would
/// let a rule delete or allow more than the client asked for.
/// </summary>
/// <param name="Name">Local name of the element.</param>
/// <param name="Children">The elements in it; null if it holds text.</param>
internal sealed record XmlShape(string Name, IReadOnlyList<XmlShape>? Children = null)
{
    private const int NameCharsMax = 64;

    /// <summary>True if its parent may have it more than once.</summary>
    public bool Repeats { get; init; }

    /// <summary>For a setting of another store: what to do instead. The element may only be empty or false.</summary>
    public string? Advice { get; init; }

    /// <summary>An element with text.</summary>
    public static implicit operator XmlShape(string name) => new(name);

    /// <summary>An element that its parent has at most once.</summary>
    public static XmlShape One(string name, params XmlShape[] children) => new(name, children);

    /// <summary>An element that may repeat.</summary>
    public static XmlShape Many(string name, params XmlShape[] children) => new(name, children) { Repeats = true };

    /// <summary>An element with text that may repeat.</summary>
    public static XmlShape Texts(string name) => new(name) { Repeats = true };

    /// <summary>See <see cref="Advice"/>.</summary>
    public static XmlShape Foreign(string name, string advice) => new(name) { Advice = advice };

    /// <summary>Throws unless the element has this shape.</summary>
    /// <exception cref="S3Exception">MalformedXML, or NotImplemented for a setting of another store.</exception>
    public void Check(XmlNode node)
    {
        if (Advice is not null && (node.Children.Count > 0 || node.Text.Trim() is not ("" or "false")))
            throw S3Error.NotImplemented.Because($"{Name} is an extension of MinIO, and is not implemented. {Advice}");
        if (node.Attribute is { } attribute)
            throw Malformed($"{Name} cannot have the attribute {Clip(attribute)}.");
        if (Children is not null && !string.IsNullOrWhiteSpace(node.Text))
            throw Malformed($"{Name} cannot have text. It may have {Allowed()}.");
        foreach (XmlNode child in node.Children)
        {
            XmlShape shape = Children?.FirstOrDefault(known => known.Name == child.Name)
                ?? throw Malformed($"{Name} cannot have the element {Clip(child.Name)}. It may have {Allowed()}.", child);
            if (!shape.Repeats && node[child.Name] != child)
                throw Malformed($"{Name} has the element {child.Name} twice. It may have only one.", child);
            shape.Check(child);
        }

        S3Exception Malformed(string why, XmlNode? at = null)
            => S3Error.MalformedXml.Because($"Line {(at ?? node).Line}, column {(at ?? node).Column}: {why}");
    }

    private static string Clip(string name) => name.Length <= NameCharsMax ? name : name[..NameCharsMax];

    private string Allowed() => Children switch
    {
        null => "only text",
        [] => "nothing",
        _ => string.Join(", ", Children.Where(child => child.Advice is null).Select(child => child.Name)),
    };
}
