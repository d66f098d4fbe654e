using System.Globalization;
using Predastore.Http.Protocol;
using static Predastore.Http.Protocol.XmlShape;

namespace Predastore.Http.Settings;

/// <summary>The document of CORS settings. Limits and refusals are those of S3.</summary>
internal static class CorsDocument
{
    /// <summary>Largest document.</summary>
    public const int BytesMax = 64 << 10;

    private const int RulesMax = 100;
    private const int IdMax = 255;

    private static readonly string[] KnownMethods = ["GET", "PUT", "POST", "DELETE", "HEAD"];

    public static readonly XmlShape Shape = One("CORSConfiguration", Many(
        "CORSRule", "ID", Texts("AllowedMethod"), Texts("AllowedOrigin"), Texts("AllowedHeader"), Texts("ExposeHeader"),
        "MaxAgeSeconds"));

    /// <summary>Reads the rules in their order.</summary>
    /// <exception cref="S3Exception">MalformedXML, InvalidRequest.</exception>
    public static IReadOnlyList<CorsRule> Read(byte[] document)
    {
        XmlNode root = XmlNode.Parse(document, Shape);
        CorsRule[] rules = [.. root.All("CORSRule").Select(ReadRule)];
        return rules.Length switch
        {
            0 => throw S3Error.MalformedXml.Because("The CORSConfiguration has no CORSRule."),
            > RulesMax => throw S3Error.InvalidRequest.Because($"CORS settings have at most {RulesMax} rules."),
            _ => rules,
        };
    }

    public static void Write(S3XmlWriter xml, IReadOnlyList<CorsRule> rules)
    {
        xml.Declaration().Root("CORSConfiguration");
        foreach (CorsRule rule in rules)
        {
            xml.Open("CORSRule").Element("ID", rule.Id);
            WriteAll("AllowedMethod", rule.Methods);
            WriteAll("AllowedOrigin", rule.Origins);
            WriteAll("AllowedHeader", rule.Headers);
            WriteAll("ExposeHeader", rule.ExposedHeaders);
            xml.Element("MaxAgeSeconds", rule.MaxAgeSeconds?.ToString(CultureInfo.InvariantCulture)).Close();
        }

        xml.Close();

        void WriteAll(string name, IReadOnlyList<string> texts)
        {
            foreach (string text in texts)
                xml.Element(name, text);
        }
    }

    private static CorsRule ReadRule(XmlNode node)
    {
        var rule = new CorsRule
        {
            Id = node.TextOf("ID"),
            Methods = TextsOf("AllowedMethod"),
            Origins = TextsOf("AllowedOrigin"),
            Headers = TextsOf("AllowedHeader"),
            ExposedHeaders = TextsOf("ExposeHeader"),
            MaxAgeSeconds = ReadAge(node.TextOf("MaxAgeSeconds")),
        };
        Check(rule);
        return rule;

        string[] TextsOf(string name) => [.. node.All(name).Select(child => child.Text)];
    }

    private static int? ReadAge(string? text)
    {
        if (text is null)
            return null;
        return int.TryParse(text.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out int seconds)
            ? seconds
            : throw S3Error.MalformedXml.Because("MaxAgeSeconds must be a number of seconds.");
    }

    private static void Check(CorsRule rule)
    {
        if (rule.Methods.Count == 0 || rule.Origins.Count == 0)
            throw S3Error.MalformedXml.Because("A CORSRule needs at least one AllowedMethod and one AllowedOrigin.");
        if (rule.Id?.Length > IdMax)
            throw S3Error.InvalidRequest.Because($"The ID of a CORSRule has at most {IdMax} characters.");
        if (rule.Methods.FirstOrDefault(method => !KnownMethods.Contains(method)) is { } method)
            throw S3Error.InvalidRequest.Because($"Found unsupported HTTP method in CORS config. Unsupported method is {method}. An AllowedMethod is one of {string.Join(", ", KnownMethods)}.");
        CheckWildcards("AllowedOrigin", rule.Origins);
        CheckWildcards("AllowedHeader", rule.Headers);
        foreach (string header in rule.ExposedHeaders)
        {
            if (header.Contains('*'))
                throw S3Error.InvalidRequest.Because($"ExposeHeader \"{header}\" contains a wildcard. Name each header that pages may read.");
            if (header.Length == 0 || !header.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_'))
                throw S3Error.InvalidRequest.Because($"ExposeHeader \"{header}\" contains an invalid character.");
        }
    }

    private static void CheckWildcards(string name, IReadOnlyList<string> patterns)
    {
        if (patterns.FirstOrDefault(pattern => pattern.Count(c => c == '*') > 1) is { } pattern)
            throw S3Error.InvalidRequest.Because($"{name} \"{pattern}\" can not have more than one wildcard.");
    }
}
