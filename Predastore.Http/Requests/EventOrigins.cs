using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Requests;

/// <summary>What an event says of the request that caused it. The metadata decides whether there is an event.</summary>
internal static class EventOrigins
{
    /// <summary>
    /// Null for most writes to a bucket without rules, which then cost nothing more. A cause is always given: the bucket may get rules before the
    /// write is applied, and the event needs its right name.
    /// </summary>
    public static EventOrigin? IfWanted(S3Request request)
        => request.Row?.Notifications is not null || (request.Gate.Listeners is { Local.Any: true } && request.Store.FeatureLevel >= Feature.Listening)
            || (CauseOf(request) != EventCause.Plain && request.Store.FeatureLevel >= Feature.Events) ? Of(request) : null;

    public static EventOrigin Of(S3Request request) => new()
    {
        Cause = CauseOf(request),
        Principal = request.Auth.Key?.Principal.Arn ?? "Anonymous",
        Address = GeneralFacts.AddressOf(request.Http) ?? "",
        RequestId = request.RequestId,
    };

    private static EventCause CauseOf(S3Request request) => request.Route.Operation switch
    {
        S3Operation.PostObject => EventCause.Form,
        S3Operation.CopyObject => EventCause.Copy,
        S3Operation.DeleteObjectTagging => EventCause.TagsDeleted,
        _ => EventCause.Plain,
    };
}
