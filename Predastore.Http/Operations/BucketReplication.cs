using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Replication;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Settings;

namespace Predastore.Http.Operations;

/// <summary>PUT bucket?replication. New rules hold for every write that is ordered after them, on every gate.</summary>
internal static class BucketReplication
{
    /// <summary>How long a destination may take to say whether it would take copies.</summary>
    public static readonly TimeSpan TestTimeout = TimeSpan.FromSeconds(10);

    private const int AllowancesShownMax = 20;

    public static async Task GetAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        request.Response.Headers[ReplicationDocument.Header] = "one-way";
        await SettingOperations.ShowAsync(request, bucket, BucketSettings.Replication);
    }

    public static async Task PutAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        // An administrator allows a remote to one account, and no policy lends that to another.
        Access.RequireOwner(request, bucket, "replication");
        BucketSettings.Replication.RequireLevel(request.Store.FeatureLevel);
        byte[] body = await request.ReadDocumentAsync(S3Request.DocumentBytesMax);
        ReplicationDocument document = ReplicationDocument.Read(
            body.Length > 0 ? body : throw new S3Exception(S3Error.MissingRequestBody));
        if (request.Store.FeatureLevel < Feature.MinioOriginals
            && document.Rules.Any(rule => ReplicationDestination.HasMinioArn(rule.Node)))
            throw Upgrading.Refusal("do not support MinIO's ARNs in replication rules");
        UpdateBucket update = document.ToUpdate();
        foreach (string prefix in document.Rules.Where(rule => rule.Enabled).Select(rule => rule.Link.Prefix).Distinct())
            ReplicationRights.RequirePrefix(request, bucket, prefix);

        QueryResult found = await request.Store.QueryAsync(
            new Query { ListLinks = new ListLinks { Bucket = bucket.Name } }, request.Cancel);
        StoreResults.Require(found.Code, found.Message);
        var page = new QueryResult(found) { Bucket = bucket };
        foreach (ReplicationRule rule in document.Rules)
            RequireAllowed(page, rule);
        await Task.WhenAll(update.Links.Items.Select(link => TestAsync(request, page, link)));
        await SettingOperations.ExecuteAsync(request, bucket, update);
        await request.Empty(StatusCodes.Status200OK);
    }

    /// <summary>As in MinIO, the remote targets of the bucket go with its rules. Terraform checks that.</summary>
    public static async Task DeleteAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        await SettingOperations.DeleteAsync(request, bucket, BucketSettings.Replication);
        foreach (RemoteRow remote in await RemoteTargetsAsync(request.Store, bucket, request.Cancel))
        {
            // Its key is lost with it. So another account removes none, and a remote that an administrator has shared stays.
            if (!Access.Owns(request, bucket.Owner) || remote.Allows is not [{ } only]
                || only.Pattern != remote.MinioSettings.GetValueOrDefault("targetbucket"))
                continue;
            var remove = new Command { RemoveRemote = new RemoveRemote { Name = remote.Name } };
            CommandResult result = await request.Store.ExecuteAsync(remove, request.Cancel);

            // A remote that another bucket uses stays.
            if (result.Code is not (ResultCode.ResultInvalidState or ResultCode.ResultNotFound))
                StoreResults.Require(result.Code, result.Message);
        }

        // minio-go takes 204 for an error.
        await request.Empty(MinioClients.Sent(request.Http.Request) ? StatusCodes.Status200OK : StatusCodes.Status204NoContent);
    }

    /// <summary>The remotes that MinIO's admin API has registered for a bucket of this name and owner.</summary>
    public static async Task<List<RemoteRow>> RemoteTargetsAsync(IObjectStore store, BucketRow bucket, CancellationToken cancel)
    {
        if (store.FeatureLevel < Feature.MinioOriginals)
            return [];
        QueryResult found = await store.QueryAsync(new Query { ListLinks = new ListLinks { Bucket = bucket.Name } }, cancel);
        StoreResults.Require(found.Code, found.Message);
        return [.. found.Links.Remotes.Where(
            remote => remote.MinioSourceBucket == bucket.Name && remote.Allows.Any(one => one.Account == bucket.Owner))];
    }

    /// <summary>Says whether the version has arrived at all of its destinations, or is itself a copy.</summary>
    public static void WriteStatus(S3Request request, QueryResult found)
    {
        if (found.Replication == ReplicationStatus.ReplicationNone)
            return;
        request.Response.Headers["x-amz-replication-status"] = found.Replication switch
        {
            ReplicationStatus.ReplicationCompleted => "COMPLETED",
            ReplicationStatus.ReplicationReplica => "REPLICA",
            ReplicationStatus.ReplicationFailed => "FAILED",
            _ => "PENDING",
        };
    }

    // A remote that is not there and one that is not allowed get the same answer, so nobody learns the names of remotes.
    private static void RequireAllowed(QueryResult page, ReplicationRule rule)
    {
        (string name, string target) = rule.Destination;
        string owner = page.Bucket.Owner;
        if (page.Links.Remotes.FirstOrDefault(one => one.Name == name && one.Permits(owner, target)) is not { } remote)
        {
            string allowed = string.Join(", ", page.Links.Remotes
                .SelectMany(one => one.Allows.Where(its => its.Account == owner), (one, its) => $"{one.Name}/{its.Pattern}")
                .Take(AllowancesShownMax));
            string advice = ReplicationFaultTexts.Advice(ReplicationFaultKind.NotAllowed);
            throw Refusal(name, target, advice + (allowed.Length > 0 ? $" It may use {allowed}." : ""));
        }

        if (rule is { Enabled: true, DemandsDeletes: true } && !remote.Deletes)
        {
            throw Refusal(name, target, "Replication of permanent deletions is not allowed for this remote. "
                + "Set DeleteReplication to Disabled, or ask an administrator to run 's3d admin remote set --deletes'.");
        }
    }

    // Nobody looks for copies that never come, so refuse at once what the destination would refuse. But a destination that has
    // trouble must not keep the owner from disabling its rules, or from changing those of another one.
    private static async Task TestAsync(S3Request request, QueryResult page, BucketLink wanted)
    {
        BucketLink? known = page.Bucket.Links.FirstOrDefault(new ReplicationDestination(wanted.Remote, wanted.Target).IsOf);
        bool asksNothingNew = known is not null && (wanted.Rules.Count == 0
            || known.Rules.Select(rule => new ReplicationFilter(rule) { Since = 0 }).SequenceEqual(wanted.Rules));
        if (asksNothingNew || request.Gate.LinkTargets is not { } targets)
            return;
        ReplicationError? error = await AskAsync(request, targets, ReplicationView.OfWanted(page, wanted));
        if (error is null || (known is not null && error.Fault == ReplicationFaultKind.Unreachable))
            return;
        request.Denials.Write(
            request.RequestId, $"{request.Bucket} cannot replicate to {wanted.Remote}/{wanted.Target}: {error.Text}");
        throw Refusal(wanted.Remote, wanted.Target, ReplicationFaultTexts.Advice(error.Fault));
    }

    private static async Task<ReplicationError?> AskAsync(
        S3Request request, Func<RemoteRow, IReplicationTarget> targets, ReplicationView view)
    {
        using var timeout = new CancellationTokenSource(TestTimeout, request.Gate.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, request.Cancel);
        try
        {
            await targets(view.Remote).TestAsync(view, either.Token);
            return null;
        }
        catch (ReplicationException error)
        {
            return error.Error;
        }
        catch (OperationCanceledException) when (!request.Cancel.IsCancellationRequested)
        {
            return ReplicationError.Of(ReplicationFaultKind.Unreachable,
                $"The remote did not respond within {TestTimeout.TotalSeconds} seconds.");
        }
    }

    // Clients repeat a 503 for minutes, and then hide its message.
    private static S3Exception Refusal(string remote, string target, string why)
        => S3Error.InvalidRequest.Because($"The bucket cannot replicate to {remote}/{target}. {why}");
}
