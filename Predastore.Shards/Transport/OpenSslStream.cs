using System.Runtime.CompilerServices;

namespace Predastore.Shards.Transport;

/// <summary>
/// Connects an <see cref="OpenSslSession"/> to a socket. A read decrypts all received records that fit, on the caller's thread.
/// Written bytes may wait for the next flush. It owns the session, but not the socket. One reader and one writer at a time.
/// </summary>
public sealed class OpenSslStream(OpenSslSession session, IReceiveBuffer input, SocketGatherer output) : SequentialStream
{
    private const int RecordBytes = 16 << 10, RecordOverheadBytes = 96;

    // A data frame of 256 KiB with the tags of its fragments leaves in one send.
    private const int EncryptBytesMax = 18 * RecordBytes;

    /// <inheritdoc/>
    public override bool CanRead => true;

    /// <inheritdoc/>
    public override bool CanWrite => true;

    /// <summary>Runs the handshake.</summary>
    /// <exception cref="System.Security.Authentication.AuthenticationException">One end refuses the other.</exception>
    /// <exception cref="IOException">The peer has closed.</exception>
    public async Task<TlsAgreement> HandshakeAsync(CancellationToken cancel)
    {
        do
        {
            try
            {
                input.Consume(session.Handshake(input.Received.Span, output));
            }
            finally
            {
                await FlushAsync(cancel).ConfigureAwait(false);
            }
        }
        while (session.Agreement is null && await input.ReceiveAsync(cancel).ConfigureAwait(false));
        return Agreed();
    }

    /// <summary>As in any stream. With an empty buffer it waits until something has arrived.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (!session.HasEnded)
        {
            if (!session.HasPending && input.Received.IsEmpty
                && !await input.ReceiveAsync(cancellationToken).ConfigureAwait(false))
            {
                session.EndInput();
                break;
            }

            if (buffer.IsEmpty)
                break;
            (int consumed, int written) = session.Decrypt(input.Received.Span, buffer.Span);
            input.Consume(consumed);
            if (written > 0)
                return written;
        }

        return 0;
    }

    /// <inheritdoc/>
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (!buffer.IsEmpty)
        {
            int count = Math.Min(buffer.Length, EncryptBytesMax);
            int overhead = ((count / RecordBytes) + 1) * RecordOverheadBytes;
            await output.ReserveAsync(count + overhead, cancellationToken).ConfigureAwait(false);
            session.Encrypt(buffer.Span[..count], output);
            buffer = buffer[count..];
        }
    }

    /// <inheritdoc/>
    public override Task FlushAsync(CancellationToken cancellationToken) => output.FlushAsync(cancellationToken).AsTask();

    /// <inheritdoc/>
    public override void Flush() => FlushAsync(CancellationToken.None).GetAwaiter().GetResult();

    /// <summary>Runs the handshake on this thread. <paramref name="receive"/> is a blocking receive of the input.</summary>
    internal TlsAgreement Handshake(Func<bool> receive)
    {
        do
        {
            try
            {
                input.Consume(session.Handshake(input.Received.Span, output));
            }
            finally
            {
                Flush();
            }
        }
        while (session.Agreement is null && receive());
        return Agreed();
    }

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        session.Dispose();
        base.Dispose(disposing);
    }

    private TlsAgreement Agreed() => session.Agreement ?? throw new IOException("the connection ended during the TLS handshake");
}
