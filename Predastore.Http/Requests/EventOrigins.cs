using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Requests;

/// <summary>What an event says of the request that caused it. The metadata decides whether there is an event.</summary>
internal static class EventOrigins
{
    /// <summary>
    /// The origin of a write or delete. The rewind history names the caller of every change. Below its feature level, the origin
    /// is null unless an event needs it.
    /// </summary>
    public static EventOrigin? IfWanted(S3Request request)
        => MayCauseEvent(request) ? Of(request) : request.Store.FeatureLevel >= Feature.Rewind ? Of(request, "") : null;

    public static EventOrigin Of(S3Request request) => Of(request, request.RequestId);

    private static EventOrigin Of(S3Request request, string requestId) => new()
    {
        Cause = CauseOf(request),
        Principal = request.Auth.Key?.Principal.Arn ?? "Anonymous",
        Address = GeneralFacts.AddressOf(request.Http) ?? "",
        RequestId = requestId,
    };

    // A cause is always given: the bucket may get rules before the write is applied, and the event needs its right name.
    private static bool MayCauseEvent(S3Request request)
        => request.Row?.Notifications is not null
            || (request.Gate.Listeners is { Local.Any: true } && request.Store.FeatureLevel >= Feature.Listening)
            || (CauseOf(request) != EventCause.Plain && request.Store.FeatureLevel >= Feature.Events);

    private static EventCause CauseOf(S3Request request) => request.Route.Operation switch
    {
        S3Operation.PostObject => EventCause.Form,
        S3Operation.CopyObject or S3Operation.RenameObject => EventCause.Copy,
        S3Operation.DeleteObjectTagging => EventCause.TagsDeleted,
        _ => EventCause.Plain,
    };
}
