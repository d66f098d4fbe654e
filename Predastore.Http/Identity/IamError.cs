using Predastore.Http.Policies;

namespace Predastore.Http.Identity;

/// <summary>What the IAM and STS APIs refuse a call with.</summary>
/// <param name="code">AWS's name for it, that programs look at.</param>
/// <param name="status">HTTP status.</param>
/// <param name="message">For people: what is wrong, and what to do.</param>
public sealed class IamError(string code, int status, string message) : Exception(message)
{
    /// <summary>mc takes this code for a success, so that a job can run again.</summary>
    public const string AlreadyApplied = "XMinioAdminPolicyChangeAlreadyApplied";

    public const string LimitExceeded = "LimitExceeded";

    /// <summary>True if the store has too many users, and the request itself is not too large.</summary>
    public bool IsStoreLimit { get; init; }

    public string Code { get; } = code;

    public int Status { get; } = status;

    public static IamError NoSuchEntity(string what) => new("NoSuchEntity", 404, $"{what} does not exist.");

    public static IamError Exists(string what) => new("EntityAlreadyExists", 409, $"{what} already exists.");

    public static IamError DeleteConflict(string message) => new("DeleteConflict", 409, message);

    public static IamError Limit(string message) => new(LimitExceeded, 409, message);

    public static IamError Invalid(string message) => new("ValidationError", 400, message);

    public static IamError Denied(string message) => new("AccessDenied", 403, message);

    public static IamError NotAuthorized(PolicyPrincipal caller, string right, string resource)
    {
        string who = caller.Account.Length > 0 ? $"User: {caller.Arn}" : "The caller";
        return Denied($"{who} is not authorized to perform: {right} on resource: {resource}");
    }

    public static IamError InvalidInput(string message) => new("InvalidInput", 400, message);

    public static IamError Malformed(PolicyException error) => new("MalformedPolicyDocument", 400, error.Message);
}
