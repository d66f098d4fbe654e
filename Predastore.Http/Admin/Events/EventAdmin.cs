using Predastore.Actors.Events;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Queries;
using Predastore.Http.Iam;
using Predastore.Http.Requests;
using Predastore.Http.Settings;

namespace Predastore.Http.Admin.Events;

/// <summary>The actions of the area <c>events</c>. Only administrators of the cluster say which addresses the nodes connect to.</summary>
public sealed class EventAdmin(Gate gate, SinkOpener open)
{
    private readonly AdminRows _rows = new(gate, Feature.Events, "events");

    /// <summary>Called with the former row after a target has got another destination or other credentials.</summary>
    public Func<TargetRow, AdminCaller, Task> Redirected { get; init; } = (_, _) => Task.CompletedTask;

    public IEnumerable<AdminAction> Actions() =>
    [
        EventActions.List.By(ListAsync),
        EventActions.Set.By(SetAsync),
        EventActions.Remove.By(RemoveAsync),
        EventActions.Test.By(TestAsync),
        EventActions.Waiting.By(WaitingAsync),
        EventActions.Resend.By(ResendAsync),
        EventActions.Skip.By(SkipAsync),
        EventActions.Resume.By(ResumeAsync),
    ];

    private async Task<TargetList> ListAsync(NoArguments _, AdminCaller caller, CancellationToken cancel)
    {
        QueryResult found = await _rows.QueryAsync(new Query { ListOutboxes = new ListOutboxes() }, cancel);
        return new TargetList([.. found.Outboxes.Where(state => state.Target is not null).Select(state => new TargetStatus(
            TargetRows.Show(state.Target, withPath: caller.Allows("admin:ConfigUpdate")),
            TargetNames.Arn(found.Cluster.Region, state.Target.Name), state.Outbox.WaitingCount, state.Outbox.WaitingBytes, TimeOf(state.WaitingMs),
            state.Outbox.Sent, state.Outbox.Failed, state.Outbox.Dropped, TimeOf(state.Outbox.SentMs), state.Outbox.Error.Length > 0 ? state.Outbox.Error : null)
        {
            Paused = state.Outbox.IsPaused,
        })]);
    }

    private async Task<WaitingEvents> WaitingAsync(EventRequest asked, CancellationToken cancel)
    {
        if (asked.Limit is < 1 or > MetadataQueries.RowsMax)
            throw new AdminException(AdminFault.Invalid, $"The limit must be from 1 to {MetadataQueries.RowsMax}.");
        QueryResult found = await FindAsync(asked, cancel, new ListEvents { Limit = (uint)asked.Limit });
        return new WaitingEvents([.. found.Events.Select(row => new WaitingEvent(
            row.Number, DateTimeOffset.FromUnixTimeMilliseconds(row.TimeMs), row.Name, row.Bucket, row.Key, row.Sequencer.ToUpperInvariant()))]);
    }

    private async Task<EventAnswer> SetAsync(TargetChange asked, AdminCaller caller, CancellationToken cancel)
    {
        TargetRow target = TargetRows.Read(asked.Target ?? new EventTarget(), gate.Masters);
        target.MinioSettings.Add(MinioOriginals.Checked(gate, asked.MinioSettings));
        ClusterRow cluster = (await _rows.QueryAsync(new Query { GetCluster = new GetCluster() }, cancel)).Cluster;
        foreach (string account in target.Accounts)
            await _rows.RequireAccountAsync(account, cancel);

        // Its events would stop, and its rules would still say that they come.
        if (target.Accounts.Count > 0 && await FindUserAsync(target.Name, target.Accounts, cancel) is { } bucket)
            throw new AdminException(AdminFault.Refused,
                $"The bucket {bucket.Name} of account {bucket.Owner} uses the target. "
                + "Include that account, or change the notifications of the bucket first.");
        string tested = asked.SkipTest ? "" : await RequireWorkingAsync(cluster, target, asked.ConnectOnly, caller, cancel);
        var put = new Command { PutTarget = target };
        TargetRow? former = (await gate.ListTargetsAsync(cancel)).Find(one => one.Name == target.Name);

        // A caller that hangs up must not prevent the notice.
        await new AdminRows(gate, CommandLevel.Of(put), "such a target")
            .ChangeAsync(put, $"target {target.Name}", CancellationToken.None);
        if (former is not null && !TargetRows.DeliverAlike(former, target, gate.Masters))
            await Redirected(former, caller);
        return new EventAnswer(
            $"The target {target.Name} {tested}is saved. Its ARN is {TargetNames.Arn(cluster.Region, target.Name)}");
    }

    // Returns what the test has shown.
    private async Task<string> RequireWorkingAsync(
        ClusterRow cluster, TargetRow target, bool connectOnly, AdminCaller caller, CancellationToken cancel)
    {
        if (!connectOnly)
        {
            return await TryAsync(cluster, target, caller, cancel) is not { } error ? "accepted a test event and "
                : throw new AdminException(AdminFault.Refused,
                    $"The target did not accept a test event: {error}. Nothing was changed. "
                    + "Correct its settings, or save them untested with --skip-test.");
        }

        await using var link = new TargetLink(open, gate.Time);
        return await link.CheckAsync(target, cancel) is not { } failure ? "accepted a connection and "
            : throw new AdminException(AdminFault.Refused,
                $"Cannot connect to the target {target.Name}: {failure}. It was not saved. Start it, or correct its settings.");
    }

