using System.Buffers;
using System.Diagnostics;
using System.Globalization;
using Predastore.Actors.Events;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;

namespace Predastore.Http.Operations;

/// <summary>
/// GET bucket?events, MinIO's extension behind <c>mc watch</c>: one line of JSON for each event, until the client goes.
/// </summary>
internal static class ListenBucket
{
    private const int PingSecondsMax = 3600;

    private static readonly TimeSpan DecideEvery = TimeSpan.FromSeconds(10);

    private static readonly string[] Known =
    [
        .. EventNames.All, .. EventNames.All.Select(EventNames.OfMinio),
        EventNames.Get, EventNames.Head, EventNames.RetentionPut, EventNames.LegalHoldPut,

        // 'mc mirror --watch' asks for these. The bucket already exists, and its removal ends the response.
        "BucketCreated:", "BucketRemoved:",

        // These never occur, as in a MinIO without remote tiers.
        "ObjectTransition:Complete", "ObjectTransition:Failed", "ObjectRestore:Post", "ObjectRestore:Completed",
    ];

    public static async Task RunAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        NotificationRule rule = RuleOf(request);
        TimeSpan ping = PingOf(request);
        if (request.Gate.Listeners is not { } listeners || request.Store.FeatureLevel < Feature.Listening)
            throw S3Error.NotImplemented.Because(
                "Older nodes do not support event listeners. An administrator must run 's3d admin upgrade finish'.");
        using var end = CancellationTokenSource.CreateLinkedTokenSource(request.Cancel, request.Gate.Closing);
        try
        {
            bool isAnonymous = request.Auth.Key is null;
            await SendAsync(request, bucket, listeners.ListenAsync(bucket.Id, rule, isAnonymous, end.Token), ping, end.Token);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // The client has gone, or asks another node now. Both are the usual end of this request.
        }
    }

    /// <summary>Tells listeners and event targets that an object was read.</summary>
    public static void TellRead(S3Request request, BucketRow bucket, VersionRow version)
    {
        string name = request.Route.Operation == S3Operation.HeadObject ? EventNames.Head : EventNames.Get;
        Tell(request, bucket, version, name);
        if (bucket.Notifications is not null)
            request.Gate.Reads.Add(request, bucket, version, name);
    }

    /// <summary>Sends listeners an event that the state machine does not report.</summary>
    public static void Tell(S3Request request, BucketRow bucket, VersionRow version, string name)
    {
        if (request.Gate.Listeners is not NodeListeners { Local: { Any: true } local })
            return;
        local.Tell(bucket, version, new EventRow
        {
            Name = name,
            TimeMs = request.Gate.Time.GetUtcNow().ToUnixTimeMilliseconds(),
            Bucket = bucket.Name,
            Owner = bucket.Owner,
            Origin = EventOrigins.Of(request),
        });
    }

    private static async Task SendAsync(
        S3Request request, BucketRow bucket, IAsyncEnumerable<IReadOnlyList<EventRow>> rounds, TimeSpan ping,
            CancellationToken cancel)
    {
        long? sentAt = null;
        long decidedAt = Stopwatch.GetTimestamp();
        await foreach (IReadOnlyList<EventRow> events in rounds)
        {
            // A key or a right that was taken away gets no further event.
            if (events.Count > 0 || Stopwatch.GetElapsedTime(decidedAt) >= DecideEvery)
            {
                BucketRow now = await request.BucketAsync();
                bucket = now.Id == bucket.Id ? now : throw new S3Exception(S3Error.NoSuchBucket);
                if (request.Auth.Key is { ExpiresMs: > 0 } key
                    && key.ExpiresMs <= request.Gate.Time.GetUtcNow().ToUnixTimeMilliseconds())
                    throw new S3Exception(S3Error.ExpiredToken);
                decidedAt = Stopwatch.GetTimestamp();
            }

            EventRow[] shown = [.. events.Select(new ListenerView(request, bucket).Show).OfType<EventRow>()];
            if (shown.Length == 0 && sentAt is { } at && Stopwatch.GetElapsedTime(at) < ping)
                continue;
            if (sentAt is null)
                (request.Response.ContentType, request.Response.Headers["X-Accel-Buffering"]) = ("text/event-stream", "no");
            RootKeyFinder roots = request.Gate.Identities.File.FindKeyIdOf;
            foreach (EventRow told in shown)
                EventMessage.WriteLine(request.Response.BodyWriter, told, request.Gate.Region, roots);
            if (shown.Length == 0)
                request.Response.BodyWriter.Write(request.Target.Has("ping") ? "{\"Records\":null}\n"u8 : " "u8);
            await request.Response.BodyWriter.FlushAsync(cancel);
            sentAt = Stopwatch.GetTimestamp();
        }
    }

    private static NotificationRule RuleOf(S3Request request)
    {
        var rule = new NotificationRule
        {
            Prefix = request.Query("prefix") ?? "",
            Suffix = request.Query("suffix") ?? "",
            MinioForm = true,
        };
        if (rule.Prefix.Length + rule.Suffix.Length > 2 * ResourceName.KeyBytesMax)
            throw S3Error.InvalidArgument.Because("The prefix or the suffix is longer than any key.");
        foreach (string asked in request.Target.Parameters.Where(one => one.Name == "events").Select(one => one.Value).Distinct())
        {
            rule.Events.Add(
                asked.StartsWith("s3:", StringComparison.Ordinal) && Known.Any(name => EventNames.Covers(asked[3..], name))
                ? asked[3..]
                : throw S3Error.InvalidArgument.With(
                    "ArgumentName", "events", "A specified event is not supported for notifications. "
                    + $"Instead of \"{SafeText.Line(asked)}\", "
                    + "use s3:ObjectCreated:*, s3:ObjectRemoved:* or s3:ObjectAccessed:*."));
        }

        return rule;
    }

    private static TimeSpan PingOf(S3Request request)
        => int.TryParse(request.Query("ping") ?? "10", NumberStyles.None, CultureInfo.InvariantCulture, out int seconds)
            && seconds is > 0 and <= PingSecondsMax
            ? TimeSpan.FromSeconds(seconds)
            : throw S3Error.InvalidArgument.With("ArgumentName", "ping", $"ping must be 1 to {PingSecondsMax} seconds.");
}
