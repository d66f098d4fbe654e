using System.Security.Cryptography;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Identity;
using Predastore.Http.Requests;

namespace Predastore.Http.Iam;

/// <summary>Carries out calls of the IAM API for the gate and for administrators.</summary>
internal sealed class IamApi(Gate gate)
{
    private const int AttemptsMax = 30;
    private const int PauseMsMax = 20;

    /// <summary>A change is one entry of the metadata's log, which holds 256 KiB.</summary>
    private const int ChangeBytesMax = 255 << 10;

    private static readonly TimeSpan TurnMax = TimeSpan.FromSeconds(20);

    public Gate Gate => gate;

    /// <summary>Carries out one call. What it changes is in force on every node when this returns.</summary>
    /// <returns>Content of the result.</returns>
    /// <exception cref="IamError">It was refused, and nothing has changed.</exception>
    public async Task<object?[]> RunAsync(IamCaller caller, string action, IReadOnlyDictionary<string, string> parameters, CancellationToken cancel)
    {
        if (!IamActions.All.TryGetValue(action, out IamAction? run))
            throw new IamError("InvalidAction", 400, $"The action {action} is not supported.");
        return await RunAsync(caller with { ExpectsChange = AuditedCall.IsIamChange(action) }, action, parameters, run, cancel);
    }

    /// <summary>Carries out an action that may be none of the API's.</summary>
    public async Task<object?[]> RunAsync(
        IamCaller caller, string action, IReadOnlyDictionary<string, string> parameters, IamAction run, CancellationToken cancel)
    {
        await RequireLevelAsync(cancel);
        SemaphoreSlim turn = gate.Turns.Of(caller.Account);
        bool hasTurn = false;
        var revocation = new Revocation();
        try
        {
            for (int attempt = 1; attempt <= AttemptsMax; attempt++)
            {
                var call = new IamCall(gate, caller, action, parameters, cancel);
                object?[] content;
                try
                {
                    content = await run(call);
                }
                catch (IamError) when (call.IsTorn)
                {
                    continue;
                }
                catch (IamError) when (caller.RouteDenial is not null)
                {
                    throw IamError.Denied(caller.RouteDenial());
                }
                catch (IamError error) when (error.Code == IamError.AlreadyApplied)
                {
                    if (await TryConfirmAsync(call))
                        throw;
                    continue;
                }

                if (!call.IsDecided)
                    throw new InvalidOperationException($"{action} does not check any permission.");
                if (!hasTurn && (call.IsTorn || call.Change is not null))
                {
                    hasTurn = await turn.WaitAsync(TurnMax, cancel);
                    if (!hasTurn)
                        break;
                }

                if (!call.IsTorn && await TryCommitAsync(call, revocation))
                    return [.. content, .. await revocation.EndAsync(call)];
                await Task.Delay(RandomNumberGenerator.GetInt32(PauseMsMax), cancel);
            }
        }
        finally
        {
            if (hasTurn)
                turn.Release();
        }

        throw Crowded(caller.Account);
    }

    /// <summary>
    /// Makes a change of another account's rows, as a step of a call. It is in force even if the call then fails.
    /// </summary>
    /// <exception cref="IamError">It was refused.</exception>
    public static async Task ChangeAsync(IamCall call, string account, Func<IamCall, Task> change)
    {
        // It takes no turn: accounts share turns, and the call may hold that very one.
        for (int attempt = 1; attempt <= AttemptsMax; attempt++)
        {
            IamCall step = call.In(account);
            await change(step);
            if (!step.IsTorn && await TryCommitAsync(step))
                return;
            await Task.Delay(RandomNumberGenerator.GetInt32(PauseMsMax), call.Cancel);
        }

        throw Crowded(account);
    }

    /// <exception cref="IamError">The cluster is being upgraded.</exception>
    public async Task RequireLevelAsync(CancellationToken cancel)
    {
        if (gate.Store.FeatureLevel >= Feature.Identities)
            return;
        string why = gate.Hindrance is { } ask ? await ask(cancel) : "An administrator must finish the upgrade with "
            + "'s3d admin upgrade finish'.";
        throw new IamError("NotImplemented", 501,
            $"The cluster is being upgraded, and its older nodes do not support IAM users. {why}");
    }

    private static IamError Crowded(string account)
        => new("ConcurrentModification", 409, $"The account {account} has too many concurrent changes. Retry the request.");

    private static async Task<bool> TryConfirmAsync(IamCall call) => !call.Caller.ExpectsChange || call.ReadAt is not { } revision
        || await UnchangedRows.ConfirmAsync(call.Gate.Store, call.Account, revision, call.Cancel);

    private static async Task<bool> TryCommitAsync(IamCall call, Revocation? revocation = null)
    {
        if (call.Change is not { } change)
        {
            call.Caller.RequireRoute();
            return await TryConfirmAsync(call);
        }

        try
        {
            await new AdminGuard(call).CheckAsync(change);
        }
        catch (IamError) when (call.IsTorn)
        {
            return false;
        }

        // An original decides no request, so it must not block a change while a site is being upgraded.
        foreach (IdentityRow row in change.Puts.Where(row => row.Minio is not null))
            row.Minio = await call.LevelOfSitesAsync() < Feature.MinioOriginals ? null : row.Minio;
        if (change.CalculateSize() is > ChangeBytesMax and int size)
        {
            throw IamError.Limit(
                $"{call.Action} would write {size} bytes of identities and policies, and the limit is {ChangeBytesMax}. "
                + "Delete policies or versions first, or change fewer identities at once.");
        }

        if (revocation is not null)
            await revocation.BeginAsync(call);

        // The guard has completed the rows, and the audit row describes them as they are now.
        var command = new Command { ChangeIdentities = call.Change };
        CommandResult result = call.IsImport
            ? await call.Gate.Store.ExecuteUnlimitedAsync(command, call.Cancel)
            : await call.Gate.Store.ExecuteAsync(command, call.Cancel);
        switch (result.Code)
        {
            case ResultCode.ResultOk:
                return true;
            case ResultCode.ResultConflict:
                return false;
            case ResultCode.ResultTaken:
                throw IamError.Exists(result.Message);
            case ResultCode.ResultQuotaExceeded:
                throw new IamError(IamError.LimitExceeded, 409, result.Message) { IsStoreLimit = true };
            default:
                throw StoreResults.ErrorOf(result.Code, result.Message);
        }
    }
}
