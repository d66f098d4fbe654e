using System.Text;
using System.Text.Json.Nodes;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;

namespace Predastore.Http.Admin;

/// <summary>
/// An <see cref="AdminContract"/> with what carries it out. Every action runs through here, so all get their audit rows and the
/// status of their failures in the same way. It knows no HTTP, and whoever calls it has made sure that the caller may. Thread-safe.
/// </summary>
public sealed class AdminAction
{
    private readonly Work _work;

    internal AdminAction(AdminContract contract, Work work) => (Contract, _work) = (contract, work);

    internal delegate Task<byte[]?> Work(ReadOnlyMemory<byte> body, AdminCaller caller, Func<Stream> open, CancellationToken cancel);

    public AdminContract Contract { get; }

    /// <summary>The same action, after a check of the request body that throws to refuse it.</summary>
    internal AdminAction GuardedBy(Func<ReadOnlyMemory<byte>, CancellationToken, Task> check)
        => new(Contract, async (body, caller, open, cancel) =>
        {
            await check(body, cancel);
            return await _work(body, caller, open, cancel);
        });

    /// <summary>The same action, with a last step that runs if it has succeeded.</summary>
    internal AdminAction FollowedBy(Func<Task> step) => new(Contract, async (body, caller, open, cancel) =>
    {
        byte[]? answer = await _work(body, caller, open, cancel);
        await step();
        return answer;
    });

    /// <summary>The same action, with a change to its refusals and to the field <c>message</c> of its response.</summary>
    public AdminAction WithMessages(Func<string, string> change) => new(Contract, async (body, caller, open, cancel) =>
    {
        try
        {
            byte[]? answer = await _work(body, caller, open, cancel);
            if (answer is null || JsonNode.Parse(answer) is not JsonObject json || (string?)json["message"] is not { } message)
                return answer;
            json["message"] = change(message);
            return Encoding.UTF8.GetBytes(json.ToString());
        }
        catch (AdminException refusal)
        {
            throw new AdminException(refusal.Fault, change(refusal.Message), refusal.InnerException);
        }
        catch (StorageChangeException refusal)
        {
            throw new StorageChangeException(refusal.Refused, change(refusal.Message));
        }
    });

    /// <summary>Carries it out. Every command that a change proposes has a row for the audit in it.</summary>
    /// <param name="open">Gives the place for the answer of an action that answers with bytes.</param>
    /// <returns>The JSON of the answer; null after bytes.</returns>
    /// <exception cref="AdminException">It was not done, or not as far as is known.</exception>
    public async Task<byte[]?> RunAsync(ReadOnlyMemory<byte> body, AdminCaller caller, Func<Stream> open, CancellationToken cancel)
    {
        using ChangeScope? change = Contract.Changes
            ? ChangeScope.Begin(command => AdminAudit.RowOf(Contract.Name, body, caller, command, Contract.AuditName))
            : null;
        try
        {
            return await _work(body, caller, open, cancel);
        }
        catch (Exception error) when (AdminOutcome.Of(error, change) is { } outcome)
        {
            throw outcome;
        }
    }
}
