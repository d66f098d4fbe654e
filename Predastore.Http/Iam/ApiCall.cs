using Predastore.Http.Auth;

namespace Predastore.Http.Iam;

/// <summary>What the admin API, MinIO's admin API or IAM tells the <see cref="CallDispatcher"/> about one request.</summary>
/// <param name="Lists">True if it may read pages of rows.</param>
/// <param name="Authenticate">Checks the signature with <see cref="CallDispatcher.AuthenticateAsync"/>.</param>
/// <param name="Authorize">Throws unless the route is open to a caller. It has no side effects.</param>
/// <param name="Run">Carries it out. Returns null if it has written a stream.</param>
internal sealed record ApiCall(
    bool Lists, Func<Task<AuthResult>> Authenticate, Action<AccessKey?> Authorize, Func<AdmittedCall, Task<ApiResponse?>> Run)
{
    /// <summary>
    /// Set if it changes nothing, and may work without a quorum, as a trace does. It then runs even before the node knows the
    /// feature level, and this tells the failures that may be due to that.
    /// </summary>
    public Func<Exception, bool>? IsRefusal { get; init; }
}

/// <summary>A call whose body has arrived, and whose caller was authorized after that.</summary>
/// <param name="Key">Who signed; null for an STS call without a signature.</param>
/// <param name="Body">Verified against the signature.</param>
/// <param name="Open">Begins a response of any length. It is aborted if the caller loses the permission.</param>
internal sealed record AdmittedCall(AccessKey? Key, byte[] Body, Func<Stream> Open);

/// <summary>A complete response.</summary>
internal sealed record ApiResponse(int Status, byte[] Body, string ContentType = "application/json");
