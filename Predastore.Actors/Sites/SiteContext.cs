using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Replication;
using Predastore.Shards;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Sites;

/// <summary>The dependencies that all site components share.</summary>
/// <param name="Store">The store of this cluster.</param>
/// <param name="Masters">Its master keys.</param>
/// <param name="Keys">Its keyring.</param>
/// <param name="Open">Opens a client for the other site.</param>
/// <param name="Time">The clock.</param>
public sealed record SiteContext(
    IReplicationStore Store, MasterKeys Masters, IReplicationKeyring Keys, Func<RemoteRow, IReplicationPeer> Open,
    TimeProvider Time)
{
    /// <summary>The name prefix of facts about accounts, in which two sites must never differ.</summary>
    public const string AccountFact = "account ";

    /// <summary>The name prefix of facts about root keys.</summary>
    public const string RootKeyFact = "root key ";

    private const int SessionKeyBytes = 32, AttemptsMax = 3;

    /// <summary>The settings that only the cluster file holds, as this node uses them, by human-readable name.</summary>
    public Func<IReadOnlyDictionary<string, string>> Facts { get; init; } = static () => new Dictionary<string, string>();

    /// <summary>The account that owns lost-and-found buckets.</summary>
    public string Administrator { get; init; } = "";

    /// <summary>The ID of this node.</summary>
    public string Node { get; init; } = "1";

    /// <summary>
    /// Takes away at the primary what a former primary has taken away, and returns sentences that say what has changed. It throws
    /// <see cref="SiteException"/> if it cannot. Only the S3 gateway parses policies, so it supplies this.
    /// </summary>
    public required Func<RejoinedSetting, CancellationToken, Task<string>> Restrict { get; init; }

    internal long NowMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    public async Task<SiteView> ReadAsync(GetSite query, CancellationToken cancel)
    {
        long readMs = NowMs;
        QueryResult result = await Store.QueryAsync(new Query { GetSite = query }, cancel).ConfigureAwait(false);

        // A page with needs is enough to act on.
        for (SitePage? page = result.Site; page is { NeedsFrom.IsEmpty: false, Needs.Count: 0 };)
        {
            var next = new Query { GetSite = new GetSite { Needs = true, NeedsFrom = page.NeedsFrom } };
            page = (await Store.QueryAsync(next, cancel).ConfigureAwait(false)).Site;
            result.Site.Needs.AddRange(page.Needs);
        }

        return SiteView.Of(result, readMs);
    }

    internal static bool IsAccount(string fact) => fact.StartsWith(AccountFact, StringComparison.Ordinal);

    /// <summary>A new key for the session tokens of a pair, wrapped by the master key.</summary>
    internal ByteString NewSessionKey() => Masters.WrapSecret(Entropy.Bytes(SessionKeyBytes));

    /// <summary>True if this site has the KMS key that has wrapped the key of an object.</summary>
    internal async Task<bool> CanUnwrapAsync(SiteView view, InnerSeal seal, CancellationToken cancel)
    {
        try
        {
            await Keys.ExportAsync(seal.Clone(), view.Page.Remote, cancel).ConfigureAwait(false);
            return true;
        }
        catch (ReplicationException error) when (error.Error.Fault == ReplicationFaultKind.Key)
        {
            return false;
        }
    }

    /// <summary>Changes the site's row, unless the site epoch has changed since the view was read.</summary>
    /// <exception cref="SiteException">The state machine refuses the change.</exception>
    internal async Task<SiteRow> ChangeAsync(SiteView read, ChangeSite change, CancellationToken cancel)
    {
        change.Era = read.Row.Era;
        return (await RunAsync(new Command { ChangeSite = change }, cancel).ConfigureAwait(false)).Site.Row;
    }

    /// <summary>Does what the last change of the site has left for later commands.</summary>
    internal Task FinishTasksAsync(CancellationToken cancel) => RunAsync(Command.ResumeTasks(), cancel);

    /// <summary>Runs a command. For a change of the site, that includes the tasks of an earlier change, and its own.</summary>
    /// <exception cref="SiteException">The state machine refuses the command.</exception>
    internal async Task<CommandResult> RunAsync(Command command, CancellationToken cancel)
    {
        CommandResult result = await Store.ExecuteAsync(command.Clone(), cancel).ConfigureAwait(false);
        for (int attempts = 1; result is { Code: not ResultCode.ResultOk, Site: not null } && attempts < AttemptsMax; attempts++)
        {
            await FinishTasksAsync(cancel).ConfigureAwait(false);
            result = await Store.ExecuteAsync(command.Clone(), cancel).ConfigureAwait(false);
        }

        while (result is { Code: ResultCode.ResultOk, Site.Row.IsBusy: true })
            result = await Store.ExecuteAsync(Command.ResumeTasks(), cancel).ConfigureAwait(false);
        return result.Code == ResultCode.ResultOk
            ? result
            : throw new SiteException(result.Message.Length > 0 ? result.Message : "The cluster refused the change with "
                + $"{result.Code}.");
    }
}
