using Microsoft.Extensions.Logging;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Actors.Objects;
using Predastore.Actors.Replication;
using Predastore.Http.Auth;
using Predastore.Http.Identity;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Settings;
using Predastore.Shards;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Requests;

/// <summary>The services that all requests to a node share. The server builds it once. Thread-safe.</summary>
public sealed class Gate
{
    private readonly GateOptions _options;

    /// <param name="options">What the node gives.</param>
    /// <param name="servingNodes">Counts the nodes that share the limits of users and buckets.</param>
    /// <param name="denials">Gets the reasons of denials.</param>
    /// <param name="keyring">Makes the keyring, which stores its keys through this gate.</param>
    internal Gate(GateOptions options, Func<int> servingNodes, ILogger denials, Func<Gate, IKeyring> keyring)
    {
        _options = options;
        Authenticator = new Authenticator(Identities.File, Region, Time, options.StrictRegion);
        Callers = new Callers(Identities, Authenticator);
        Rules = new RuleCache(Identities, MachineLimits.Current);
        Rates = new RequestRates(Identities, servingNodes, Time);
        Denials = new DenialLog(denials, Time);
        PublicAcls = new PublicAclLog(Rules, denials, Time);
        QuickWrites = new QuickWrites(Time);
        Reads = new ReadEvents(this);
        DefaultCors = options.CorsOrigins.Count == 0 ? [] : [CorsRule.Everything with { Origins = options.CorsOrigins }];
        Keyring = keyring(this);
    }

    /// <inheritdoc cref="GateOptions.Identities"/>
    public Identities Identities => _options.Identities;

    /// <summary>The cluster. An operation uses <see cref="S3Request.Store"/> instead, which also notices revoked keys.</summary>
    public IObjectStore Store => _options.Store;

    /// <inheritdoc cref="GateOptions.Masters"/>
    public MasterKeys Masters => _options.Masters;

    /// <inheritdoc cref="GateOptions.Region"/>
    public string Region => _options.Region;

    /// <inheritdoc cref="GateOptions.AllowsKeysOverHttp"/>
    public bool AllowsKeysOverHttp => _options.AllowsKeysOverHttp;

    /// <inheritdoc cref="GateOptions.AnyBucketRegion"/>
    public bool AnyBucketRegion => _options.AnyBucketRegion;

    /// <inheritdoc cref="GateOptions.Listeners"/>
    public NodeListeners? Listeners => _options.Listeners;

    /// <summary>Ends the requests that would never end by themselves, when the node stops.</summary>
    public CancellationToken Closing { get; init; }

    /// <inheritdoc cref="GateOptions.Hindrance"/>
    public Func<CancellationToken, Task<string>>? Hindrance => _options.Hindrance;

    /// <inheritdoc cref="GateOptions.IsNearlyFull"/>
    public Func<bool> IsNearlyFull => _options.IsNearlyFull;

    public TimeProvider Time => _options.Time;

    /// <summary>
    /// The far end of the links to a remote; null in a gate that sends nothing. It is set before the gate opens.
    /// </summary>
    public Func<RemoteRow, IReplicationTarget>? LinkTargets { get; internal set; }

    /// <summary>Throws if this site is known to take no writes. It is set before the gate opens.</summary>
    internal Func<CancellationToken, ValueTask> RequireWritableSiteAsync { get; set; } = static _ => ValueTask.CompletedTask;

    /// <summary>Runs before a failover, so that no write waits for the failed site. It is set before the gate opens.</summary>
    internal Func<CancellationToken, Task> PrepareFailoverAsync { get; set; } = static _ => Task.CompletedTask;

    /// <summary>Checks signatures.</summary>
    internal Authenticator Authenticator { get; }

    /// <summary>Finds out who sends a request.</summary>
    internal Callers Callers { get; }

    /// <summary>What the settings of buckets say.</summary>
    internal RuleCache Rules { get; }

    /// <summary>Limits of users, accounts and buckets.</summary>
    internal RequestRates Rates { get; }

    /// <summary>Gets the reason of a denial, which clients are not told.</summary>
    internal DenialLog Denials { get; }

    internal PublicAclLog PublicAcls { get; }

    internal QuickWrites QuickWrites { get; }

    internal ReadEvents Reads { get; }

    /// <summary>Keys for SSE-KMS.</summary>
    internal IKeyring Keyring { get; }

    /// <summary>The names of the KMS keys that their first use creates.</summary>
    internal IEnumerable<string> ImplicitKmsKeys => [KeyName.Default, _options.ImplicitKmsKey ?? KeyName.Default];

    internal AccountTurns Turns { get; } = new();

    private IReadOnlyList<CorsRule> DefaultCors { get; }

    /// <summary>The CORS rules of a bucket, or the default ones if it has none or is not there.</summary>
    internal IReadOnlyList<CorsRule> CorsOf(BucketRow? bucket)
        => bucket is not null && Rules.Of(bucket).Cors is [_, ..] own ? own : DefaultCors;
}
