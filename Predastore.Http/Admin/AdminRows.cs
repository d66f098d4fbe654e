using Predastore.Actors.Metadata;
using Predastore.Http.Requests;

namespace Predastore.Http.Admin;

/// <summary>
/// The metadata, for actions that need a feature level. Below it queries and changes throw <see cref="AdminException"/>.
/// </summary>
/// <param name="gate">The services of the node.</param>
/// <param name="level">The <see cref="Feature"/> that the actions need.</param>
/// <param name="feature">What older nodes do not know, in the plural.</param>
internal sealed class AdminRows(Gate gate, uint level, string feature)
{
    public Task<QueryResult> QueryAsync(Query query, CancellationToken cancel) => GuardAsync(() => gate.Store.QueryAsync(query, cancel), cancel);

    /// <summary>Carries a command out. Its audit row has the name that the contract declares, and this target.</summary>
    public Task ChangeAsync(Command command, string target, CancellationToken cancel)
        => ChangeAsync(command, null, target, cancel);

    /// <summary>Carries a command out, and gives its row in the audit these words.</summary>
    public async Task ChangeAsync(Command command, string? action, string target, CancellationToken cancel)
    {
        AdminAudit.Named(command, action, target);
        CommandResult result = await GuardAsync(() => gate.Store.ExecuteAsync(command, cancel), cancel);
        if (result.Code == ResultCode.ResultOk)
            return;
        Exception cause = StoreResults.ErrorOf(result.Code, result.Message);
        throw result.Code is ResultCode.ResultNotFound or ResultCode.ResultNoSuchBucket
            ? new AdminException(AdminFault.NotFound, $"There is no {target}.", cause)
            : new AdminException(AdminFault.Refused, $"Nothing was changed: {result.Message}", cause);
    }

    /// <summary>Refuses an account that is neither in the cluster file nor in the metadata. It works at every level.</summary>
    public async Task RequireAccountAsync(string account, CancellationToken cancel)
    {
        if (gate.Identities.File.FindAccount(account) is not null)
            return;
        var query = new Query { FindIdentities = new FindIdentities { Names = { new IdentityName { Kind = IdentityType.IdentityAccount, Id = account } } } };
        if ((await gate.Store.QueryAsync(query, cancel)).Identities.All(row => row.Id.Length == 0))
            throw new AdminException(AdminFault.NotFound, $"There is no account {account}. 's3d admin account list' shows them.");
    }

    private async Task<T> GuardAsync<T>(Func<Task<T>> run, CancellationToken cancel)
    {
        if (gate.Store.FeatureLevel >= level)
            return await run();
        string advice = gate.Hindrance is { } ask
            ? await ask(cancel)
            : "Finish the upgrade with 's3d admin upgrade finish'.";
        throw new AdminException(
            AdminFault.Refused, $"The cluster is being upgraded, and its older nodes do not support {feature}. {advice}");
    }
}
