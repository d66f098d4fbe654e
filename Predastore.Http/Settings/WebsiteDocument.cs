using System.Globalization;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using static Predastore.Http.Protocol.XmlShape;

namespace Predastore.Http.Settings;

/// <summary>Reads the document of PutBucketWebsite.</summary>
internal static class WebsiteDocument
{
    private const int RulesMax = 50;

    public static readonly XmlShape Shape = One("WebsiteConfiguration",
        One("IndexDocument", "Suffix"), One("ErrorDocument", "Key"), One("RedirectAllRequestsTo", "HostName", "Protocol"),
        One("RoutingRules", Many(
            "RoutingRule", One("Condition", "KeyPrefixEquals", "HttpErrorCodeReturnedEquals"),
            One("Redirect", "Protocol", "HostName", "ReplaceKeyPrefixWith", "ReplaceKeyWith", "HttpRedirectCode"))));

    /// <summary>Throws unless the document of a request can be stored.</summary>
    /// <exception cref="S3Exception">MalformedXML, InvalidArgument, InvalidRequest, NotImplemented.</exception>
    public static void Check(byte[] document, uint featureLevel)
    {
        XmlNode root = XmlNode.Parse(document, Shape);
        Website site = Read(root);
        if (root["RoutingRules"]?.Children is { } rules
            && (rules.Count == 0 || rules.Any(rule => rule["Redirect"]!.Children is [])))
            throw S3Error.MalformedXml.Because(
                "RoutingRules needs at least one RoutingRule, and each Redirect at least one element.");
        if (site.ErrorKey is "")
            throw S3Error.InvalidArgument.Because(
                "The ErrorDocument Key is not well formed: it must have at least one character.");
        string[] hosts = [.. site.Rules.Select(rule => rule.To.Host).Append(site.All?.Host).OfType<string>()];
        if (hosts.Any(host => host.Length == 0 || host[0] == '/'))
            throw S3Error.InvalidRequest.Because("HostName must begin with the name of a host.");

        // An older node cannot read such settings, and would serve no website.
        if (featureLevel < Feature.RedirectPaths && hosts.Any(host => host.Contains('/')))
        {
            throw S3Error.NotImplemented.Because(
                "The cluster is being upgraded, and its older nodes do not support a HostName with a path. "
                + "An administrator must finish the upgrade with 's3d admin upgrade finish'.");
        }
    }

    /// <summary>Reads a stored document.</summary>
    /// <exception cref="S3Exception">MalformedXML, InvalidArgument, InvalidRequest.</exception>
    public static Website Read(byte[] document) => Read(XmlNode.ParseLoose(document, Shape.Name));

    private static Website Read(XmlNode root)
    {
        if (root["RedirectAllRequestsTo"] is { } all)
        {
            if (root.Children.Count > 1)
                throw S3Error.InvalidArgument.Because("RedirectAllRequestsTo cannot be provided in conjunction with other elements.");
            string host = all.TextOf("HostName") is { Length: > 0 } name ? name : throw S3Error.MalformedXml.Because("RedirectAllRequestsTo needs a HostName.");
            return new Website("", null, new Redirect(Protocol(all), Host(host), null, null, 301), []);
        }

        string index = root["IndexDocument"]?.TextOf("Suffix") ?? throw S3Error.InvalidArgument.Because("A value for IndexDocument Suffix must be provided if RedirectAllRequestsTo is empty.");
        if (index.Length == 0 || index.Contains('/'))
            throw S3Error.InvalidArgument.Because("The IndexDocument Suffix is not well formed: it must have at least one character, and no slash.");
        string? error = root["ErrorDocument"] is { } page ? Key(page, "Key") ?? throw S3Error.MalformedXml.Because("ErrorDocument needs a Key.") : null;
        RoutingRule[] rules = [.. root["RoutingRules"]?.All("RoutingRule").Select(ReadRule) ?? []];
        if (rules.Length > RulesMax)
            throw S3Error.InvalidRequest.Because($"A website has at most {RulesMax} routing rules.");
        return new Website(index, error, null, rules);
    }

    private static RoutingRule ReadRule(XmlNode node)
    {
        XmlNode to = node["Redirect"] ?? throw S3Error.MalformedXml.Because("A RoutingRule needs a Redirect.");
        XmlNode? when = node["Condition"];
        var redirect = new Redirect(
            Protocol(to), to.TextOf("HostName") is { } host ? Host(host) : null, Key(to, "ReplaceKeyWith"),
            Key(to, "ReplaceKeyPrefixWith"),
            to.TextOf("HttpRedirectCode") is { } code ? Status("HttpRedirectCode", code, 300, 399) : 301);
        if (redirect is { Key: not null, Prefix: not null })
            throw S3Error.InvalidRequest.Because("You can only define ReplaceKeyPrefix or ReplaceKey but not both.");
        if (when is not null && when["KeyPrefixEquals"] is null && when["HttpErrorCodeReturnedEquals"] is null)
            throw S3Error.InvalidRequest.Because("Condition cannot be empty. To redirect all requests without a condition, the condition element shouldn't be present.");
        return new RoutingRule(
            Key(when, "KeyPrefixEquals") ?? "",
            when?.TextOf("HttpErrorCodeReturnedEquals") is { } error ? Status("HttpErrorCodeReturnedEquals", error, 400, 599) : 0,
            redirect);
    }

    private static string? Protocol(XmlNode node) => node.TextOf("Protocol") switch
    {
        null => null,
        { } known when known is "http" or "https" => known,
        _ => throw S3Error.InvalidRequest.Because("Invalid protocol, protocol can be http or https. If not defined the protocol will be selected automatically."),
    };

    private static string? Key(XmlNode? node, string name)
    {
        if (node?.TextOf(name) is not { } key)
            return null;
        ResourceName.CheckKey(key);
        return key;
    }

    // It goes into a header.
    private static string Host(string text)
    {
        string name = text.Split('/', 2)[0];
        return name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or ':' or '[' or ']')
            && !text.Contains("://", StringComparison.Ordinal)
            ? name + RedirectLocation.OfSettings(text[name.Length..])
            : throw S3Error.InvalidRequest.Because(
                "HostName must be a host name without a protocol. A port and a path may follow.");
    }

    private static int Status(string name, string text, int min, int max)
        => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int status) && status >= min && status <= max
            ? status
            : throw S3Error.InvalidRequest.Because($"The provided {name} ({text}) is not valid. Valid codes are {min} to {max}.");
}
