using System.Globalization;
using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Identity;
using Predastore.Http.Settings;

namespace Predastore.Http.Requests;

/// <summary>
/// The headers that let pages of other origins read an answer. Errors have them, too: without them a page cannot tell an expired URL from a broken
/// connection.
/// </summary>
internal static class CorsHeaders
{
    private const string Vary = "Origin, Access-Control-Request-Headers, Access-Control-Request-Method";

    // An error must not wait longer for the settings of its bucket.
    private static readonly TimeSpan FindWait = TimeSpan.FromSeconds(2);
    private static readonly object Decided = new();

    /// <summary>True if a page sent the request, and nobody has looked yet whether it may read the answer.</summary>
    public static bool AreDue(HttpContext http)
        => http.Request.Headers.Origin.Count > 0 && !HttpMethods.IsOptions(http.Request.Method) && !http.Items.ContainsKey(Decided);

    /// <summary>
    /// Puts them on an error that came before the row of the bucket was read. If the row cannot be read now, the error is sent without them.
    /// </summary>
    public static async Task FindAsync(HttpContext http, Gate gate, string bucket)
    {
        if (bucket.Length == 0)
            return;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted);
        limit.CancelAfter(FindWait);
        try
        {
            QueryResult found = await gate.Store.QueryAsync(new Query { GetBucket = new GetBucket { Name = bucket } }, limit.Token);
            Write(http, gate.CorsOf(found.Bucket));
        }
        catch (Exception error) when (error is StoreException or OperationCanceledException)
        {
            return;
        }
    }

    /// <summary>Puts them on the answer to a request that is no preflight request.</summary>
    /// <param name="http">The request.</param>
    /// <param name="rules">Of the request's bucket; none if it has no CORS settings.</param>
    public static void Write(HttpContext http, IReadOnlyList<CorsRule> rules)
    {
        IHeaderDictionary asked = http.Request.Headers;
        string origin = asked.Origin.ToString();
        if (origin.Length > 0)
            http.Items.TryAdd(Decided, null);

        // A long copy may read the row again after its answer has begun.
        if (rules.Count == 0 || http.Response.HasStarted)
            return;

        // Answers to requests without an origin need it, too: a cache must not give them to a page.
        http.Response.Headers.Vary = Vary;
        if (origin.Length == 0)
            return;
        string method = asked.AccessControlRequestMethod.ToString() is { Length: > 0 } named ? named : http.Request.Method;
        foreach (CorsRule rule in rules)
        {
            if (rule.Methods.Contains(method) && rule.AllowedOrigin(origin) is { } allowed)
            {
                Write(http.Response.Headers, rule, allowed);
                return;
            }
        }
    }

    /// <summary>Puts those of the default rules on an answer, if there are such rules.</summary>
    public static void WriteDefault(HttpContext http, Gate gate)
    {
        if (gate.CorsOf(null) is [_, ..] rules)
            Write(http, rules);
    }

    /// <summary>Answers a preflight request by the first rule that allows all of it. False if there is none.</summary>
    /// <param name="answer">Gets the headers.</param>
    /// <param name="rules">Of the bucket.</param>
    /// <param name="origin">Of the page.</param>
    /// <param name="method">That the page will use.</param>
    /// <param name="headers">That the page will send.</param>
    public static bool TryWritePreflight(
        IHeaderDictionary answer, IReadOnlyList<CorsRule> rules, string origin, string method, IReadOnlyList<string> headers)
    {
        foreach (CorsRule rule in rules)
        {
            if (!rule.Methods.Contains(method) || rule.AllowedOrigin(origin) is not { } allowed || !headers.All(rule.AllowsHeader))
                continue;
            answer.Vary = Vary;
            Write(answer, rule, allowed);
            if (headers.Count > 0)
                answer.AccessControlAllowHeaders = string.Join(", ", headers);
            return true;
        }

        return false;
    }

    private static void Write(IHeaderDictionary answer, CorsRule rule, string origin)
    {
        answer.AccessControlAllowOrigin = origin;
        answer.AccessControlAllowMethods = string.Join(", ", rule.Methods);
        if (rule.ExposedHeaders.Count > 0)
            answer.AccessControlExposeHeaders = string.Join(", ", rule.ExposedHeaders);
        if (rule.MaxAgeSeconds is { } seconds)
            answer.AccessControlMaxAge = seconds.ToString(CultureInfo.InvariantCulture);

        // Browsers refuse this header together with a '*'.
        if (origin != "*")
            answer.AccessControlAllowCredentials = "true";
    }
}
