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

    /// <summary>
    /// True if unknown fields are refused. That holds for every change, because a misspelt option or filter would be taken for an
    /// absent one. Other actions set it if their response would mislead in the same way.
    /// </summary>
    public bool IsStrict { get => field || Changes; init; }

    /// <exception cref="AdminException">The body is not a valid request.</exception>
    public abstract void Validate(ReadOnlyMemory<byte> body);

    private protected T Read<T>(ReadOnlyMemory<byte> body, JsonTypeInfo<T> form)
    {
        try
        {
            if (IsStrict)
                KnownFields.Require(JsonBody.Normalize(body), form);
            return JsonSerializer.Deserialize(JsonBody.Normalize(body).Span, form)
                ?? throw new AdminException(AdminFault.Invalid, "The body is null.");
        }
        catch (Exception error) when (error is JsonException or NotSupportedException or InvalidOperationException)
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
    /// <summary>Throws <see cref="AdminException"/> for a request that its JSON form cannot rule out.</summary>
    public Action<TRequest>? Check { get; init; }

    /// <summary>Says what carries it out. That lets failures pass, and <see cref="AdminOutcome"/> gives them a status.</summary>
    public AdminAction By(Func<TRequest, AdminCaller, CancellationToken, Task<TAnswer>> run)
        => new(this, async (body, caller, _, cancel)
            => JsonSerializer.SerializeToUtf8Bytes(await run(Parse(body), caller, cancel), Answer));

    /// <summary>The same for work that does not depend on the caller.</summary>
    public AdminAction By(Func<TRequest, CancellationToken, Task<TAnswer>> run) => By((asked, _, cancel) => run(asked, cancel));

    /// <summary>The same for work that takes <see cref="NoArguments"/>.</summary>
    public AdminAction By(Func<CancellationToken, Task<TAnswer>> run) => By((_, _, cancel) => run(cancel));

    public override void Validate(ReadOnlyMemory<byte> body) => Parse(body);

    /// <exception cref="AdminException">The request is not valid.</exception>
    public TRequest Parse(ReadOnlyMemory<byte> body)
    {
        TRequest request = Read(body, Request);
        Check?.Invoke(request);
        return request;
    }
}

/// <summary>An action that takes JSON and answers with bytes of any length.</summary>
public sealed record AdminContract<TRequest>(string Name, AdminEffect Effect, JsonTypeInfo<TRequest> Request, string Description)
    : AdminContract(Name, Effect, Description)
{
    public override void Validate(ReadOnlyMemory<byte> body) => Read(body, Request);

    /// <summary>Says what writes the bytes. Only a failure before the first byte can get a status.</summary>
    public AdminAction By(Func<TRequest, Stream, CancellationToken, Task> write) => new(this, async (body, _, open, cancel) =>
    {
        await write(Read(body, Request), open(), cancel);
        return null;
    });
}