    private async Task<EventAnswer> RemoveAsync(EventRequest asked, CancellationToken cancel)
    {
        string name = (await FindAsync(asked, cancel)).Outboxes[0].Target.Name;
        if (!asked.Force && await FindUserAsync(name, [], cancel) is { } bucket)
            throw new AdminException(AdminFault.Refused,
                $"The bucket {bucket.Name} uses the target {name}. Change its notifications first, or use --force: "
                + "its rules then produce no events.");
        await _rows.ChangeAsync(
            new Command { RemoveTarget = new RemoveTarget { Name = name, Force = asked.Force } }, $"target {name}", cancel);
        return new EventAnswer($"The target {name} is removed.");
    }

    private async Task<EventAnswer> TestAsync(EventRequest asked, AdminCaller caller, CancellationToken cancel)
    {
        QueryResult found = await FindAsync(asked, cancel);
        return await TryAsync(found.Cluster, found.Outboxes[0].Target, caller, cancel) is { } error
            ? throw new AdminException(AdminFault.Refused, $"The target {asked.Name} did not accept a test event: {error}.")
            : new EventAnswer($"The target {asked.Name} accepted a test event.");
    }

    private async Task<EventAnswer> ResendAsync(EventRequest asked, CancellationToken cancel)
    {
        QueryResult found = await FindAsync(asked, cancel, asked.Since is { } since ? new ListEvents { DoneSinceMs = since.ToUnixTimeMilliseconds() } : null);
        OutboxRow outbox = found.Outboxes[0].Outbox;
        if (outbox.IsPaused)
            throw new AdminException(AdminFault.Refused,
                $"The target {outbox.Target} has been paused since a restore. Run 's3d admin events resume' first.");
        EventRow? first = asked.Since is null ? null : found.Events.FirstOrDefault();
        var move = new MoveOutbox { Target = outbox.Target, BackTo = first?.Number ?? 0 };
        await _rows.ChangeAsync(new Command { MoveOutbox = move }, $"target {outbox.Target}", cancel);
        string gap = asked.Since is not null && outbox.Kept > 1 && (first?.Number ?? outbox.Waiting) == outbox.Kept ? " Older events are no longer kept." : "";
        return new EventAnswer("Events being sent now: "
            + $"{outbox.Next - (first?.Number ?? outbox.Waiting)}.{(first is null ? "" : $" The oldest is from {TimeOf(first.TimeMs):u}.")}{gap}");
    }

    private async Task<EventAnswer> SkipAsync(EventRequest asked, CancellationToken cancel)
    {
        OutboxRow outbox = (await FindAsync(asked, cancel)).Outboxes[0].Outbox;
        if (asked.Through < outbox.Waiting)
            throw new AdminException(AdminFault.Refused,
                $"Event {asked.Through} is not queued. 's3d admin events waiting' shows the numbers of the queued events.");
        var move = new MoveOutbox { Target = outbox.Target, SkipThrough = asked.Through };
        await _rows.ChangeAsync(new Command { MoveOutbox = move }, $"target {outbox.Target}", cancel);
        return new EventAnswer($"The queued events up to number {asked.Through} are dropped.");
    }

    /// <summary>Resumes all targets that a restore has paused.</summary>
    public Task ResumeAllAsync(CancellationToken cancel) => ResumeAsync(new EventRequest(Name: null), cancel);

    private async Task<EventAnswer> ResumeAsync(EventRequest asked, CancellationToken cancel)
    {
        QueryResult found = await (asked.Name is null ? _rows.QueryAsync(new Query { ListOutboxes = new ListOutboxes() }, cancel) : FindAsync(asked, cancel));
        TargetRow[] paused = [.. found.Outboxes.Where(state => state is { Outbox.IsPaused: true, Target: not null }).Select(state => state.Target)];
        foreach (TargetRow target in paused)
            await _rows.ChangeAsync(new Command { PutTarget = target }, "ResumeEvents", $"target {target.Name}", cancel);
        return new EventAnswer(paused.Length == 0 ? "Nothing was paused." : "Delivery has resumed for these targets: "
            + $"{string.Join(", ", paused.Select(target => target.Name))}.");
    }

    private static DateTimeOffset? TimeOf(long ms) => ms == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(ms);

    private async Task<QueryResult> FindAsync(EventRequest asked, CancellationToken cancel, ListEvents? query = null)
    {
        query ??= new ListEvents { Limit = 1 };
        query.Target = asked.Name ?? throw new AdminException(AdminFault.Invalid, "The name of the target is missing.");
        return await _rows.QueryAsync(new Query { ListEvents = query }, cancel) is { Outboxes: [{ Target: not null }] } found
            ? found
            : throw new AdminException(AdminFault.NotFound, $"There is no target {asked.Name}. 's3d admin events list' shows them.");
    }

    // A bucket whose rules name the target.
    private async Task<BucketRow?> FindUserAsync(string target, IList<string> exceptAccounts, CancellationToken cancel)
    {
        var buckets = new Query { ListBuckets = new ListBuckets { Limit = MetadataQueries.RowsMax } };
        await foreach (QueryResult page in buckets.PagesAsync(next => _rows.QueryAsync(next, cancel)))
        {
            if (page.Buckets.FirstOrDefault(bucket => !exceptAccounts.Contains(bucket.Owner) && bucket.Notifications?.Rules.Any(rule => rule.Target == target) == true) is { } user)
                return user;
        }

        return null;
    }

    // Sends a test event past the outbox. Returns why it failed.
    private async Task<string?> TryAsync(ClusterRow cluster, TargetRow target, AdminCaller caller, CancellationToken cancel)
    {
        var test = new EventRow
        {
            Name = EventNames.Test, TimeMs = gate.Time.GetUtcNow().ToUnixTimeMilliseconds(), Sequencer = Guid.NewGuid().ToString("N"), Origin = new EventOrigin { RequestId = caller.RequestId },
        };
        await using var link = new TargetLink(open, gate.Time);
        return (await link.SendAsync(target, [EventMessage.Of(cluster, target.Name, [test])], cancel))[0];
    }
}
