using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;

namespace Predastore.Http.Server;

/// <summary>
/// Fails every read of a connection that was closed or aborted. Kestrel then no longer skips the rest of a request body, but
/// still parses the bytes that it has received, and would run them as the next request.
/// </summary>
public sealed class ClosedConnectionReader : PipeReader, IDuplexPipe
{
    private readonly PipeReader _source;
    private readonly CancellationToken _closed;

    private ClosedConnectionReader(ConnectionContext connection)
        => (_source, Output, _closed) = (connection.Transport.Input, connection.Transport.Output, connection.ConnectionClosed);

    /// <inheritdoc/>
    public PipeReader Input => this;

    /// <inheritdoc/>
    public PipeWriter Output { get; }

    /// <summary>The last step of every HTTP listener. It comes after TLS, which has a buffer of its own.</summary>
    public static ConnectionDelegate Before(ConnectionDelegate next) => connection =>
    {
        connection.Transport = new ClosedConnectionReader(connection);
        return next(connection);
    };

    /// <inheritdoc/>
    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
        => _closed.IsCancellationRequested ? throw Closed() : _source.ReadAsync(cancellationToken);

    /// <inheritdoc/>
    public override bool TryRead(out ReadResult result)
        => _closed.IsCancellationRequested ? throw Closed() : _source.TryRead(out result);

    /// <inheritdoc/>
    public override void AdvanceTo(SequencePosition consumed) => _source.AdvanceTo(consumed);

    /// <inheritdoc/>
    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => _source.AdvanceTo(consumed, examined);

    /// <inheritdoc/>
    public override void CancelPendingRead() => _source.CancelPendingRead();

    /// <inheritdoc/>
    public override void Complete(Exception? exception = null) => _source.Complete(exception);

    private static ConnectionResetException Closed() => new("The connection is closed.");
}
