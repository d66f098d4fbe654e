namespace Predastore.Http.Admin;

/// <summary>Who asks for an action, for the audit.</summary>
/// <param name="KeyId">The access key that signed.</param>
/// <param name="From">Address of the client; empty if it is not known.</param>
/// <param name="RequestId">Of the request.</param>
public sealed record AdminCaller(string KeyId, string From, string RequestId);
