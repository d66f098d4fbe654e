using Google.Protobuf;
using Google.Protobuf.Collections;
using Predastore.Actors.Metadata;

namespace Predastore.Http.Settings;

/// <summary>Finds and changes the limits of a user, an account or a bucket among its documents.</summary>
internal static class LimitsOf
{
    /// <summary>Name of the document.</summary>
    public const string Document = "requestLimits";

    /// <summary>Null if there are none.</summary>
    public static RequestLimits? Find(MapField<string, ByteString> documents)
        => documents.TryGetValue(Document, out ByteString? text) ? RequestLimits.Parser.ParseFrom(text) : null;

    /// <summary>True if they limit nothing.</summary>
    public static bool AreNone(RequestLimits limits) => limits is { Requests: 0, Bytes: 0 };
}
