using Predastore.Shards;

namespace Predastore.Actors.Metadata;

/// <content>Errors that fit into a row.</content>
public sealed partial class ReplicationError
{
    private const int TextCharsMax = 400;

    /// <summary>An error whose text is cut short.</summary>
    public static ReplicationError Of(ReplicationFaultKind fault, string text) => new()
    {
        Fault = fault,
        Text = ShortText.Cut(text, TextCharsMax),
    };
}
