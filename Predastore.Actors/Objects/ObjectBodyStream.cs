using System.IO.Pipelines;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Shards;
using Predastore.Shards.Codec;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Objects;

/// <summary>The range that a reader has started, as a body for an upload; a pipe bounds what is in flight.</summary>
public sealed class ObjectBodyStream : ForwardStream
{
    private const int WindowBytes = 1 << 20;

    private readonly CancellationTokenSource _ending;
    private readonly Pipe _pipe = new(new PipeOptions(
        readerScheduler: AnswerOptions.Scheduler, writerScheduler: AnswerOptions.Scheduler,
        pauseWriterThreshold: WindowBytes, resumeWriterThreshold: WindowBytes / 2));
    private readonly Stream _reader;
    private readonly Task _copying;
    private Crc _crc = Crc.Start(CrcKind.Crc64Nvme);

    /// <summary>Starts to read; <see cref="IObjectReader.StartAsync"/> was called.</summary>
    public ObjectBodyStream(IObjectReader source, CancellationToken cancel)
    {
        _ending = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        _reader = _pipe.Reader.AsStream();
        _copying = CopyAsync(source);
    }

    /// <summary>The CRC64NVME of what was read.</summary>
    public Checksum Checksum
    {
        get
        {
            byte[] value = new byte[Checksums.SizeBytes(_crc.Kind)];
            Checksums.Write(_crc.Kind, _crc.Value, value);
            return new Checksum
            {
                Algorithm = ChecksumAlgorithm.ChecksumCrc64Nvme,
                Type = ChecksumType.ChecksumFullObject,
                Value = ByteString.CopyFrom(value),
            };
        }
    }

    /// <inheritdoc/>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        int count = await _reader.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        _crc.Append(buffer.Span[..count]);
        return count;
    }

    /// <inheritdoc/>
    public override async ValueTask DisposeAsync()
    {
        _ending.Cancel();
        await _reader.DisposeAsync().ConfigureAwait(false);
        await _copying.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _ending.Dispose();
        await base.DisposeAsync().ConfigureAwait(false);
    }

    private async Task CopyAsync(IObjectReader source)
    {
        Exception? failure = null;
        try
        {
            await source.CopyToAsync(_pipe.Writer, _ending.Token).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            failure = error;
        }

        // Pass the failure to the upload, so that half a copy never looks like a whole object.
        await _pipe.Writer.CompleteAsync(failure).ConfigureAwait(false);
    }
}
