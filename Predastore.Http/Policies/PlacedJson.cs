using System.Text.Json;

namespace Predastore.Http.Policies;

/// <summary>
/// A JSON value that knows where it stands in the text. An object keeps the order of its members and has none twice: programs
/// disagree about which of two counts, so a policy with two would allow here what its reader thinks is denied.
/// </summary>
internal sealed class PlacedJson
{
    /// <summary>A policy is six levels deep.</summary>
    private const int DepthMax = 16;

    private PlacedJson(JsonTokenType type, int offset, string text = "")
    {
        Type = type;
        Offset = offset;
        Text = text;
    }

    /// <summary>StartObject, StartArray, String, Number, True, False or Null.</summary>
    public JsonTokenType Type { get; }

    /// <summary>Of its first byte.</summary>
    public int Offset { get; }

    /// <summary>Of a string its value, of a number or truth value what stands there.</summary>
    public string Text { get; }

    /// <summary>Elements of an array.</summary>
    public IReadOnlyList<PlacedJson> Items { get; private init; } = [];

    /// <summary>Members of an object, each name with its place.</summary>
    public IReadOnlyList<(PlacedJson Name, PlacedJson Value)> Members { get; private init; } = [];

    /// <summary>What it is, for error messages.</summary>
    public string Kind => Type switch
    {
        JsonTokenType.StartObject => "an object",
        JsonTokenType.StartArray => "a list",
        JsonTokenType.String => "a string",
        JsonTokenType.Number => "a number",
        JsonTokenType.Null => "null",
        _ => "true or false",
    };

    /// <exception cref="PolicyException">It is not valid JSON.</exception>
    public static PlacedJson Parse(PolicyText text)
    {
        if (text.Bytes.IndexOfAnyExcept(" \t\r\n"u8) < 0)
            throw text.Error(0, "The policy is empty; it must be a JSON object");
        var reader = new Utf8JsonReader(text.Bytes, new JsonReaderOptions { MaxDepth = DepthMax });
        try
        {
            reader.Read();
            PlacedJson value = Read(ref reader, text);
            reader.Read();
            return value;
        }
        catch (JsonException error)
        {
            // The message ends with a place that counts from 0, and may give advice for programmers before it.
            string reason = error.Message.Split(" LineNumber:")[0].Replace(" Change the reader options.", "", StringComparison.Ordinal);
            throw text.Error(text.OffsetOf(error.LineNumber ?? 0, error.BytePositionInLine ?? 0), "The policy is not valid JSON: " + reason.TrimEnd('.'));
        }
    }

    private static PlacedJson Read(ref Utf8JsonReader reader, PolicyText text)
    {
        int offset = (int)reader.TokenStartIndex;
        switch (reader.TokenType)
        {
            case JsonTokenType.StartObject:
                var members = new List<(PlacedJson, PlacedJson)>();
                var names = new HashSet<string>(StringComparer.Ordinal);
                while (reader.Read() && reader.TokenType != JsonTokenType.EndObject)
                {
                    var name = new PlacedJson(JsonTokenType.String, (int)reader.TokenStartIndex, StringOf(ref reader, text));
                    if (!names.Add(name.Text))
                        throw text.Error(name.Offset, $"\"{name.Text}\" appears twice; merge its values into one element");
                    reader.Read();
                    members.Add((name, Read(ref reader, text)));
                }

                return new PlacedJson(JsonTokenType.StartObject, offset) { Members = members };
            case JsonTokenType.StartArray:
                var items = new List<PlacedJson>();
                while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
                    items.Add(Read(ref reader, text));
                return new PlacedJson(JsonTokenType.StartArray, offset) { Items = items };
            case JsonTokenType.String:
                return new PlacedJson(JsonTokenType.String, offset, StringOf(ref reader, text));
            default:
                return new PlacedJson(reader.TokenType, offset, System.Text.Encoding.ASCII.GetString(reader.ValueSpan));
        }
    }

    private static string StringOf(ref Utf8JsonReader reader, PolicyText text)
    {
        try
        {
            return reader.GetString()!;
        }
        catch (InvalidOperationException)
        {
            throw text.Error(
                (int)reader.TokenStartIndex, "This string has half of a surrogate pair (\\uD800 to \\uDFFF); write both halves or the character itself");
        }
    }
}
