using Predastore.Http.Policies;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Admin.Rewind;

/// <summary>The condition keys of an S3 request that a restore stands in for.</summary>
/// <param name="on">The key or prefix.</param>
/// <param name="action">The S3 action.</param>
/// <param name="ofCall">The keys of the admin request, such as its address.</param>
/// <param name="unknown">The keys whose values differ between the restored objects.</param>
internal sealed class RestoreFacts(Subject on, string action, IRequestKeys ofCall, S3KeyGroups unknown)
    : S3Facts(on, action), IRequestKeys
{
    private readonly S3Action? _action = S3Actions.Find(action);

    /// <summary>True if a policy has asked for an unknown key, so that its decision does not hold for every object.</summary>
    public bool LackedValue { get; private set; }

    KeyValues IRequestKeys.Find(ConditionKey key)
    {
        LackedValue |= _action is not null && (S3ConditionKeys.GroupOf(key) & _action.Keys & unknown) > 0;
        return Find(key);
    }

    protected override KeyValues OfRequest(ConditionKey key) => key.Name switch
    {
        "s3:prefix" => On.Key,
        "s3:max-keys" => "1000",
        "s3:authtype" => "REST-HEADER",
        "s3:signatureversion" => "AWS4-HMAC-SHA256",
        "s3:objectcreationoperation" => _action?.Name == "s3:PutObject" ? "true" : "false",
        _ => ofCall.Find(key),
    };
}
