using Predastore.Actors.Migration;

namespace Predastore.Http.Remotes;

/// <summary>Exactly so many bytes of a version. If the connection breaks, it asks for the rest.</summary>
/// <remarks>A response without a Content-Length must end exactly there, or the last read fails.</remarks>
/// <param name="line">For the timeout of each read.</param>
/// <param name="answer">Its body begins with the first byte.</param>
/// <param name="length">Of all.</param>
/// <param name="resume">Asks for what follows so many bytes.</param>
internal sealed class RemoteBody(
    RemoteConnection line, RemoteResponse answer, long length, Func<long, CancellationToken, Task<RemoteResponse>> resume) : Stream
{
    private RemoteResponse _answer = answer;
    private Stream? _from;
    private long _done;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => length;

    public override long Position { get => _done; set => throw new NotSupportedException(); }

    private bool HasNoLength => _answer["Content-Length"] is null;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_done == length || buffer.IsEmpty)
            return 0;
        buffer = buffer[..(int)Math.Min(buffer.Length, length - _done)];
        for (int tries = 1; ; tries++)
        {
            int count = await TryAsync(buffer, cancellationToken);
            if (count > 0)
            {
                if (_done + count == length && HasNoLength && await TryAsync(new byte[1], cancellationToken) != 0)
                    throw OtherSize("more");
                _done += count;
                return count;
            }

            if (count == 0 && HasNoLength)
                throw OtherSize($"{_done:N0}");
            if (tries == RemoteConnection.TriesMax)
            {
                throw new RemoteStoreException(
                    RemoteStoreFault.Unreadable,
                    $"The old store stops after {_done:N0} of {length:N0} bytes. The version may be damaged there.");
            }

            _answer.Dispose();
            (_answer, _from) = (await resume(_done, cancellationToken), null);
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken)
        => ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _answer.Dispose();
        base.Dispose(disposing);
    }

    private RemoteStoreException OtherSize(string sent) => new(
        RemoteStoreFault.Unreadable,
        $"The source should send {length:N0} bytes, and sends {sent}. It, or a proxy, may decompress this version.");

    // 0 if the body has ended, and -1 if it has broken.
    private async ValueTask<int> TryAsync(Memory<byte> buffer, CancellationToken cancel)
    {
        using var limit = new CancellationTokenSource(line.Patience, line.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, limit.Token);
        try
        {
            _from ??= await _answer.Content.ReadAsStreamAsync(either.Token);
            return await _from.ReadAsync(buffer, either.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw line.TooSlow();
        }
        catch (Exception error) when (error is IOException or HttpRequestException)
        {
            return -1;
        }
    }
}
