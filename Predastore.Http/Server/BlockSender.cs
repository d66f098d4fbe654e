using System.Buffers;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Threading.Tasks.Sources;

namespace Predastore.Http.Server;

/// <summary>
/// Sends many blocks with one system call, and then forgets them. The socket's own methods reference the blocks until the next
/// send, so an idle connection would keep its last response alive. One send at a time.
/// </summary>
internal sealed class BlockSender(Socket socket)
    : SocketAsyncEventArgs(unsafeSuppressExecutionContextFlow: true), IValueTaskSource<int>
{
    private readonly List<ArraySegment<byte>> _blocks = [];
    private ManualResetValueTaskSourceCore<bool> _done;

    /// <summary>Returns the number of bytes that the system has taken.</summary>
    public ValueTask<int> SendAsync(ReadOnlySequence<byte> bytes)
    {
        if (bytes.IsSingleSegment)
        {
            SetBuffer(MemoryMarshal.AsMemory(bytes.First));
        }
        else
        {
            foreach (ReadOnlyMemory<byte> memory in bytes)
                _blocks.Add(MemoryMarshal.TryGetArray(memory, out ArraySegment<byte> block) ? block : memory.ToArray());
            BufferList = _blocks;
        }

        _done.Reset();
        return socket.SendAsync(this) ? new(this, _done.Version) : new(Finish());
    }

    int IValueTaskSource<int>.GetResult(short token) => Finish();

    ValueTaskSourceStatus IValueTaskSource<int>.GetStatus(short token) => _done.GetStatus(token);

    void IValueTaskSource<int>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags)
        => _done.OnCompleted(continuation, state, token, flags);

    protected override void OnCompleted(SocketAsyncEventArgs e) => _done.SetResult(true);

    private int Finish()
    {
        _blocks.Clear();
        BufferList = null;
        SetBuffer(null, 0, 0);
        return SocketError == SocketError.Success ? BytesTransferred : throw new SocketException((int)SocketError);
    }
}
