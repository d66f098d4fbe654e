using Predastore.Actors.Remotes;
using Predastore.Shards;

namespace Predastore.Http.Remotes;

/// <summary>A response body of a known length. If the connection breaks, it requests the remaining bytes.</summary>
/// <remarks>A response without Content-Length must end at exactly that length, or the last read fails.</remarks>
/// <param name="connection">Supplies the timeout of each read.</param>
/// <param name="response">A response whose body starts with the first byte.</param>
/// <param name="length">The total number of bytes.</param>
/// <param name="resume">Requests the bytes that follow the given number of bytes.</param>
internal sealed class RemoteBody(
    RemoteConnection connection, RemoteResponse response, long length,
    Func<long, CancellationToken, Task<RemoteResponse>> resume) : ForwardStream
{
    private const int ConnectionBroken = -1;

    private RemoteResponse _response = response;
    private Stream? _stream;
    private long _position;

    private bool HasNoLength => _response["Content-Length"] is null;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_position == length || buffer.IsEmpty)
            return 0;
        buffer = buffer[..(int)Math.Min(buffer.Length, length - _position)];
        for (int tries = 1; ; tries++)
        {
            int count = await TryReadAsync(buffer, cancellationToken);
            if (count > 0)
            {
                if (_position + count == length && HasNoLength && await TryReadAsync(new byte[1], cancellationToken) != 0)
                    throw SizeMismatch("more");
                _position += count;
                return count;
            }

            if (count == 0 && HasNoLength)
                throw SizeMismatch($"{_position:N0}");
            if (tries == RemoteConnection.TriesMax)
            {
                throw new RemoteStoreException(
                    RemoteStoreFault.Unreadable,
                    $"The remote stopped sending after {_position:N0} of {length:N0} bytes. Its copy of the version may be "
                    + "corrupted.");
            }

            _response.Dispose();
            (_response, _stream) = (await resume(_position, cancellationToken), null);
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _response.Dispose();
        base.Dispose(disposing);
    }

    private RemoteStoreException SizeMismatch(string sent) => new(
        RemoteStoreFault.Unreadable,
        $"The remote should send {length:N0} bytes, but sent {sent}. The remote or a proxy may be decompressing this version.");

    // Returns 0 at the end of the body.
    private async ValueTask<int> TryReadAsync(Memory<byte> buffer, CancellationToken cancel)
    {
        using var timeout = new CancellationTokenSource(connection.ResponseTimeout, connection.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancel, timeout.Token);
        try
        {
            _stream ??= await _response.Content.ReadAsStreamAsync(linked.Token);
            return await _stream.ReadAsync(buffer, linked.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw connection.TooSlow();
        }
        catch (Exception error) when (error is IOException or HttpRequestException)
        {
            return ConnectionBroken;
        }
    }
}
