using Predastore.Actors.Nodes;
using Predastore.Actors.Objects;
using Predastore.Http.Identity;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Requests;

/// <summary>What a node gives to its <see cref="Gate"/>.</summary>
public record GateOptions
{
    /// <summary>Everybody who may sign requests.</summary>
    public required Identities Identities { get; init; }

    public required IObjectStore Store { get; init; }

    /// <summary>They wrap secrets.</summary>
    public required MasterKeys Masters { get; init; }

    /// <summary>The cluster's region.</summary>
    public required string Region { get; init; }

    /// <summary>True to refuse requests that are signed for another region.</summary>
    public bool StrictRegion { get; init; }

    /// <summary>The name of a KMS key that its first use creates, like the default key; null for none.</summary>
    public string? ImplicitKmsKey { get; init; }

    /// <summary>True to accept encryption keys of clients also over plain HTTP.</summary>
    public bool AllowsKeysOverHttp { get; init; }

    /// <summary>True to give a new bucket the region that its client names.</summary>
    public bool AnyBucketRegion { get; init; }

    /// <summary>Origins whose pages may use buckets that have no CORS rules.</summary>
    public IReadOnlyList<string> CorsOrigins { get; init; } = [];

    /// <summary>Gathers events for clients that listen; null where no node can.</summary>
    public NodeListeners? Listeners { get; init; }

    /// <summary>Says which nodes hold an upgrade back; null if nobody can say.</summary>
    public Func<CancellationToken, Task<string>>? Hindrance { get; init; }

    /// <summary>True while a disk of the cluster is low on space. Every PUT calls it, so it must not block.</summary>
    public Func<bool> IsNearlyFull { get; init; } = static () => false;

    public TimeProvider Time { get; init; } = TimeProvider.System;
}
