using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Requests;
using Predastore.Shards;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Admin;

/// <summary>The audit rows of admin actions.</summary>
public static class AdminAudit
{
    private const int DetailCharsMax = 2000;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    /// <summary>Gives a row to each change that succeeds without one, so that a handler cannot forget it.</summary>
    public static IEnumerable<AdminAction> Complete(IEnumerable<AdminAction> actions, IObjectStore store)
        => actions.Select(action => action.Contract is { Changes: true, MayChangeNothing: false }
            ? action.FollowedBy(
                () => ChangeScope.Current!.MayHaveChanged ? Task.CompletedTask : WriteAsync(store, "(no metadata changed)"))
            : action);

    /// <summary>
    /// Writes the row of a change that is no command of the metadata, after the change, even if its client has gone.
    /// </summary>
    /// <exception cref="StoreException">The metadata group does not answer.</exception>
    public static async Task WriteAsync(IObjectStore store, string detail)
    {
        if (ChangeScope.Current is not { } change)
            return;
        change.NoteChange();
        CallerScope.Leave();

        // This command collects nothing. It only carries the row, and every replica that knows the audit can apply it.
        var command = new Command { CollectGarbage = new CollectGarbage() };
        command.Audit = change.Describe(command);
        command.Audit.Target = $"{command.Audit.Target} {detail}".Trim();
        long started = TimeProvider.System.GetTimestamp();
        while (true)
        {
            try
            {
                if (await store.QueryAsync(new Query { GetCluster = new GetCluster() }, CancellationToken.None)
                    is { Cluster.FeatureLevel: >= Feature.Audit })
                    await store.ExecuteAsync(command, CancellationToken.None);
                return;
            }
            catch (StoreException error)
                when (error.Failure != StoreFailure.Unknown && TimeProvider.System.GetElapsedTime(started) < Patience)
            {
                // The change may have removed the leader, and a node that has just started has no write session yet.
                await Task.Delay(Pause);
            }
        }
    }

    /// <summary>Adds a detail to the row of a command of the current change. A long one is cut.</summary>
    public static Command WithDetail(Command command, string detail)
    {
        if (ChangeScope.Current?.Describe(command) is not { } row)
            return command;
        row.Target = $"{row.Target} {ShortText.WithEllipsis(detail, DetailCharsMax)}".Trim();
        command.Audit = row;
        return command;
    }

    /// <summary>Gives a command of the current change a row with these words. The command and its row are applied together.</summary>
    /// <remarks>Without an action, the row has the name that the contract declares.</remarks>
    internal static Command Named(Command command, string? action, string target, string account = "")
    {
        AuditRow row = ChangeScope.Current?.Describe(command)
            ?? throw new InvalidOperationException($"{target} is part of an action whose contract says that it changes nothing.");
        (row.Action, row.Target, row.Account) = (action ?? row.Action, target, account);
        command.Audit = row;
        return command;
    }

    /// <summary>The row of a command of a change. It names the action as the audit log does.</summary>
    internal static AuditRow RowOf(
        string action, ReadOnlyMemory<byte> body, AdminCaller caller, Command command, string? name = null)
    {
        var call = AuditedCall.OfAdmin(action, changes: true, body);
        return new AuditRow
        {
            Who = caller.Name,
            From = caller.From,
            RequestId = caller.RequestId,
            Account = command.CreateBucket?.Owner ?? "",
            Action = name ?? call.Action,
            Target = $"{call.Target} {SubjectOf(command)}".Trim(),
        };
    }

    // What the request does not name, or names only deep inside.
    private static string? SubjectOf(Command command) => command switch
    {
        { CreateBucket: { } create } => $"new bucket {create.Name}",
        { UpdateBucket: { } update } => $"bucket {update.Name}",
        { SetRing: { } ring } => $"ring {ring.ExpectedEpoch + 1}",
        { RemoveStorage: { } storage } => $"storage {storage.Id}",
        { UseMasterKey.Next: { } key } => $"master key {MasterKey.NameOf(key.Id)}",
        { RaiseLevel: { } raise } => $"feature level {raise.Level}",
        _ => null,
    };
}
