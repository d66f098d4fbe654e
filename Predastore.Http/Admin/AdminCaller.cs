using Predastore.Actors.Metadata;

namespace Predastore.Http.Admin;

/// <summary>Who asks for an action, for the audit.</summary>
/// <param name="KeyId">The access key that signed.</param>
/// <param name="From">Address of the client; empty if it is not known.</param>
/// <param name="RequestId">Of the request.</param>
public sealed record AdminCaller(string KeyId, string From, string RequestId)
{
    /// <summary>The audit row of a change that this caller makes.</summary>
    public AuditRow Audit(string action, string target)
        => new() { Who = AuditRow.Administrator(KeyId), From = From, RequestId = RequestId, Action = action, Target = target };
}
