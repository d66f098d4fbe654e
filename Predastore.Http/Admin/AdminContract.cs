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
    /// <summary>The policy actions that a caller needs, all of them. Without any, only the root key may call it.</summary>
    public IReadOnlyList<string> Needs { get; init; } = [];

    /// <summary>Every change must say this.</summary>
    public LockRule? UnderLock { get; init; }

    /// <summary>The action in its audit rows, unless the handler names a step. Default: <c>admin AREA/VERB</c>.</summary>
    public string? AuditName { get; init; }

    /// <summary>
    /// True for a change that is polled, has a dry run, or also reads. Any other one gets an audit row whenever it succeeds. With
    /// this, the handler must call <see cref="AdminAudit.WriteAsync"/> for what it changes outside the metadata.
    /// </summary>
    public bool MayChangeNothing { get; init; }

    /// <summary>The flags of its command that each set a field of the request.</summary>
    public IReadOnlyList<AdminFlag> Flags { get; init; } = [];

    /// <summary>Command lines for the help and the CLI reference, without <c>s3d admin</c>.</summary>
    public IReadOnlyList<string> Examples { get; init; } = [];

    /// <summary>The list in the response that continues if its <c>next</c> is sent back as <c>after</c>.</summary>
    public string? PagedList { get; init; }

    /// <summary>The JSON form of the request.</summary>
    public abstract JsonTypeInfo RequestForm { get; }

    /// <summary>True if it needs POST, and each of its commands gets a row in the audit.</summary>
    public bool Changes => Effect is AdminEffect.Changes or AdminEffect.Converges;

    /// <summary>
    /// True if unknown fields are refused. That holds for every change, because a misspelt option or filter would be taken for an
    /// absent one. Other actions set it if their response would mislead in the same way.
    /// </summary>
    public bool IsStrict { get => field || Changes; init; }

    /// <summary>Returns the request.</summary>
    /// <exception cref="AdminException">It is not valid.</exception>
    public abstract object Validate(ReadOnlyMemory<byte> body);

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
    public override JsonTypeInfo RequestForm => Request;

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

    public override object Validate(ReadOnlyMemory<byte> body) => Parse(body)!;

    private TRequest Parse(ReadOnlyMemory<byte> body)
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
    public override JsonTypeInfo RequestForm => Request;

    public override object Validate(ReadOnlyMemory<byte> body) => Read(body, Request)!;

    /// <summary>Says what writes the bytes. Only a failure before the first byte can get a status.</summary>
    public AdminAction By(Func<TRequest, Stream, CancellationToken, Task> write) => new(this, async (body, _, open, cancel) =>
    {
        await write(Read(body, Request), open(), cancel);
        return null;
    });
}
