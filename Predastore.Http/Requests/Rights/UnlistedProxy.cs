using Microsoft.AspNetCore.Http;
using Predastore.Http.Policies;

namespace Predastore.Http.Requests.Rights;

/// <summary>
/// Marks a request that says it was forwarded, by a peer that is not trusted to say for whom. The peer may be a proxy, or a
/// client that lies. So neither its address nor the one that it names may decide a policy.
/// </summary>
/// <param name="Why">The end of a sentence for the denial, with what to do.</param>
internal sealed record UnlistedProxy(string Why)
{
    /// <summary>Null for a request whose client is known.</summary>
    public static UnlistedProxy? Of(HttpContext http) => http.Features.Get<UnlistedProxy>();

    /// <summary>True if the peer says that its client came without TLS.</summary>
    public bool ReportsPlainHttp { get; init; }

    /// <summary>The value of each condition key that describes the client's connection.</summary>
    public KeyValues Unknown => new() { UnknownBecause = Why };
}
