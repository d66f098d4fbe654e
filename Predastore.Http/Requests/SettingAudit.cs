using Predastore.Actors.Metadata;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Requests;

/// <summary>
/// Gives every command of an S3 request that changes a bucket or an access control list its row in the audit. It goes by the
/// command and not by the route, so a new setting cannot be forgotten.
/// </summary>
internal static class SettingAudit
{
    private const string Anonymous = "anonymous";

    public static void Attach(S3Request request, Command command)
    {
        bool isAcl = command.UpdateVersion is { HasAcl: true } or { Grants: not null };
        bool isOfBucket = command is not { CreateBucket: null, UpdateBucket: null, DeleteBucket: null, RemoveRemote: null };
        if (!(isAcl || isOfBucket) || request.Store.FeatureLevel < Feature.Audit)
            return;
        string version = command.UpdateVersion is { VersionId: { Length: > 0 } id } ? $"?versionId={id}" : "";
        command.Audit = new AuditRow
        {
            Account = command.CreateBucket?.Owner ?? request.Row?.Owner ?? "",
            Who = request.Auth.Key?.Principal.Arn ?? Anonymous,
            From = GeneralFacts.AddressOf(request.Http) ?? "",
            RequestId = request.RequestId,
            Action = request.Route.Name,
            Target = command.RemoveRemote is { } remote
                ? $"remote {remote.Name}"
                : $"arn:aws:s3:::{request.Bucket}{(isAcl ? $"/{request.Key}{version}" : "")}",
        };
    }
}
