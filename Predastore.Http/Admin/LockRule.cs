namespace Predastore.Http.Admin;

/// <summary>What happens to an action while the rewind history of a bucket is locked.</summary>
/// <param name="Risk">The subject of the sentence that refuses the action; null if the node never refuses it.</param>
public sealed record LockRule(string? Risk)
{
    /// <summary>No request of the action can harm the history.</summary>
    public static LockRule Allowed { get; } = new(Risk: null);

    /// <summary>The state machine refuses the requests that would harm the history.</summary>
    public static LockRule InMetadata { get; } = new(Risk: null);

    /// <summary>True for the requests that have the risk.</summary>
    public Func<object, bool> Applies { get; private init; } = _ => true;

    public static LockRule ReducesRedundancy<TRequest>(Func<TRequest, bool> applies)
        => new("Reducing the redundancy") { Applies = request => applies((TRequest)request) };

    /// <summary>After a switchover, the other site can replace the SSE-KMS keys of this one.</summary>
    public static LockRule PairsSites<TRequest>(Func<TRequest, bool> applies)
        => new("Pairing with another site") { Applies = request => applies((TRequest)request) };
}
