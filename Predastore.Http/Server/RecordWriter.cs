using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Predastore.Shards.Transport;

namespace Predastore.Http.Server;

/// <summary>
/// Takes the records of TLS from the web server, and sends them on the thread that flushes them. Kestrel's own way to the socket
/// changes the thread, and sends each record alone. TLS uses this as a stream, so it hands out no memory.
/// </summary>
internal sealed class RecordWriter(ConnectionContext connection) : PipeWriter, IDuplexPipe
{
    private readonly SocketGatherer _socket = new(connection.Features.GetRequiredFeature<IConnectionSocketFeature>().Socket);

    /// <inheritdoc/>
    public PipeReader Input { get; } = connection.Transport.Input;

    /// <inheritdoc/>
    public PipeWriter Output => this;

    /// <summary>The step of a connection before TLS.</summary>
    public static ConnectionDelegate Before(ConnectionDelegate tls) => async connection =>
    {
        IDuplexPipe own = connection.Transport;
        connection.Transport = new RecordWriter(connection);
        try
        {
            await tls(connection);
        }
        finally
        {
            connection.Transport = own;
        }
    };

    /// <inheritdoc/>
    public override ValueTask<FlushResult> WriteAsync(ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default)
        => WatchAsync(_socket.WriteAsync(source, cancellationToken));

    /// <inheritdoc/>
    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
        => WatchAsync(_socket.FlushAsync(cancellationToken));

    /// <inheritdoc/>
    public override void Complete(Exception? exception = null)
    {
    }

    /// <inheritdoc/>
    public override void CancelPendingFlush() => throw new NotSupportedException();

    /// <inheritdoc/>
    public override Memory<byte> GetMemory(int sizeHint = 0) => throw new NotSupportedException();

    /// <inheritdoc/>
    public override Span<byte> GetSpan(int sizeHint = 0) => throw new NotSupportedException();

    /// <inheritdoc/>
    public override void Advance(int bytes) => throw new NotSupportedException();

    // As with Kestrel's own writer, a request learns from its token that the client is gone.
    private async ValueTask<FlushResult> WatchAsync(ValueTask sending)
    {
        try
        {
            await sending;
            return default;
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            connection.Abort(new ConnectionAbortedException(error.Message, error));
            return new FlushResult(isCanceled: false, isCompleted: true);
        }
    }
}
