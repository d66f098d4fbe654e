namespace Predastore.Actors.Metadata;

/// <content>Errors that fit into a row.</content>
public sealed partial class LinkError
{
    private const int TextCharsMax = 400;

    /// <summary>An error whose text is cut short.</summary>
    public static LinkError Of(LinkFault fault, string text) => new()
    {
        Fault = fault,
        Text = text.Length <= TextCharsMax ? text : string.Concat(text.EnumerateRunes().Take(TextCharsMax)),
    };
}
