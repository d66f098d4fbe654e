using Predastore.Http.Protocol;

namespace Predastore.Http.Settings;

/// <summary>How a bucket is served as a website.</summary>
/// <param name="Index">Name of the page of a folder; empty where everything is redirected.</param>
/// <param name="ErrorKey">Key of the page that is shown with an error; null for a plain one.</param>
/// <param name="All">Where every request is sent; null if the bucket itself answers.</param>
/// <param name="Rules">Redirects, of which the first that fits counts.</param>
internal sealed record Website(string Index, string? ErrorKey, Redirect? All, IReadOnlyList<RoutingRule> Rules)
{
    /// <summary>The key of the object for a path: a folder stands for its page.</summary>
    public string PageOf(string path) => path.Length == 0 || path.EndsWith('/') ? path + Index : path;

    /// <summary>The redirect for a path, if any.</summary>
    /// <param name="path">Without the first slash.</param>
    /// <param name="status">Status of the error that the request ended with; 0 before it was tried.</param>
    public RoutingRule? RuleFor(string path, int status)
        => Rules.FirstOrDefault(rule => path.StartsWith(rule.Prefix, StringComparison.Ordinal) && rule.Status == status);
}

/// <summary>A redirect with its condition.</summary>
/// <param name="Prefix">Keys for which it counts; "" for all.</param>
/// <param name="Status">Status of an error for which it counts; 0 to redirect before the object is looked up.</param>
/// <param name="To">Where to.</param>
internal sealed record RoutingRule(string Prefix, int Status, Redirect To);

/// <summary>Another address. What is null stays as the client asked for it.</summary>
/// <param name="Protocol">http or https.</param>
/// <param name="Host">Host name, which may have a port and a path.</param>
/// <param name="Key">The whole key.</param>
/// <param name="Prefix">What replaces the prefix of the rule.</param>
/// <param name="Code">Status of the answer.</param>
internal sealed record Redirect(string? Protocol, string? Host, string? Key, string? Prefix, int Code)
{
    /// <summary>
    /// What follows the host in the new URL. The part that the visitor wrote stays a key, whatever its characters.
    /// </summary>
    public string TargetFor(string path, string prefix) => this switch
    {
        { Key: { } key } => RedirectLocation.OfSettings(key),
        { Prefix: { } start }
            => RedirectLocation.OfSettings(start) + PercentCoding.Encode(path[prefix.Length..], keepSlash: true),
        _ => PercentCoding.Encode(path, keepSlash: true),
    };
}
