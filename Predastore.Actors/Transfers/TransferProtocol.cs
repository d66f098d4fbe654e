using System.Buffers.Binary;
using Google.Protobuf;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Transfers;

/// <summary>The framing and the timeouts of <c>transfers.proto</c>. The two ends take turns, so each notices silence.</summary>
internal static class TransferProtocol
{
    /// <summary>The longest time for which an end delays its next message.</summary>
    public static readonly TimeSpan TurnMax = TimeSpan.FromSeconds(1);

    /// <summary>After this time without a message, an end gives the transfer up.</summary>
    public static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(10);

    /// <summary>A worker gives the transfer up if a grant arrives this long after it has asked.</summary>
    public static readonly TimeSpan GrantAgeMax = TimeSpan.FromSeconds(3);

    private const int LengthBytes = sizeof(uint), MessageBytesMax = 32 << 20;

    public static async Task WriteAsync(Stream output, IMessage message, CancellationToken cancel)
    {
        int size = message.CalculateSize();
        byte[] bytes = new byte[LengthBytes + size];
        BinaryPrimitives.WriteInt32BigEndian(bytes, size);
        message.WriteTo(bytes.AsSpan(LengthBytes));
        await output.WriteAsync(bytes, cancel).ConfigureAwait(false);
        await output.FlushAsync(cancel).ConfigureAwait(false);
    }

    public static async Task<T> ReadAsync<T>(Stream input, MessageParser<T> parser, CancellationToken cancel)
        where T : IMessage<T>
    {
        byte[] length = new byte[LengthBytes];
        await input.ReadExactlyAsync(length, cancel).ConfigureAwait(false);
        uint size = BinaryPrimitives.ReadUInt32BigEndian(length);
        if (size > MessageBytesMax)
            throw new ShardException(ShardError.TooLarge, $"a message of a transfer exceeds {MessageBytesMax} bytes");
        byte[] bytes = new byte[size];
        await input.ReadExactlyAsync(bytes, cancel).ConfigureAwait(false);
        return parser.ParseFrom(bytes);
    }

    /// <summary>Runs one turn of the exchange.</summary>
    /// <exception cref="IOException">The other end has been silent for <see cref="SilenceMax"/>.</exception>
    public static async Task<T> TurnAsync<T>(Func<CancellationToken, Task<T>> turn, TimeProvider time, CancellationToken cancel)
    {
        using var silence = new CancellationTokenSource(SilenceMax, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancel, silence.Token);
        try
        {
            return await turn(linked.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException error) when (!cancel.IsCancellationRequested)
        {
            throw new IOException($"the node has not responded for {SilenceMax.TotalSeconds:0} s", error);
        }
    }

    /// <summary>Waits for a task until the next message is due. It does not throw the exception of the task.</summary>
    public static async Task WaitOneTurnAsync(Task task, TimeProvider time, CancellationToken cancel)
    {
        await task.WaitAsync(TurnMax, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancel.ThrowIfCancellationRequested();
    }
}
