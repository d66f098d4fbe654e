namespace Predastore.Host.Client;

/// <summary>What a command says about its <see cref="StatusTarget"/>, besides a cluster file or a profile.</summary>
/// <param name="Endpoint">The value of <c>--endpoint</c>.</param>
/// <param name="Ca">The value of <c>--tls-ca</c>.</param>
/// <param name="AllowsHttp">True to allow plain HTTP to another machine.</param>
internal sealed record TargetFlags(string? Endpoint = null, string? Ca = null, bool AllowsHttp = false)
{
    /// <summary>False for a command that needs no access key.</summary>
    public bool Signs { get; init; } = true;

    /// <summary>Finds the server on this host, if nothing names an endpoint. It gets the variables that count.</summary>
    public Func<Func<string, string?>, LocalServer?> FindServer { get; init; } = _ => null;
}
