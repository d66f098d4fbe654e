using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;

namespace Predastore.Http.Requests;

/// <summary>What the metadata group or the store refuses, as S3 says it.</summary>
internal static class StoreResults
{
    private static readonly S3Error ReadOnly = new("ServiceUnavailable", 503, "This site is read-only. Write to the primary site.");
    private static readonly S3Error OutsideWindow = new("OutsideRewindWindow", 400, "The time is outside the rewind window.");
    private static readonly S3Error Locked =
        S3Error.AccessDenied with { Message = "Access Denied because object protected by object lock." };

    /// <summary>Throws unless the code is OK.</summary>
    public static void Require(ResultCode code, string message = "")
    {
        if (code != ResultCode.ResultOk)
            throw ErrorOf(code, message);
    }

    /// <summary>The S3 error of a refusal.</summary>
    public static S3Exception ErrorOf(ResultCode code, string message = "")
    {
        // Clients repeat a 503, so they get through a switch of sites.
        if (code == ResultCode.ResultReadOnly)
            return ReadOnly.Because(message.Length > 0 ? message : ReadOnly.Message);

        S3Error error = code switch
        {
            ResultCode.ResultNoSuchBucket => S3Error.NoSuchBucket,
            ResultCode.ResultBucketExists => S3Error.BucketAlreadyExists,
            ResultCode.ResultBucketOwnedByYou => S3Error.BucketAlreadyOwnedByYou,
            ResultCode.ResultBucketNotEmpty => S3Error.BucketNotEmpty,
            ResultCode.ResultNoSuchKey => S3Error.NoSuchKey,
            ResultCode.ResultNoSuchVersion => S3Error.NoSuchVersion,
            ResultCode.ResultNoSuchUpload => S3Error.NoSuchUpload,
            ResultCode.ResultInvalidPart => S3Error.InvalidPart,
            ResultCode.ResultInvalidPartOrder => S3Error.InvalidPartOrder,
            ResultCode.ResultEntityTooSmall => S3Error.EntityTooSmall,
            ResultCode.ResultEntityTooLarge => S3Error.EntityTooLarge,
            ResultCode.ResultPreconditionFailed => S3Error.PreconditionFailed,
            ResultCode.ResultObjectLocked => Locked,
            ResultCode.ResultInvalidState => S3Error.InvalidBucketState,
            ResultCode.ResultInvalidArgument => S3Error.InvalidArgument,
            ResultCode.ResultInvalidRequest => S3Error.InvalidRequest,
            ResultCode.ResultQuotaExceeded => S3Error.QuotaExceeded,
            ResultCode.ResultBadDigest => S3Error.BadDigest,
            ResultCode.ResultMethodNotAllowed => S3Error.MethodNotAllowed,
            ResultCode.ResultConflict => S3Error.ConditionalRequestConflict,
            ResultCode.ResultOutsideWindow => OutsideWindow,
            ResultCode.ResultUnmarked => S3Error.SlowDown,

            // The source of a copy moved meanwhile, or the ring changed: nothing of the request is wrong, and no SDK repeats a 409.
            ResultCode.ResultRewritten or ResultCode.ResultStalePlacement => S3Error.SlowDown,
            _ => S3Error.InternalError,
        };
        return message.Length > 0 && error.Status < 500 ? error.Because(message) : new S3Exception(error);
    }

    /// <summary>The S3 error of a store that cannot answer.</summary>
    public static S3Error ErrorOf(StoreException error) => error.Failure switch
    {
        StoreFailure.Unavailable or StoreFailure.Unknown or StoreFailure.Busy => S3Error.SlowDown,
        StoreFailure.Full => S3Error.StorageFull with
        {
            Message = $"{S3Error.StorageFull.Message} Cause: {error.Message.TrimEnd('.')}.",
        },
        _ => S3Error.InternalError,
    };
}
