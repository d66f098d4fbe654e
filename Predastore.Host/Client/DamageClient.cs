using System.Runtime.CompilerServices;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Damage;

namespace Predastore.Host.Client;

/// <summary>Follows the pages of the damage actions. It holds one page, because millions of objects may be lost.</summary>
internal sealed class DamageClient(StatusTarget cluster, TimeProvider time)
{
    // A page ends with a whole object, which the node reads or copies.
    private static readonly TimeSpan ChangeTimeout = TimeSpan.FromHours(12);

    private readonly AdminClient _client = new(time);

    /// <summary>The lost objects of a selection, including those that were given up and that a lock keeps.</summary>
    public static DamageQuery LostIn(DamageSelection selection) => new()
    {
        Bucket = selection.Bucket,
        Prefix = selection.Prefix,
        Key = selection.Key,
        States = [DamageWords.Lost, DamageWords.GivenUp],
    };

    /// <summary>The limit of the query is that of all pages together.</summary>
    public async IAsyncEnumerable<DamagePage> PagesAsync(DamageQuery query, [EnumeratorCancellation] CancellationToken cancel)
    {
        do
        {
            DamagePage page = await _client.RunAsync(cluster, DamageActions.List, query, AdminClient.ActionTimeout, cancel);
            yield return page;
            query = query with { After = page.Next, Limit = query.Limit - page.Objects.Count };
        }
        while (query is { After: not null, Limit: null or > 0 });
    }

    public IAsyncEnumerable<DamagedObject> ObjectsAsync(DamageQuery query, CancellationToken cancel)
        => PagesAsync(query, cancel).SelectMany(page => page.Objects);

    public async IAsyncEnumerable<DamageOutcome> ChangeAsync<TRequest>(
        AdminContract<TRequest, DamageOutcomes> action, TRequest request, [EnumeratorCancellation] CancellationToken cancel)
        where TRequest : DamageSelection
    {
        do
        {
            DamageOutcomes page = await _client.RunAsync(cluster, action, request, ChangeTimeout, cancel);
            foreach (DamageOutcome outcome in page.Outcomes)
                yield return outcome;
            request = request with { After = page.Next };
        }
        while (request.After is not null);
    }
}
