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
    /// <summary>True if it changes nothing, and may work without a quorum, as a trace does.</summary>
    public bool RunsWithoutLevel { get; init; }

    /// <summary>Tells the failures that may be due to an unknown feature level. The call is then repeated with it.</summary>
    public Func<Exception, bool> IsRefusal { get; init; } = _ => false;
}

/// <summary>A call whose body has arrived, and whose caller was authorized after that.</summary>
/// <param name="Key">Who signed; null for an STS call without a signature.</param>
/// <param name="Body">Verified against the signature.</param>
/// <param name="Open">Begins a response of any length. It is aborted if the caller loses the permission.</param>
internal sealed record AdmittedCall(AccessKey? Key, byte[] Body, Func<Stream> Open);

/// <summary>A complete response.</summary>
internal sealed record ApiResponse(int Status, byte[] Body, string ContentType = "application/json");
