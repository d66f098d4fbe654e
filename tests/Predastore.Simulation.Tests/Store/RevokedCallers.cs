using Predastore.Actors.Metadata;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Store;

/// <summary>One node removes an administrator who works at another. None of their commands may be applied after that.</summary>
internal sealed class RevokedCallers
{
    private const string Account = "administrators", Cursor = "of the administrator";

    private static readonly IdentityName Name = new() { Kind = IdentityType.IdentityUser, Id = "AIDAADMIN" };

    private bool _exists;

    public static async Task ToggleAsync(SimProcess gate)
    {
        QueryResult found = await FindAsync(gate);
        var change = new ChangeIdentities { Account = Account, Expected = found.IdentitiesChanged };
        if (IndexOf(found) is null)
            change.Puts.Add(new IdentityRow { Kind = Name.Kind, Id = Name.Id, Folded = Name.Id });
        else
            change.Deletes.Add(Name);
        await gate.Store.ExecuteAsync(new Command { ChangeIdentities = change }, CancellationToken.None);
    }

    public static async Task WorkAsync(SimProcess gate)
    {
        if (IndexOf(await FindAsync(gate)) is not { } index)
            return;
        using CallerScope scope = CallerScope.Begin(index, async () => IndexOf(await FindAsync(gate)));
        for (int step = 0; step < 2 && !scope.IsOutdated; step++)
            await gate.Store.ExecuteAsync(new Command { SetJobCursor = new() { Name = Cursor } }, CancellationToken.None);
    }

    public void CheckApplied(Command command)
    {
        if (command.ChangeIdentities is { Account: Account } change)
            _exists = change.Puts.Count > 0;
        InvariantException.Check(_exists || command.SetJobCursor?.Name != Cursor, "a command of a removed caller was applied");
    }

    private static ulong? IndexOf(QueryResult found) => found.Identities[0].Id.Length > 0 ? found.ReadIndex : null;

    private static Task<QueryResult> FindAsync(SimProcess gate) => gate.Store.QueryAsync(
        new Query { FindIdentities = new() { Account = Account, Names = { Name } } }, CancellationToken.None);
}
