using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Sites;

/// <summary>
/// The line to the S3 port of a cluster's first node, as another site has it. Each byte takes the same time, and many can be
/// under way at once. It listens on the node's own address, so that the certificate fits.
/// </summary>
internal sealed class FarLine : IDisposable
{
    private const int Port = 8444, PieceBytes = 64 << 10, PiecesMax = 128;

    private readonly TcpListener _listener;
    private readonly IPEndPoint _node;
    private readonly TimeSpan _delay;
    private volatile CancellationTokenSource _open = new();

    /// <param name="to">The cluster.</param>
    /// <param name="delay">In each direction.</param>
    public FarLine(S3Cluster to, TimeSpan delay)
    {
        (_node, _delay) = (new IPEndPoint(IPAddress.Parse(to.Host(1)), ClusterFolder.S3Port), delay);
        _listener = new TcpListener(_node.Address, Port);
        _listener.Start();
        _ = AcceptAsync();
    }

    public string Url => $"https://{_node.Address}:{Port}";

    /// <summary>Breaks all connections, and each new one. What is under way is lost.</summary>
    public void Cut() => _open.Cancel();

    public void Mend()
    {
        if (_open.IsCancellationRequested)
            _open = new CancellationTokenSource();
    }

    public void Dispose()
    {
        _listener.Dispose();
        Cut();
    }

    // It ends with an exception when the listener is disposed.
    private async Task AcceptAsync()
    {
        while (true)
            _ = CarryAsync(await _listener.AcceptSocketAsync(), _open.Token);
    }

    // A fault of either socket ends both, as if the peer had done it.
    private async Task CarryAsync(Socket accepted, CancellationToken cut)
    {
        using Socket near = accepted, far = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cut);
        (near.NoDelay, far.NoDelay) = (true, true);
        await Task.Delay(_delay * 2, cut);
        await far.ConnectAsync(_node, cut);
        await Task.WhenAny(PumpAsync(near, far, ended.Token), PumpAsync(far, near, ended.Token));
        await ended.CancelAsync();
    }

    private async Task PumpAsync(Socket from, Socket to, CancellationToken ended)
    {
        var underWay = Channel.CreateBounded<(long At, byte[] Bytes)>(PiecesMax);
        _ = TakeAsync();
        await foreach ((long at, byte[] bytes) in underWay.Reader.ReadAllAsync(ended))
        {
            if (_delay - Stopwatch.GetElapsedTime(at) is { Ticks: > 0 } left)
                await Task.Delay(left, ended);
            for (int sent = 0; sent < bytes.Length;)
                sent += await to.SendAsync(bytes.AsMemory(sent), ended);
        }

        async Task TakeAsync()
        {
            try
            {
                byte[] piece = new byte[PieceBytes];
                while (await from.ReceiveAsync(piece, ended) is > 0 and int count)
                    await underWay.Writer.WriteAsync((Stopwatch.GetTimestamp(), piece[..count]), ended);
            }
            finally
            {
                underWay.Writer.Complete();
            }
        }
    }
}
