using System.Diagnostics.CodeAnalysis;

namespace Predastore.Http.Protocol.Forms;

/// <summary>The fields of a form besides its file. Their names have no case.</summary>
internal sealed class FormFields
{
    public const string Acl = "acl";
    public const string Bucket = "bucket";
    public const string File = "file";
    public const string Key = "key";
    public const string Policy = "policy";
    public const string Tagging = "tagging";

    private readonly Dictionary<string, string> _texts = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Names of all fields, as they came.</summary>
    public IEnumerable<string> Names => _texts.Keys;

    /// <summary>Text of a field; null if it is missing or empty: pages also send the fields that nobody has filled in.</summary>
    public string? this[string name] => _texts.TryGetValue(name, out string? text) && text.Length > 0 ? text : null;

    /// <summary>True if the field came, with or without a text.</summary>
    public bool TryGet(string name, [NotNullWhen(true)] out string? text) => _texts.TryGetValue(name, out text);

    /// <summary>Adds a field. False if the form already has a field of that name: one could be checked and the other carried out.</summary>
    public bool TryAdd(string name, string text) => _texts.TryAdd(name, text);

    /// <summary>Gives a field another text.</summary>
    public void Set(string name, string text) => _texts[name] = text;
}
