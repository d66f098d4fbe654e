using Microsoft.AspNetCore.Http;
using Predastore.Http.Policies;

namespace Predastore.Http.Requests.Rights;

/// <summary>The condition keys of a request that is about no bucket.</summary>
internal sealed class CallFacts(HttpContext http, Gate gate) : IRequestKeys
{
    public KeyValues Find(ConditionKey key) => GeneralFacts.Find(key, http, gate.Time, gate.Region);
}
