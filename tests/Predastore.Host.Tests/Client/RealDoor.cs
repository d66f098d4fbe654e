using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Tests.Objects;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Tests.Commands;
using Predastore.Http.Admin;
using Predastore.Http.Auth;
using Predastore.Http.Identity;
using Predastore.Http.Server;
using Predastore.Shards.Crypto;
using Predastore.Shards.Transport;

namespace Predastore.Host.Tests.Client;

/// <summary>The real gate with actions of a test behind it, and nothing else of a node.</summary>
internal sealed class RealDoor : IAsyncDisposable
{
    public const string Region = "eu-west-1";
    public static readonly AuthEntry Admin = new("AKIAADMIN", "the-secret-of-the-admin", "000000000001", "", null, "", IsAdmin: true, 0);
    public static readonly AuthEntry Tenant = new("AKIATENANT", "the-secret-of-a-tenant", "000000000002", "", null, "", IsAdmin: false, 0);

    private readonly S3Endpoint _endpoint;
    private readonly TempFolder _temp = new();

    private RealDoor(S3Endpoint endpoint, string caPem)
    {
        _endpoint = endpoint;
        CaFile = _temp.Write("ca.pem", caPem);
    }

    public Uri Address => _endpoint.Addresses[0];

    public string CaFile { get; }

    /// <summary>Runs commands with the key and region of <see cref="Admin"/>.</summary>
    public static CommandRunner Runner() => new()
    {
        Environment =
        {
            ["AWS_ACCESS_KEY_ID"] = Admin.AccessKeyId,
            ["AWS_SECRET_ACCESS_KEY"] = Admin.SecretAccessKey,
            ["AWS_DEFAULT_REGION"] = Region,
        },
    };

    public static Task<RealDoor> StartAsync(params AdminAction[] actions) => StartAsync(new FixedAccounts([Key(Admin), Key(Tenant)]), actions);

    public static async Task<RealDoor> StartAsync(FixedAccounts accounts, params AdminAction[] actions)
    {
        using DevelopmentCa ca = DevelopmentCa.Create("test");
        IssuedCertificate issued = ca.IssueNode(1, ["127.0.0.1"]);
        var store = new NoStore();
        var masters = new MasterKeys(new MasterKey(new byte[MasterKey.SizeBytes]));
        return new RealDoor(
            await S3Endpoint.StartAsync(
                new S3EndpointOptions
                {
                    Endpoint = new IPEndPoint(IPAddress.Loopback, 0),
                    Certificate = X509Certificate2.CreateFromPem(issued.CertificatePem, issued.KeyPem),
                    Region = Region,
                    Identities = new Identities(accounts, store, masters, TimeProvider.System),
                    Masters = masters,
                    Store = store,
                    Health = new NoHealth(),
                    Admin = _ => new AdminActions(actions),
                    Loggers = NullLoggerFactory.Instance,
                },
                CancellationToken.None),
            ca.CertificatePem);
    }

    public StatusTarget Target(AuthEntry caller, params Uri[] before) => new([.. before, Address], CaFile, Region, caller);

    public HttpClient Client() => new(ClusterHttp.CreateHandler(CaFile, TimeSpan.FromSeconds(5)), true) { BaseAddress = Address };

    public async ValueTask DisposeAsync()
    {
        await _endpoint.DisposeAsync();
        _temp.Dispose();
    }

    private static AccessKey Key(AuthEntry entry)
        => new(entry.AccessKeyId, entry.SecretAccessKey, new Account(entry.AccountId, "", "", null, entry.IsAdmin));

    private sealed class NoHealth : INodeHealth
    {
        public bool IsReady => false;

        public Task<ClusterStatus> StatusAsync(CancellationToken cancel) => throw new NotSupportedException();
    }
}
