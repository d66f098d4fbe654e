using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Predastore.Http.Protocol;

namespace Predastore.Http.Admin;

/// <summary>
/// One thing that an administrator can ask of a cluster. Each is a static field of the class <c>*Actions</c> of its area, and the
/// server, the command line and docs/reference/admin-api.md take all that they know of it from there.
/// </summary>
/// <param name="Name">Area and verb, like <c>replica/list</c>: lower-case letters and hyphens.</param>
/// <param name="Effect">Whether it changes something.</param>
/// <param name="Description">What it does, for the reference and for <c>--help</c>.</param>
public abstract record AdminContract(string Name, AdminEffect Effect, string Description)
{
    /// <summary>True if it needs POST, and each of its commands gets a row in the audit.</summary>
    public bool Changes => Effect is AdminEffect.Changes or AdminEffect.Converges;

    private protected static T Read<T>(ReadOnlyMemory<byte> body, JsonTypeInfo<T> form)
    {
        try
        {
            return JsonSerializer.Deserialize(JsonBody.Normalize(body).Span, form)
                ?? throw new AdminException(AdminFault.Invalid, "The body is null.");
        }
        catch (JsonException error)
        {
            throw new AdminException(
                AdminFault.Invalid, $"The body is not valid for this action: {error.Message.ReplaceLineEndings(" ")}");
        }
    }
}

/// <summary>An action that takes JSON and answers with JSON. An empty body counts as <c>{}</c>.</summary>
public sealed record AdminContract<TRequest, TAnswer>(
    string Name, AdminEffect Effect, JsonTypeInfo<TRequest> Request, JsonTypeInfo<TAnswer> Answer, string Description)
    : AdminContract(Name, Effect, Description)
{
    /// <summary>Says what carries it out. That lets failures pass, and <see cref="AdminOutcome"/> gives them a status.</summary>
    public AdminAction By(Func<TRequest, AdminCaller, CancellationToken, Task<TAnswer>> run)
        => new(this, async (body, caller, _, cancel)
            => JsonSerializer.SerializeToUtf8Bytes(await run(Read(body, Request), caller, cancel), Answer));

    /// <summary>The same for work that does not depend on the caller.</summary>
    public AdminAction By(Func<TRequest, CancellationToken, Task<TAnswer>> run) => By((asked, _, cancel) => run(asked, cancel));

    /// <summary>The same for work that takes <see cref="NoArguments"/>.</summary>
    public AdminAction By(Func<CancellationToken, Task<TAnswer>> run) => By((_, _, cancel) => run(cancel));

    internal TRequest Parse(ReadOnlyMemory<byte> body) => Read(body, Request);
}

/// <summary>An action that takes JSON and answers with bytes of any length.</summary>
public sealed record AdminContract<TRequest>(string Name, AdminEffect Effect, JsonTypeInfo<TRequest> Request, string Description)
    : AdminContract(Name, Effect, Description)
{
    /// <summary>Says what writes the bytes. Only a failure before the first byte can get a status.</summary>
    public AdminAction By(Func<TRequest, Stream, CancellationToken, Task> write) => new(this, async (body, _, open, cancel) =>
    {
        await write(Read(body, Request), open(), cancel);
        return null;
    });
}
