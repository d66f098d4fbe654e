using Predastore.Actors.Moving;

namespace Predastore.Http.Moving;

/// <summary>Exactly so many bytes of a version. If the connection breaks, it asks for the rest.</summary>
/// <param name="line">For the timeout of each read.</param>
/// <param name="answer">Its body begins with the first byte.</param>
/// <param name="length">Of all.</param>
/// <param name="resume">Asks for what follows so many bytes.</param>
internal sealed class RemoteBody(
    RemoteLine line, RemoteAnswer answer, long length, Func<long, CancellationToken, Task<RemoteAnswer>> resume) : Stream
{
    private RemoteAnswer _answer = answer;
    private Stream? _from;
    private long _done;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => length;

    public override long Position { get => _done; set => throw new NotSupportedException(); }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_done == length || buffer.IsEmpty)
            return 0;
        buffer = buffer[..(int)Math.Min(buffer.Length, length - _done)];
        for (int tries = 1; ; tries++)
        {
            if (await TryAsync(buffer, cancellationToken) is > 0 and int count)
            {
                _done += count;
                return count;
            }

            if (tries == RemoteLine.TriesMax)
            {
                throw new OldStoreException(
                    OldStoreFault.Unreadable,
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

    // 0 if the body has ended or broken.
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
            return 0;
        }
    }
}
