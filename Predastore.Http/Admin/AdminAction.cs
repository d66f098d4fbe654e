using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Predastore.Actors.Metadata;

namespace Predastore.Http.Admin;

/// <summary>
/// One thing an operator can ask of a cluster: JSON goes in, JSON comes out. It knows nothing of the door it is reached through, and
/// whoever calls it has made sure that the caller may. Thread-safe.
/// </summary>
public sealed class AdminAction
{
    private readonly Func<ReadOnlyMemory<byte>, AdminCaller, CancellationToken, Task<byte[]>> _run;
    private readonly Func<ReadOnlyMemory<byte>, Stream, CancellationToken, Task>? _write;

    private AdminAction(string name, bool changes, Func<ReadOnlyMemory<byte>, AdminCaller, CancellationToken, Task<byte[]>> run)
        => (Name, Changes, _run) = (name, changes, run);

    private AdminAction(string name, Func<ReadOnlyMemory<byte>, Stream, CancellationToken, Task> write)
        : this(name, changes: false, (_, _, _) => throw new InvalidOperationException($"{name} answers with a stream")) => _write = write;

    /// <summary>Area and verb, like <c>replica/list</c>: lower-case letters and hyphens.</summary>
    public string Name { get; }

    /// <summary>True if it may change something: a door never repeats it by itself.</summary>
    public bool Changes { get; }

    /// <summary>An action that takes and gives records.</summary>
    /// <param name="name">Area and verb.</param>
    /// <param name="changes">True if it may change something.</param>
    /// <param name="request">Form of what it takes; an empty body counts as <c>{}</c>.</param>
    /// <param name="answer">Form of what it gives.</param>
    /// <param name="run">Carries it out; throws <see cref="AdminException"/> or <see cref="StoreException"/>.</param>
    public static AdminAction Create<TRequest, TAnswer>(
        string name, bool changes, JsonTypeInfo<TRequest> request, JsonTypeInfo<TAnswer> answer,
        Func<TRequest, CancellationToken, Task<TAnswer>> run)
        => Create(name, changes, request, answer, (asked, _, cancel) => run(asked, cancel));

    /// <summary>An action that takes nothing and answers with bytes of any length.</summary>
    /// <param name="name">Area and verb.</param>
    /// <param name="write">Writes them; throws <see cref="AdminException"/> before the first one, if there are none to be had.</param>
    public static AdminAction Create(string name, Func<Stream, CancellationToken, Task> write) => new(name, (_, output, cancel) => write(output, cancel));

    /// <summary>An action that takes a record, changes nothing, and answers with bytes.</summary>
    public static AdminAction Create<TRequest>(string name, JsonTypeInfo<TRequest> request, Func<TRequest, Stream, CancellationToken, Task> write)
        => new(name, (body, output, cancel) => write(Read(body, request), output, cancel));

    /// <summary>As the other, for an action that says in the audit who asked for it.</summary>
    public static AdminAction Create<TRequest, TAnswer>(
        string name, bool changes, JsonTypeInfo<TRequest> request, JsonTypeInfo<TAnswer> answer,
        Func<TRequest, AdminCaller, CancellationToken, Task<TAnswer>> run)
        => new(name, changes, async (body, caller, cancel)
            => JsonSerializer.SerializeToUtf8Bytes(await run(Read(body, request), caller, cancel), answer));

    /// <summary>Carries it out. Every command that a change proposes gets a row in the audit.</summary>
    /// <exception cref="AdminException">It was not done, or not as far as is known.</exception>
    public async Task<byte[]> RunAsync(ReadOnlyMemory<byte> body, AdminCaller caller, CancellationToken cancel)
    {
        using ChangeScope? change = Changes ? ChangeScope.Begin(command => AdminAudit.RowOf(Name, body, caller, command)) : null;
        try
        {
            return await _run(body, caller, cancel);
        }
        catch (Exception error) when (AdminOutcome.Of(error, change) is { } outcome)
        {
            throw outcome;
        }
    }

    /// <summary>True if it answers by <see cref="WriteAsync"/>.</summary>
    public bool Streams => _write is not null;

    /// <summary>Carries out an action that answers with bytes of any length.</summary>
    /// <exception cref="AdminException">It was not done; nothing was written.</exception>
    public async Task WriteAsync(ReadOnlyMemory<byte> body, Stream output, CancellationToken cancel)
    {
        try
        {
            await _write!(body, output, cancel);
        }
        catch (Exception error) when (AdminOutcome.Of(error, change: null) is { } outcome)
        {
            throw outcome;
        }
    }

    private static TRequest Read<TRequest>(ReadOnlyMemory<byte> body, JsonTypeInfo<TRequest> form)
    {
        try
        {
            return JsonSerializer.Deserialize(body.IsEmpty ? "{}"u8 : body.Span, form)
                ?? throw new AdminException(AdminFault.Invalid, "The body is null.");
        }
        catch (JsonException error)
        {
            throw new AdminException(AdminFault.Invalid, $"The body does not fit this action: {error.Message.ReplaceLineEndings(" ")}");
        }
    }
}
