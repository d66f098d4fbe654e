using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Predastore.Http.Admin;
using Predastore.Http.Auth;
using Predastore.Http.Identity;
using Predastore.Http.Identity.Vault;
using Predastore.Http.Requests;
using Predastore.Http.Server;
using Predastore.Http.Tests.Door;
using Predastore.Shards.Crypto;
using Predastore.Shards.Metrics;
using Predastore.Shards.Transport;

namespace Predastore.Http.Tests.Wire;

/// <summary>The gate of a node on free ports of loopback, HTTPS and plain, with a <see cref="ModelStore"/> behind it.</summary>
public sealed partial class WireDoor : IAsyncDisposable
{
    public const string Region = "eu-test-1";
    public const string Domain = "s3.test";
    public static readonly AccessKey Main = new(
        "AKIAMAIN", "the secret of main", new Account("111111111111", "main", new string('1', 64), "main@example.com", IsAdmin: true));
    public static readonly AccessKey Other = new(
        "AKIAOTHER", "the secret of other", new Account("222222222222", "other", new string('2', 64), "other@example.com"));

    private readonly S3Endpoint _endpoint;
    private readonly ILoggerFactory _loggers;
    private readonly FakeLoggerProvider _log;
    private readonly X509Certificate2 _ca;
    private S3EndpointOptions _options = null!;
    private bool _ownsStore;

    private WireDoor(S3Endpoint endpoint, ILoggerFactory loggers, FakeLoggerProvider log, ModelStore store, X509Certificate2 ca)
    {
        _endpoint = endpoint;
        _loggers = loggers;
        _log = log;
        Store = store;
        _ca = ca;
    }

    public ModelStore Store { get; }

    public Gate Gate => _endpoint.Gate;

    public Predastore.Http.Sites.SiteService? Site => _endpoint.Site;

    /// <summary>Where the gate's meter is made.</summary>
    public NodeMeters Meters => _options.Meters;

    /// <summary>How often the gate is told from now on that its node is not ready, before it is again.</summary>
    public int NotReady
    {
        set => ((Health)_options.Health).NotReady = value;
    }

    /// <summary>Whether the gate is told that its node rebuilds the metadata.</summary>
    public bool IsRebuilding
    {
        set => ((Health)_options.Health).IsRebuilding = value;
    }

    public bool KnowsFeatureLevel
    {
        set => ((Health)_options.Health).KnowsFeatureLevel = value;
    }

    /// <summary>What was logged as a warning or worse.</summary>
    public IEnumerable<string> Complaints => Records(level => level >= LogLevel.Warning);

    /// <summary>What was logged as information.</summary>
    public IEnumerable<string> News => Records(level => level == LogLevel.Information);

    /// <summary>Where plain HTTP listens.</summary>
    public IPEndPoint Plain => new(IPAddress.Loopback, Url.Port);

    /// <summary>Where HTTPS listens.</summary>
    public Uri Https => _endpoint.Addresses.First(url => url.Scheme == "https");

    /// <summary>Where the web console listens.</summary>
    public Uri Console => _endpoint.Addresses.Last(url => url.Scheme == "https");

    /// <summary>A call of <see cref="Main"/> on the plain port, to be signed when it is sent.</summary>
    public S3Call Call(string method, string path, byte[]? body = null) => new(Plain, method, path, body ?? []) { Key = Main };

    public static async Task<WireDoor> StartAsync(
        S3Limits? limits = null, bool strictRegion = false, WireDoor? beside = null, TimeProvider? time = null,
        VaultSettings? vault = null,
        Func<S3EndpointOptions, S3EndpointOptions>? change = null)
    {
        using DevelopmentCa ca = DevelopmentCa.Create("test");
        IssuedCertificate issued = ca.IssueNode(1, ["127.0.0.1"]);
        ModelStore store = beside?.Store ?? new ModelStore();
        var log = new FakeLoggerProvider();
        ILoggerFactory loggers = LoggerFactory.Create(logging => logging.SetMinimumLevel(LogLevel.Information).AddProvider(log));
        var masters = new MasterKeys(new MasterKey(new byte[MasterKey.SizeBytes]));
        time ??= TimeProvider.System;
        S3EndpointOptions made =
            (change ?? (options => options))(new S3EndpointOptions
            {
                Endpoint = new IPEndPoint(IPAddress.Loopback, 0),
                Plain = new IPEndPoint(IPAddress.Loopback, 0),
                Console = new IPEndPoint(IPAddress.Loopback, 0),
                Certificate = X509Certificate2.CreateFromPem(issued.CertificatePem, issued.KeyPem),
                Region = Region,
                StrictRegion = strictRegion,
                Domains = [Domain],
                WebsiteDomains = ["web.test"],
                Identities = new Identities(new FixedAccounts([Main, Other]), store, masters, time),
                Masters = masters,
                Store = store,
                Health = new Health(),
                Loggers = loggers,
                Limits = limits ?? new S3Limits(),
                Time = time,
                Vault = vault,
            });
        S3Endpoint endpoint = await S3Endpoint.StartAsync(made, CancellationToken.None);
        return new WireDoor(endpoint, loggers, log, store, X509Certificate2.CreateFromPem(ca.CertificatePem)) { _ownsStore = beside is null, _options = made };
    }

    /// <summary>Trust in the gate's CA and nothing else.</summary>
    public X509ChainPolicy Trust
    {
        get
        {
            var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
            policy.CustomTrustStore.Add(_ca);
            return policy;
        }
    }

    /// <summary>A client over TLS.</summary>
    public HttpClient Client()
        => new(new SocketsHttpHandler { SslOptions = { CertificateChainPolicy = Trust }, UseProxy = false })
        {
            BaseAddress = Https,
            Timeout = TimeSpan.FromSeconds(20),
        };

    /// <summary>Closes the gate as a node does that stops in order.</summary>
    public Task<int> CloseAsync(CancellationToken limit) => _endpoint.CloseAsync(limit);

    public async ValueTask DisposeAsync()
    {
        foreach (IDisposable client in _clients)
            client.Dispose();
        await _endpoint.DisposeAsync();
        _loggers.Dispose();
        if (_ownsStore)
            Store.Dispose();
        _ca.Dispose();
    }

    private IEnumerable<string> Records(Func<LogLevel, bool> which)
        => _log.Collector.GetSnapshot().Where(record => which(record.Level)).Select(record => $"{record.Category}: {record.Message}");

    private sealed class Health : INodeHealth
    {
        private int _notReady;

        public int NotReady
        {
            set => Volatile.Write(ref _notReady, value);
        }

        public bool IsRebuilding { get; set; }

        public bool KnowsFeatureLevel { get; set; } = true;

        public bool IsReady => Interlocked.Decrement(ref _notReady) < 0;

        public Task<ClusterStatus> StatusAsync(CancellationToken cancel) => throw new NotSupportedException();
    }
}
