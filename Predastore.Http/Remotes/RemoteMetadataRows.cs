using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;
using Predastore.Http.Admin;
using Predastore.Http.Requests;

namespace Predastore.Http.Remotes;

/// <summary>Reads the remotes, and the migrations that use them, for admin actions.</summary>
internal sealed class RemoteMetadataRows(Gate gate)
{
    public AdminRows Rows { get; } = new(gate, Feature.Moves, "migrations and no remotes");

    public static bool IsRunning(MigrationRow migration) => migration.Move.Phase <= MigrationPhase.CutOver;

    /// <summary>Calls a remote, and turns its failure into a refusal of the admin action, followed by the advice.</summary>
    public static async Task<T> CallRemoteAsync<T>(Func<Task<T>> call, string advice)
    {
        try
        {
            return await call();
        }
        catch (RemoteStoreException error)
        {
            throw new AdminException(AdminFault.Refused, $"{error.Message} {advice}");
        }
    }

    /// <summary>All remotes and all migrations.</summary>
    public async Task<MigrationPage> AllAsync(CancellationToken cancel)
    {
        var all = new MigrationPage();
        var query = new Query { ListMoves = new ListMoves() };
        await foreach (QueryResult page in query.PagesAsync(next => Rows.QueryAsync(next, cancel)))
        {
            all.Moves.AddRange(page.Moves.Moves);
            all.Remotes.Clear();
            all.Remotes.AddRange(page.Moves.Remotes);
        }

        return all;
    }
}
