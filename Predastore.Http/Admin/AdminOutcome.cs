using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;
using Predastore.Http.Protocol;

namespace Predastore.Http.Admin;

/// <summary>
/// What an admin action answers when it fails. After 503 a client asks the next node, so a change gets that answer
/// only if no part of it can have happened.
/// </summary>
internal static class AdminOutcome
{
    /// <param name="error">What the action threw.</param>
    /// <param name="change">Null if the action only reads.</param>
    /// <returns>Null if the error needs no other form.</returns>
    public static AdminException? Of(Exception error, ChangeScope? change) => error switch
    {
        StoreException { Failure: StoreFailure.Unknown } when change is not null => Unknown(error),
        StoreException or AdminException { Fault: AdminFault.Unavailable } when change is { MayHaveChanged: true }
            => Unknown(error),
        StoreException { Failure: StoreFailure.Damaged } => new AdminException(AdminFault.Refused, error.Message, error),
        StoreException => new AdminException(AdminFault.Unavailable, $"The cluster is unavailable: {error.Message}", error),
        StorageChangeException ring => new AdminException(ring.Refused ? AdminFault.Refused : AdminFault.NotFound, error.Message),
        IamError { Status: 400 or 404 } iam => new AdminException((AdminFault)iam.Status, error.Message),
        IamError => new AdminException(AdminFault.Refused, error.Message),
        S3Exception s3 => new AdminException(AdminFault.Refused, s3.Error.Message),
        _ => null,
    };

    private static AdminException Unknown(Exception error) => new(
        AdminFault.Unknown,
        $"{error.Message.TrimEnd('.')}. "
        + "The cluster may have carried out all or part of the change, so check 's3d admin audit' before you repeat it.",
        error);
}
