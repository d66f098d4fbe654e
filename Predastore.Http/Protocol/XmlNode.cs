using System.Text;
using System.Xml;

namespace Predastore.Http.Protocol;

/// <summary>
/// A request document, read with every bound on: no DTD, no entity, bounded bytes, depth and elements. Names are local names, so
/// documents with and without the namespace read alike.
/// </summary>
public sealed class XmlNode
{
    /// <summary>Nesting allowed; S3's deepest document has 6.</summary>
    public const int DepthMax = 16;

    /// <summary>Elements allowed: 10,000 parts with number, ETag, checksum, size and time, and room.</summary>
    public const int ElementsMax = 64_000;

    /// <summary>Longest tag, in bytes: a reader keeps every attribute of one, and S3's documents have at most one.</summary>
    public const int TagBytesMax = 4096;

    private readonly List<XmlNode> _children = [];

    // Comments divide text into pieces. Join all pieces at once, because joining them one by one takes quadratic time.
    private StringBuilder? _text;

    private XmlNode(string name) => Name = name;

    public string Name { get; internal set; }

    /// <summary>Its own text; "" if it has none.</summary>
    public string Text { get; private set; } = "";

    /// <summary>The value of an <c>xsi:type</c> attribute; null if there is none.</summary>
    public string? Type { get; private set; }

    /// <summary>Name of an attribute without a namespace, of which S3's documents have none; null if there is none.</summary>
    public string? Attribute { get; private init; }

    /// <summary>Line of its name in the document, from 1.</summary>
    public int Line { get; private init; }

    /// <summary>Column of its name in the document, from 1.</summary>
    public int Column { get; private init; }

    public IReadOnlyList<XmlNode> Children => _children;

    /// <summary>The first child of that name.</summary>
    public XmlNode? this[string name] => _children.Find(child => child.Name == name);

    /// <summary>Text of the first child of that name; null if there is none.</summary>
    public string? TextOf(string name) => this[name]?.Text;

    /// <summary>All children of that name.</summary>
    public IEnumerable<XmlNode> All(string name) => _children.Where(child => child.Name == name);

    /// <summary>Reads the document of a request. It may only have the elements that <see cref="DocumentShapes"/> lists.</summary>
    /// <exception cref="S3Exception">MalformedXML, NotImplemented.</exception>
    public static XmlNode Parse(ReadOnlyMemory<byte> document, string root) => Parse(document, DocumentShapes.All[root]);

    /// <summary>Reads the document of a request. It may only have the elements of this shape.</summary>
    /// <exception cref="S3Exception">MalformedXML, NotImplemented.</exception>
    internal static XmlNode Parse(ReadOnlyMemory<byte> document, XmlShape shape)
    {
        XmlNode node = ParseLoose(document, shape.Name);
        shape.Check(node);
        return node;
    }

    /// <summary>Reads a document whatever its elements are: one that is stored already, or that another store wrote.</summary>
    /// <exception cref="S3Exception">MalformedXML.</exception>
    public static XmlNode ParseLoose(ReadOnlyMemory<byte> document, string root)
    {
        var settings = new XmlReaderSettings
        {
            DtdProcessing = DtdProcessing.Prohibit,
            XmlResolver = null,
            MaxCharactersInDocument = Math.Max(1, document.Length),
            IgnoreComments = true,
            IgnoreProcessingInstructions = true,
            CheckCharacters = false,
        };
        try
        {
            CheckTags(document.Span);
            using var stream = new MemoryStream(document.ToArray(), writable: false);
            using var reader = XmlReader.Create(stream, settings);
            XmlNode node = Read(reader);
            return RootNames.Proper(node.Name) == root
                ? node
                : throw S3Error.MalformedXml.Because($"The root element of the document must be {root}.");
        }
        catch (XmlException error) when (error.LineNumber > 0)
        {
            throw S3Error.MalformedXml.Because(
                $"Line {error.LineNumber}, column {error.LinePosition}: the XML is not well-formed.");
        }
        catch (Exception error) when (error is XmlException or InvalidOperationException or ArgumentException)
        {
            throw new S3Exception(S3Error.MalformedXml);
        }
    }

    private static void CheckTags(ReadOnlySpan<byte> document)
    {
        while (document.IndexOf((byte)'<') is >= 0 and int start)
        {
            document = document[start..];
            int end = document[..Math.Min(document.Length, TagBytesMax)].IndexOf((byte)'>');
            if (end < 0)
                throw new S3Exception(S3Error.MalformedXml);
            document = document[end..];
        }
    }

    // Some SDKs write xsi:type without its namespace.
    private static string? PlainAttribute(XmlReader reader)
    {
        string? found = null;
        while (found is null && reader.MoveToNextAttribute())
            found = reader.NamespaceURI.Length == 0 && reader.LocalName != "type" ? reader.LocalName : null;
        reader.MoveToElement();
        return found;
    }

    private static XmlNode Read(XmlReader reader)
    {
        var stack = new Stack<XmlNode>();
        XmlNode? root = null;
        int elements = 0;
        while (reader.Read())
        {
            switch (reader.NodeType)
            {
                case XmlNodeType.Element:
                    if (++elements > ElementsMax || stack.Count >= DepthMax)
                        throw S3Error.MalformedXml.Because(
                            $"A document has at most {ElementsMax} elements, in {DepthMax} levels.");
                    var node = new XmlNode(reader.LocalName)
                    {
                        Type = reader.GetAttribute("type", "http://www.w3.org/2001/XMLSchema-instance"),
                        Line = ((IXmlLineInfo)reader).LineNumber,
                        Column = ((IXmlLineInfo)reader).LinePosition,
                        Attribute = PlainAttribute(reader),
                    };
                    if (stack.TryPeek(out XmlNode? parent))
                        parent._children.Add(node);
                    else
                        root = node;
                    if (!reader.IsEmptyElement)
                        stack.Push(node);
                    break;
                case XmlNodeType.EndElement:
                    XmlNode ended = stack.Pop();
                    (ended.Text, ended._text) = (ended._text?.ToString() ?? "", null);
                    break;
                case XmlNodeType.Text or XmlNodeType.CDATA or XmlNodeType.SignificantWhitespace or XmlNodeType.Whitespace:
                    // Keep white space if the element has no children, because a key may be a single space.
                    if (stack.TryPeek(out XmlNode? owner) && (owner._children.Count == 0 || !string.IsNullOrWhiteSpace(reader.Value)))
                        (owner._text ??= new StringBuilder()).Append(reader.Value);
                    break;
            }
        }

        return root ?? throw new S3Exception(S3Error.MalformedXml);
    }
}
