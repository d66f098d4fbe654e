using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Replication;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Sites;

/// <summary>What the work of a site is built from.</summary>
/// <param name="Store">This cluster.</param>
/// <param name="Masters">Its master keys.</param>
/// <param name="Keys">Its keyring.</param>
/// <param name="Open">Gives the way to the other site.</param>
/// <param name="Time">The clock.</param>
public sealed record SiteParts(
    IReplicationStore Store, MasterKeys Masters, IReplicationKeyring Keys, Func<RemoteRow, IReplicationPeer> Open, TimeProvider Time)
{
    /// <summary>Two sites must never differ in facts whose names begin so.</summary>
    public const string AccountFact = "account ";

    /// <summary>The names of the facts about root keys begin so.</summary>
    public const string RootKeyFact = "root key ";

    /// <summary>What only the cluster file holds, as this node uses it, by names that people understand.</summary>
    public Func<IReadOnlyDictionary<string, string>> Facts { get; init; } = static () => new Dictionary<string, string>();

    /// <summary>The account that owns lost-and-found buckets.</summary>
    public string Administrator { get; init; } = "";

    /// <summary>The number of this node.</summary>
    public string Node { get; init; } = "1";

    internal long NowMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    public async Task<SiteView> ReadAsync(GetSite query, CancellationToken cancel)
    {
        long readMs = NowMs;
        return SiteView.Of(await Store.QueryAsync(new Query { GetSite = query }, cancel).ConfigureAwait(false), readMs);
    }

    internal static bool IsAccount(string fact) => fact.StartsWith(AccountFact, StringComparison.Ordinal);

    /// <summary>Takes a step, unless the era has changed since the view was read.</summary>
    /// <exception cref="SiteException">It is refused.</exception>
    internal async Task<SiteRow> ChangeAsync(SiteView read, ChangeSite change, CancellationToken cancel)
    {
        change.Era = read.Row.Era;
        return (await RunAsync(new Command { ChangeSite = change }, cancel).ConfigureAwait(false)).Site.Row;
    }

    /// <exception cref="SiteException">It is refused.</exception>
    internal async Task<CommandResult> RunAsync(Command command, CancellationToken cancel)
    {
        CommandResult result = await Store.ExecuteAsync(command, cancel).ConfigureAwait(false);
        return result.Code == ResultCode.ResultOk
            ? result
            : throw new SiteException(result.Message.Length > 0 ? result.Message : $"The cluster refuses with {result.Code}.");
    }
}
