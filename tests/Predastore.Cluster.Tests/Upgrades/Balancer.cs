using System.Net.Security;
using System.Net.Sockets;
using Amazon.Runtime;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Upgrades;

/// <summary>
/// What ordinary clients have before a cluster: one address, behind which every request goes to the next node that is ready and takes
/// connections. It knows no more than a load balancer that asks for readiness twice a second, and repeats nothing.
/// </summary>
internal sealed class Balancer : HttpClientFactory, IAsyncDisposable
{
    private static readonly TimeSpan AskEvery = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    private readonly ServerHosts _cluster;
    private readonly bool[] _ready;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _asking;
    private int _next;

    public Balancer(ServerHosts cluster)
    {
        _cluster = cluster;
        _ready = new bool[cluster.Shape.Nodes + 1];
        Array.Fill(_ready, true);
        _asking = Task.WhenAll(cluster.Nodes.Select(AskAsync));
    }

    public override HttpClient CreateHttpClient(IClientConfig clientConfig) =>
        new(CreateHandler()) { Timeout = clientConfig.Timeout ?? TimeSpan.FromSeconds(100) };

    public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => false;

    public override bool DisposeHttpClientsAfterUse(IClientConfig clientConfig) => false;

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _asking;
        _stopping.Dispose();
    }

    private SocketsHttpHandler CreateHandler() => new()
    {
        SslOptions = new SslClientAuthenticationOptions
        {
            CertificateChainPolicy = TrustedHttp.Trust(_cluster.Files.CaFile),
            // Nodes behind one address have its name in their certificates; these have only their own.
            RemoteCertificateValidationCallback = (_, _, _, errors) => (errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) == SslPolicyErrors.None,
        },
        ConnectCallback = async (_, cancel) => await ConnectAsync(cancel),
        // A connection for each request, so that a repeated one reaches another node.
        PooledConnectionLifetime = TimeSpan.Zero,
        UseProxy = false,
        AllowAutoRedirect = false,
    };

    private async Task<Stream> ConnectAsync(CancellationToken cancel)
    {
        int first = Interlocked.Increment(ref _next) & int.MaxValue;
        int[] nodes = [.. _cluster.Nodes.Select((_, i) => 1 + ((first + i) % _cluster.Shape.Nodes)).OrderByDescending(node => Volatile.Read(ref _ready[node]))];
        SocketException? refused = null;
        foreach (int node in nodes)
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            limit.CancelAfter(ConnectTimeout);
            try
            {
                await socket.ConnectAsync(_cluster.Address(node), ClusterFolder.S3Port, limit.Token);
                return new NetworkStream(socket, ownsSocket: true);
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException && !cancel.IsCancellationRequested)
            {
                socket.Dispose();
                refused = e as SocketException ?? refused;
            }
            catch
            {
                socket.Dispose();
                throw;
            }
        }

        throw refused ?? new SocketException((int)SocketError.TimedOut);
    }

    private async Task AskAsync(int node)
    {
        using var http = new HttpClient(new TrustedHttp(_cluster.Files.CaFile).CreateHandler()) { Timeout = ConnectTimeout };
        while (!_stopping.IsCancellationRequested)
        {
            bool ready;
            try
            {
                using HttpResponseMessage answer = await http.GetAsync(new Uri(_cluster.Endpoint(node), "/_/health/ready"), _stopping.Token);
                ready = answer.IsSuccessStatusCode;
            }
            catch (Exception e) when (NoAnswer.IsBroken(e))
            {
                ready = false;
            }

            Volatile.Write(ref _ready[node], ready);
            await Task.Delay(AskEvery, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
