namespace Predastore.Http.Protocol;

/// <summary>What a route hangs on.</summary>
public enum RouteScope
{
    Service,
    Bucket,
    Object,

    /// <summary>The tags of a bucket, in S3 Control: see <see cref="ControlCalls"/>.</summary>
    Control,
}

/// <summary>One row of the route table.</summary>
/// <param name="Subresource">The query parameter that selects it; "" for none.</param>
/// <param name="Header">A header that selects it; null for none.</param>
/// <param name="Missing">
/// For what is not implemented: the answer once the caller is allowed. Null for a sub-resource of a bucket that may be asked for
/// as if it were.
/// </param>
public sealed record Route(
    RouteScope Scope, string Method, string Subresource, S3Operation Operation, string? Header = null, S3Error? Missing = null)
{
    /// <summary>What metrics, logs and the audit call its operation.</summary>
    public string Name { get; init; } = Operation.ToString();

    /// <summary>For a sub-resource of a bucket: the one action that it needs. Null where its operation decides.</summary>
    public string? Action { get; init; }
}
